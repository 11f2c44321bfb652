namespace RaftLog.Protocol.Messages;

/// <summary>ElectLeaders (key 43), request, versions 0-2. Triggers preferred or unclean leader elections.</summary>
[KafkaMessage(ApiKey.ElectLeaders, MessageKind.Request, "0-2", Flexible = "2+")]
public sealed partial class ElectLeadersRequest
{
    [Field("1+")]
    public partial sbyte ElectionType { get; set; }

    /// <summary>Null: every partition.</summary>
    [Field("0+", Nullable = "0+")]
    public partial List<TopicPartitionsRow>? TopicPartitions { get; set; }

    [Field("0+", Default = 60000)]
    public partial int TimeoutMs { get; set; }

    /// <summary>RaftLog's extension: an unclean election also accepts a loss that it could avoid.</summary>
    [Field("2+", Tag = FieldAttribute.FirstExtensionTag, Ignorable = true)]
    public partial bool IsForced { get; set; }

    /// <summary>RaftLog's extension: an unclean election covers only the partitions of internal topics.</summary>
    [Field("2+", Tag = FieldAttribute.FirstExtensionTag + 1, Ignorable = true)]
    public partial bool IsInternalOnly { get; set; }

    public sealed partial class TopicPartitionsRow
    {
        public partial string Topic { get; set; }

        public partial List<int> Partitions { get; set; }
    }
}

/// <summary>ElectLeaders (key 43), response, versions 0-2. The outcome per partition.</summary>
[KafkaMessage(ApiKey.ElectLeaders, MessageKind.Response, "0-2", Flexible = "2+")]
public sealed partial class ElectLeadersResponse
{
    public partial int ThrottleTimeMs { get; set; }

    [Field("1+")]
    public partial ErrorCode ErrorCode { get; set; }

    public partial List<ReplicaElectionResult> ReplicaElectionResults { get; set; }

    public sealed partial class ReplicaElectionResult
    {
        public partial string Topic { get; set; }

        public partial List<PartitionResult> PartitionResult { get; set; }
    }

    public sealed partial class PartitionResult
    {
        public partial int PartitionId { get; set; }

        public partial ErrorCode ErrorCode { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? ErrorMessage { get; set; }
    }
}
