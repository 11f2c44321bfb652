using System.Text.Json.Serialization.Metadata;
using RaftLog.Admin.Models;

namespace RaftLog.Cli.Explaining;

/// <summary><c>raftlog explain group</c></summary>
internal sealed class ExplainGroup : ExplainVerb<PositionTrend>
{
    private const int RowsMax = 12;

    private readonly Argument<string> _group = Values.NameArgument("group", "The group.");

    public ExplainGroup()
        : base(
            "group",
            "Diagnose why a consumer group lags.\nThe table has the 12 partitions with the largest lag; -o wide shows all.",
            "must exceed the consumers' commit interval. 10s by default.",
            "raftlog explain group billing"
        ) => Add(_group, NameKind.Group);

    protected override string Kind => "GroupExplanation";

    protected override JsonTypeInfo<Explanation<PositionTrend>> ResponseType =>
        ApiJson.Default.ExplanationPositionTrend;

    protected override string PathOf(Invocation run) => $"groups/{Uri.EscapeDataString(run.Get(_group))}";

    protected override IEnumerable<PositionTrend>? Shorten(IReadOnlyList<PositionTrend> figures, Invocation run) =>
        figures.Count <= RowsMax || run.Output.IsWide
            ? null
            : figures.OrderByDescending(static each => each.Lag).Take(RowsMax);

    protected override Row RowOf(PositionTrend figures) =>
        new()
        {
            { "topic", figures.Topic },
            { "partition", figures.Partition },
            { "offset", figures.CommittedOffset?.Value },
            { "lag", figures.Lag },
            { "readPerSecond", figures.ReadPerSecond },
            { "writtenPerSecond", figures.WrittenPerSecond },
            { "clientId", figures.ClientId },
            { "host", figures.Host, ColumnVisibility.Wide },
        };
}
