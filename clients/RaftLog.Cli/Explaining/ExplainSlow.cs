using System.Text.Json.Serialization.Metadata;
using RaftLog.Admin.Models;

namespace RaftLog.Cli.Explaining;

/// <summary><c>raftlog explain slow</c></summary>
internal sealed class ExplainSlow : ExplainVerb<ProduceTime>
{
    private readonly Option<string?> _topic = Values.Text(
        "--topic",
        "TOPIC",
        "Sample only produce requests to this topic.",
        "-t"
    );

    public ExplainSlow()
        : base(
            "slow",
            "Break down produce latency: queue, disk, followers or throttle.\nSamples live produce requests, and writes no records.",
            "2s by default.",
            "raftlog explain slow",
            "raftlog explain slow --topic orders"
        ) => Add(_topic, NameKind.Topic);

    protected override string Kind => "ProduceExplanation";

    protected override JsonTypeInfo<Explanation<ProduceTime>> ResponseType => ApiJson.Default.ExplanationProduceTime;

    protected override string PathOf(Invocation run) =>
        run.Get(_topic) is { } topic ? $"slow?topic={Uri.EscapeDataString(topic)}" : "slow";

    protected override Row RowOf(ProduceTime figures) =>
        new()
        {
            { "broker", figures.Broker },
            { "batches", figures.Batches },
            { "perSecondBytes", Cell.Bytes(figures.BytesPerSecond) },
            { "handlingMs", Milliseconds(figures.HandlingMs), ColumnVisibility.Wide },
            { "queueMs", Milliseconds(figures.QueueMs) },
            { "diskMs", Milliseconds(figures.DiskMs) },
            { "followersMs", Milliseconds(figures.FollowersMs) },
            { "answerMs", Milliseconds(figures.AnswerMs), ColumnVisibility.Wide },
            { "slowestMs", Milliseconds(figures.SlowestMs) },
            { "throttleMs", Milliseconds(figures.ThrottleMs) },
            { "syncMs", Milliseconds(figures.SyncMs) },
            { "busyPercent", figures.BusyPercent },
        };
}
