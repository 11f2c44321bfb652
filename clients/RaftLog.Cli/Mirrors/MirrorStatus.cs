using RaftLog.Admin.Models;
using static RaftLog.Cli.Mirrors.MirrorRows;

namespace RaftLog.Cli.Mirrors;

/// <summary><c>raftlog mirror status</c></summary>
internal sealed class MirrorStatus : Verb
{
    private readonly Argument<string[]> _sources = Values.NamesArgument(
        "source",
        "The mirrors to show. Default: all.",
        isOptional: true
    );
    private readonly Option<bool> _partitions = new("--partitions") { Description = "Show each partition's offsets." };

    public MirrorStatus()
        : base(
            "status",
            $"Show the lag and the problems of mirrors. Exits with 1 if a mirror has an error or its state is unknown.\n{MirrorApi.RaftLogOnly}",
            "raftlog mirror status",
            "raftlog mirror status kafka --partitions"
        )
    {
        Add(_sources);
        Add(_partitions);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var (sources, list) = (run.Get(_sources), await MirrorApi.ListAsync(run, run.Get(_partitions)));
        List<MirrorDetail> mirrors =
            sources.Length == 0
                ? [.. list.Items]
                :
                [
                    .. sources.Select(source =>
                        list.Items.FirstOrDefault(each => each.Source == source) ?? throw MirrorApi.NoSuchMirror(source)
                    ),
                ];
        run.Terminal.WriteLines(list.Missing.Select(static gap => $"Warning: {gap.Reason}"));
        if (run.Output.IsHumanReadable && mirrors.Count > 0)
            run.Output.ItemWithMessage(
                "MirrorList",
                [],
                mirrors.SelectMany(
                    (mirror, index) => index == 0 ? Describe(run, mirror) : Describe(run, mirror).Prepend("")
                )
            );
        else
            run.Output.List("MirrorList", mirrors.Select(RowOf), "There are no mirrors.");
        if (
            mirrors.Exists(static each =>
                each.State == MirrorCondition.Unknown || FirstError(each.Problems) is not null
            )
        )
            run.ExitCode = ExitCode.Failed;
    }

    private static IEnumerable<MirrorPartition> PartitionsOf(MirrorDetail mirror) =>
        mirror.Topics.SelectMany(static topic => topic.Partitions ?? []);

    private static Row RowOf(MirrorDetail mirror) =>
        new()
        {
            { "source", mirror.Source },
            { "state", NameOf(mirror.State) },
            { "clusterId", mirror.ClusterId },
            { "lag", mirror.Lag },
            { "behindMs", DurationOf(mirror.LagMs) },
            { "checkpointAt", TimeOf(mirror.CheckpointAt) },
            { "groups", mirror.Groups },
            { "groupsCopiedAt", TimeOf(mirror.GroupsCopiedAt) },
            { "topicPatterns", Cell.List(mirror.Settings.Topics ?? []) },
            { "excludedPatterns", Cell.List(mirror.Settings.ExcludedTopics ?? []) },
            { "groupPatterns", Cell.List(mirror.Settings.Groups ?? []) },
            { "bytesPerSecondMax", mirror.Settings.BytesPerSecondMax },
            { "topics", Cell.Table(mirror.Topics.Select(RowOf)) },
            { "partitions", Cell.Table(PartitionsOf(mirror).Select(MirrorRows.RowOf)) },
            { "problems", TableOf(mirror.Problems) },
        };

    private static Row RowOf(MirrorTopic topic) =>
        new()
        {
            { "topic", topic.Name },
            { "state", NameOf(topic.State) },
            { "partitions", topic.PartitionCount },
            { "lag", topic.Lag },
            { "behindMs", DurationOf(topic.LagMs) },
        };

    private static IEnumerable<string> Describe(Invocation run, MirrorDetail mirror)
    {
        var settings = mirror.Settings;
        var excluded = settings.ExcludedTopics is [_, ..] patterns ? $" except {string.Join(',', patterns)}" : "";
        var rate = settings.BytesPerSecondMax is > 0 and { } max
            ? $"; at most {Phrases.BytesPerSecond(max)} per broker"
            : "";
        yield return $"Mirror of {mirror.Source}: {NameOf(mirror.State)}, lag {(mirror.Lag is { } lag ? Phrases.RecordCount(lag) : "unknown")}.";
        yield return $"Topics {string.Join(',', settings.Topics ?? [])}{excluded}; groups {(settings.Groups is [_, ..] groups ? string.Join(',', groups) : "none")}{rate}.";
        if (mirror.CheckpointAt is not null || mirror.State <= MirrorCondition.Copying)
            yield return DescribeCheckpoint(mirror);
        if (mirror is { Groups: { } count, GroupsCopiedAt: not null })
            yield return $"The offsets of {DisplayFormat.Count(count, "group")} were copied at {((Cell)TimeOf(mirror.GroupsCopiedAt)).Text}.";
        List<Row> rows = PartitionsOf(mirror).Any()
            ? [.. PartitionsOf(mirror).Select(MirrorRows.RowOf)]
            : [.. mirror.Topics.Select(RowOf)];
        foreach (
            var line in (rows.Count == 0 ? [] : Table.Format(rows, run.Output.IsWide).Prepend("")).Concat(
                LinesOf(run, mirror.Problems)
            )
        )
            yield return line;
    }
}
