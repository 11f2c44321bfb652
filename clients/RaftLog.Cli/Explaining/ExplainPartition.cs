using System.Globalization;
using System.Text.Json.Serialization.Metadata;
using RaftLog.Admin.Models;

namespace RaftLog.Cli.Explaining;

/// <summary><c>raftlog explain partition</c></summary>
internal sealed class ExplainPartition : ExplainVerb<ReplicaLook>
{
    private readonly Argument<TopicPartition> _partition = Values.SingleArgument(
        "partition",
        "The partition, as TOPIC-NUMBER or TOPIC/NUMBER.",
        Values.ParsePartition
    );

    public ExplainPartition()
        : base(
            "partition",
            "Diagnose a missing leader, rejected writes, blocked consumers or a stalled reassignment.",
            "2s by default.",
            "raftlog explain partition orders-2"
        ) => Add(_partition, NameKind.Topic);

    protected override string Kind => "PartitionExplanation";

    protected override JsonTypeInfo<Explanation<ReplicaLook>> ResponseType => ApiJson.Default.ExplanationReplicaLook;

    protected override string PathOf(Invocation run) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"partitions/{Uri.EscapeDataString(run.Get(_partition).Topic)}/{run.Get(_partition).Partition}"
        );

    protected override Row RowOf(ReplicaLook figures) =>
        new()
        {
            { "broker", figures.Broker },
            { "role", CamelCase(figures.Role) },
            { "state", CamelCase(figures.State) },
            { "term", figures.Term },
            { "endOffset", figures.EndOffset?.Value },
            { "sizeBytes", Cell.Bytes(figures.Bytes) },
            { "syncMs", Milliseconds(figures.SyncMs) },
        };
}
