namespace RaftLog.Protocol.Messages;

/// <summary>
/// AlterPartitionReassignments (key 45), request, versions 0-1. Starts or cancels partition reassignments.
/// </summary>
[KafkaMessage(ApiKey.AlterPartitionReassignments, MessageKind.Request, "0-1", Flexible = "0+")]
public sealed partial class AlterPartitionReassignmentsRequest
{
    [Field("0+", Default = 60000)]
    public partial int TimeoutMs { get; set; }

    [Field("1+", Default = true)]
    public partial bool AllowReplicationFactorChange { get; set; }

    public partial List<ReassignableTopic> Topics { get; set; }

    public sealed partial class ReassignableTopic
    {
        public partial string Name { get; set; }

        public partial List<ReassignablePartition> Partitions { get; set; }
    }

    public sealed partial class ReassignablePartition
    {
        public partial int PartitionIndex { get; set; }

        /// <summary>Null cancels the reassignment in progress.</summary>
        [Field("0+", Nullable = "0+")]
        public partial List<int>? Replicas { get; set; }

        /// <summary>RaftLog's extension (ADR 0032): the broker for the witness. Other brokers skip the tag.</summary>
        [Field("0+", Tag = 21068, Default = -1)]
        public partial int RaftLogWitness { get; set; }
    }
}

/// <summary>AlterPartitionReassignments (key 45), response, versions 0-1. The outcome per partition.</summary>
[KafkaMessage(ApiKey.AlterPartitionReassignments, MessageKind.Response, "0-1", Flexible = "0+")]
public sealed partial class AlterPartitionReassignmentsResponse
{
    public partial int ThrottleTimeMs { get; set; }

    [Field("1+", Default = true)]
    public partial bool AllowReplicationFactorChange { get; set; }

    public partial ErrorCode ErrorCode { get; set; }

    [Field("0+", Nullable = "0+")]
    public partial string? ErrorMessage { get; set; }

    public partial List<ReassignableTopicResponse> Responses { get; set; }

    public sealed partial class ReassignableTopicResponse
    {
        public partial string Name { get; set; }

        public partial List<ReassignablePartitionResponse> Partitions { get; set; }
    }

    public sealed partial class ReassignablePartitionResponse
    {
        public partial int PartitionIndex { get; set; }

        public partial ErrorCode ErrorCode { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? ErrorMessage { get; set; }
    }
}
