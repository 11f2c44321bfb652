using System.Text.Json.Serialization.Metadata;
using RaftLog.Server.AdminApi;
using RaftLog.Server.AdminApi.FanOut;
using RaftLog.Server.AdminApi.Models;

namespace RaftLog.Cli.Backups;

/// <summary>One broker's <c>backups</c> routes, and the backups that the broker lists.</summary>
internal sealed record BackupApi(Invocation Run, Uri Url, IReadOnlyList<BackupSummary> Backups)
{
    internal const string RaftLogOnly = "RaftLog only: it uses the admin API, and the brokers need tiering.url.";

    internal static async Task<BackupApi> OpenAsync(Invocation run)
    {
        var (url, list) = await AdminApiCall.GetForChangeAsync(run, "backups", ApiJson.Default.BackupList);
        return new BackupApi(run, url, list.Items);
    }

    /// <summary>Lists the partitions, without the intact and empty partitions of internal topics.</summary>
    internal static Cell TableOf(IEnumerable<BackupPartition> partitions) =>
        Cell.Table(
            partitions
                .Where(static each =>
                    each is not { EndOffset.Value: 0, Time: not null, Problems: [] }
                    || !Coordination.Metadata.TopicNames.IsInternal(each.Topic)
                )
                .Select(static each => new Row
                {
                    { "topic", each.Topic },
                    { "partition", each.Partition },
                    { "start", each.StartOffset.Value },
                    { "end", each.EndOffset.Value },
                    { "notUploaded", each.Time is null ? null : (long?)each.PendingRecords },
                    { "sizeBytes", Cell.Bytes(each.Bytes) },
                    { "ageMs", DateTimeOffset.UtcNow - TimeOf(each.Time) },
                    { "time", TimeOf(each.Time), ColumnVisibility.Wide },
                    {
                        "problem",
                        each.Problems.Count > 0 ? string.Join(' ', each.Problems)
                        : each.Time is null ? "Not in the backup, so it is restored empty."
                        : null
                    },
                })
        );

    internal static DateTimeOffset? TimeOf(long? unixMs) =>
        unixMs is { } ms ? DateTimeOffset.FromUnixTimeMilliseconds(ms) : null;

    /// <summary>
    /// Returns the backup with the given backup id or cluster id, or else the only default candidate.
    /// </summary>
    /// <exception cref="CliException">No backup matches, or several do.</exception>
    internal string Choose(string? given, Func<BackupSummary, bool> isDefault)
    {
        const string Advice = "List the backups with 'raftlog cluster backups', and select one with --from.";
        var matches = Backups
            .Where(
                given is null
                    ? isDefault
                    : each => each.Id == given || each.Id.StartsWith(given + ".", StringComparison.Ordinal)
            )
            .Select(static each => each.Id)
            .ToList();
        return matches switch
        {
            [var only] => only,
            [] => throw new CliException(
                ExitCode.NotFound,
                given is null ? "No suitable backup was found." : $"There is no backup '{given}'.",
                "The brokers look only under their own tiering.url.",
                Advice
            ),
            _ => throw new CliException(
                ExitCode.UsageError,
                "Several backups match.",
                $"They are, newest first: {string.Join(", ", matches)}.",
                Advice
            ),
        };
    }

    internal Task<TResponse> PostAsync<TBody, TResponse>(
        string path,
        TBody body,
        JsonTypeInfo<TBody> bodyType,
        JsonTypeInfo<TResponse> responseType
    ) => AdminApiCall.PostAsync(Run, Url, path, body, bodyType, responseType, BackupCalls.Timeout);
}
