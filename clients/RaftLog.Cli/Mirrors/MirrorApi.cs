using System.Text.Json.Serialization.Metadata;
using RaftLog.Admin;
using RaftLog.Admin.Models;

namespace RaftLog.Cli.Mirrors;

/// <summary>One broker's routes for the mirror of one source.</summary>
internal sealed record MirrorApi(Invocation Run, Uri Url, string Source)
{
    internal const string RaftLogOnly = "RaftLog only: it uses the admin API, and needs Alter on the cluster.";

    private static readonly TimeSpan ReportTimeout = TimeSpan.FromSeconds(10);

    internal static Argument<string> SourceArgument() =>
        Values.NameArgument("source", "The source's name in mirrorSources of broker.yaml.");

    internal static Option<string[]> PatternsOption(string name, string description) =>
        Values.Repeatable(
            name,
            "PATTERNS",
            $"{description} Separate names with commas; * stands for any text.",
            static text => text
        );

    /// <summary>Returns null if the option is absent.</summary>
    internal static string[]? PatternsOf(Invocation run, Option<string[]> option) =>
        run.Has(option)
            ?
            [
                .. run.Get(option)
                    .SelectMany(static text =>
                        text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
                    ),
            ]
            : null;

    /// <exception cref="CliException">The broker has neither the source nor a mirror of it.</exception>
    internal static async Task<MirrorApi> OpenAsync(Invocation run, string source)
    {
        var (url, list) = await AdminApiCall.GetForChangeAsync(run, "mirrors", ApiJson.Default.MirrorList);
        return list.Sources.Contains(source) || list.Items.Any(each => each.Source == source)
            ? new MirrorApi(run, url, source)
            : throw new CliException(
                ExitCode.NotFound,
                $"Source {source} is not configured.",
                list.Sources.Count == 0
                    ? $"The broker at {url} has no mirrorSources."
                    : $"The broker at {url} has {Phrases.List(list.Sources)}.",
                "Add the source to mirrorSources in broker.yaml, and restart the brokers."
            );
    }

    internal static Task<MirrorList> ListAsync(Invocation run, bool withPartitions) =>
        AdminApiCall.GetAsync(
            run,
            withPartitions ? "mirrors?partitions=true" : "mirrors",
            ApiJson.Default.MirrorList,
            ReportTimeout
        );

    internal static CliException NoSuchMirror(string source) =>
        new(
            ExitCode.NotFound,
            $"There is no mirror of {source}.",
            "It was never started, or its last topic was promoted or deleted.",
            "List the mirrors: raftlog mirror status"
        );

    internal async Task<MirrorReceipt> PostAsync<TBody>(string verb, TBody body, JsonTypeInfo<TBody> bodyType)
    {
        try
        {
            return await AdminApiCall.PostAsync(
                Run,
                Url,
                $"mirrors/{Uri.EscapeDataString(Source)}/{verb}",
                body,
                bodyType,
                ApiJson.Default.MirrorReceipt,
                AdminContract.MirrorTimeout
            );
        }
        catch (CliException e) when (e.ExitCode == ExitCode.NotFound)
        {
            throw new CliException(
                e.ExitCode,
                "Nothing was changed.",
                e.Reason,
                "List the mirrors and their topics: raftlog mirror status"
            )
            {
                Code = e.Code,
            };
        }
    }
}
