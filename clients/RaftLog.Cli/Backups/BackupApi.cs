using System.Text.Json.Serialization.Metadata;
using RaftLog.Admin;
using RaftLog.Admin.Models;
using RaftLog.Admin.Planning;

namespace RaftLog.Cli.Backups;

/// <summary>One broker's <c>backups</c> routes, and the backups that the broker lists.</summary>
internal sealed record BackupApi(Invocation Run, Uri Url, IReadOnlyList<BackupSummary> Backups)
{
    internal const string RaftLogOnly = "RaftLog only: it uses the admin API, and the brokers need tiering.url.";

    private const int PollsPerNote = 40;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    internal static Option<string[]> AcceptOption() =>
        Values.Repeatable(
            "--accept",
            "PARTITION",
            "Succeed although this partition (orders-0), this topic, or any partition ('*') is incomplete.",
            Values.NotEmpty
        );

    internal static Option<bool> QuickOption() =>
        new("--quick") { Description = "Only check that every object exists and has the right size." };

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

    internal static Cell TableOf(IEnumerable<BackupProblem> problems) =>
        Cell.Table(
            problems.Select(static each => new Row
            {
                { "topic", each.Topic },
                { "partition", each.Partition },
                { "problem", each.Problem },
            })
        );

    /// <summary>Returns the failure for some partitions, with the next step for the first of them.</summary>
    internal static CliException FailureOf(
        string message,
        IReadOnlyList<BackupProblem> problems,
        string? remedy = null
    ) =>
        new(
            ExitCode.Failed,
            message,
            $"{problems[0].Topic}-{problems[0].Partition}: {problems[0].Problem}",
            problems[0].Lost is [_, ..]
                ? $"Check tiering.url, and put the objects back from a version or copy of the bucket. Only if no copy exists, give them up: raftlog topic skip-lost {problems[0].Topic}"
                : remedy ?? RepeatOrAccept(problems[0])
        );

    internal static string RepeatOrAccept(BackupProblem problem) =>
        $"Repeat this command when the cause is gone, or add --accept {problem.Topic}-{problem.Partition}.";

    /// <summary>Returns the problems that the operator has not accepted, and warns of the others.</summary>
    internal List<BackupProblem> ExceptAccepted(IEnumerable<BackupProblem> problems, string[] accepted)
    {
        var acceptance = new Acceptance(accepted);
        var byAcceptance = problems.ToLookup(each => acceptance.Covers(each.Topic, each.Partition));
        foreach (var each in byAcceptance[true])
            Run.Terminal.WriteLines($"Warning: {each.Topic}-{each.Partition} is accepted as it is. {each.Problem}");
        return [.. byAcceptance[false]];
    }

    /// <summary>Backs up and checks some or all topics, however long that takes.</summary>
    internal async Task<BackupReceipt> BackUpAsync(BackupRequest request)
    {
        while (true)
        {
            var receipt = await PostAsync(
                "backups",
                request,
                ApiJson.Default.BackupRequest,
                ApiJson.Default.BackupReceipt
            );
            if (receipt.Incomplete.Count(static each => each.IsRunning) is not (> 0 and var running))
                return receipt;
            Run.Terminal.WriteInfo($"Still uploading or checking {DisplayFormat.Count(running, "partition")}.");
            request = request with { CheckId = receipt.CheckId };
        }
    }

    /// <summary>Reads the objects of each partition's newest manifest.</summary>
    internal async Task<List<BackupProblem>> VerifyChecksumsAsync(string id, IEnumerable<BackupPartition> partitions)
    {
        List<BackupProblem> problems = [];
        foreach (var partition in partitions.Where(static each => each.Bytes > 0))
        {
            for (Int64Text? next = partition.StartOffset; next is not null; )
            {
                var receipt = await PostAsync(
                    $"backups/{id}/verify",
                    new VerifyRequest(partition.TopicId, partition.Partition, next),
                    ApiJson.Default.VerifyRequest,
                    ApiJson.Default.VerifyReceipt
                );
                problems.AddRange(
                    receipt.Problems.Select(each => new BackupProblem(partition.Topic, partition.Partition, each))
                );
                next = receipt.NextOffset;
            }
        }

        return problems;
    }

    internal Task<BackupReceipt> SkipLostAsync(string topic, IReadOnlyList<LostOffsets> offsets) =>
        PostAsync(
            $"topics/{Uri.EscapeDataString(topic)}/skip-lost",
            new SkipLostRequest(offsets),
            ApiJson.Default.SkipLostRequest,
            ApiJson.Default.BackupReceipt
        );

    /// <summary>Waits until the restored partitions of one topic, or of all topics, have leaders.</summary>
    /// <exception cref="CliException">A partition cannot be restored.</exception>
    internal async Task WaitForRestoreAsync(string? topic)
    {
        for (var polls = 1; ; polls++)
        {
            var progress = await AdminApiCall.GetAsync(
                Run,
                "backup/restores",
                ApiJson.Default.RestoreProgress,
                AdminContract.BackupTimeout
            );
            var waiting = progress.Waiting.Where(each => (topic ?? each.Topic) == each.Topic).ToList();
            if (waiting.Count == 0)
                return;
            if (waiting.Find(static each => !each.IsRunning) is { } failed)
                throw new CliException(
                    ExitCode.Failed,
                    $"{failed.Topic}-{failed.Partition} cannot be restored. The other partitions are not affected.",
                    failed.Problem,
                    $"Fix the cause; the brokers keep trying. To restore the topic without a lost object: raftlog topic restore {failed.Topic} --from BACKUP --as NEW --accept {failed.Topic}. With --replace instead of --as, the records that were written since the restore are deleted."
                );
            if (polls % PollsPerNote == 0)
                Run.Terminal.WriteInfo(
                    $"Waiting for {DisplayFormat.Count(waiting.Count, "partition")}, such as {waiting[0].Topic}-{waiting[0].Partition}. {waiting[0].Problem} The restore continues if you interrupt this command."
                );
            await Task.Delay(PollInterval, Run.Token);
        }
    }

    internal static DateTimeOffset? TimeOf(long? unixMs) =>
        unixMs is > 0 and { } ms ? DateTimeOffset.FromUnixTimeMilliseconds(ms) : null;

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
            .ToList();

        // Prefer the backups that have topics, and that were neither left nor replaced by a later match.
        var replaced = matches.FindAll(each =>
            matches.Exists(taker => taker.Id == each.TakenOverBy && taker.Time > each.Time)
        );
        if (matches.Exists(static each => each is { Topics: > 0, ContinuedIn: null }))
            matches.RemoveAll(static each => each is { Topics: 0 } or { ContinuedIn: not null } or { Time: 0 });
        if (!matches.TrueForAll(replaced.Contains))
            matches.RemoveAll(replaced.Contains);
        return matches switch
        {
            [var only] => only.Id,
            [] => throw new CliException(
                ExitCode.NotFound,
                given is null ? "No suitable backup was found." : $"There is no backup '{given}'.",
                "The brokers look only under their own tiering.url.",
                Advice
            ),
            _ => throw new CliException(
                ExitCode.UsageError,
                "Several backups match.",
                $"They are, newest first: {string.Join(", ", matches.Select(static each => each.Id))}.",
                Advice
            ),
        };
    }

    /// <summary>Returns the backup that this cluster wrote at a time in Unix ms, or else its oldest one.</summary>
    internal string ChooseOwnAt(long? timeMs)
    {
        var id = Choose(given: null, static backup => backup.IsOwn);
        var stored = Backups.Where(static each => each.Time > 0).ToDictionary(static each => each.Id);
        while (
            stored.Remove(id, out var later)
            && timeMs < later.StartTime
            && later.PreviousId is { } previous
            && stored.ContainsKey(previous)
        )
            id = previous;
        return id;
    }

    internal Task<TResponse> PostAsync<TBody, TResponse>(
        string path,
        TBody body,
        JsonTypeInfo<TBody> bodyType,
        JsonTypeInfo<TResponse> responseType
    ) => AdminApiCall.PostAsync(Run, Url, path, body, bodyType, responseType, AdminContract.BackupTimeout);
}
