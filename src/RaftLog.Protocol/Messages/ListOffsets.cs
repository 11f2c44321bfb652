namespace RaftLog.Protocol.Messages;

/// <summary>
/// ListOffsets (key 2), request, versions 0-11. Looks up offsets by timestamp, or by the special timestamps -1
/// (latest), -2 (earliest), -3 (max timestamp), -4 (earliest local), -5 (latest tiered), -6 (earliest not yet tiered).
/// </summary>
[KafkaMessage(ApiKey.ListOffsets, MessageKind.Request, "0-11", Flexible = "6+")]
public sealed partial class ListOffsetsRequest
{
    public partial int ReplicaId { get; set; }

    [Field("2+")]
    public partial sbyte IsolationLevel { get; set; }

    public partial List<ListOffsetsTopic> Topics { get; set; }

    [Field("10+", Ignorable = true)]
    public partial int TimeoutMs { get; set; }

    public sealed partial class ListOffsetsTopic
    {
        public partial string Name { get; set; }

        public partial List<ListOffsetsPartition> Partitions { get; set; }
    }

    public sealed partial class ListOffsetsPartition
    {
        public partial int PartitionIndex { get; set; }

        [Field("4+", Default = -1, Ignorable = true)]
        public partial int CurrentLeaderEpoch { get; set; }

        /// <summary>Milliseconds, or one of the negative special values.</summary>
        public partial long Timestamp { get; set; }

        [Field("0", Default = 1)]
        public partial int MaxNumOffsets { get; set; }
    }
}

/// <summary>ListOffsets (key 2), response, versions 0-11. The offset found for each partition.</summary>
[KafkaMessage(ApiKey.ListOffsets, MessageKind.Response, "0-11", Flexible = "6+")]
public sealed partial class ListOffsetsResponse
{
    [Field("2+")]
    public partial int ThrottleTimeMs { get; set; }

    public partial List<ListOffsetsTopicResponse> Topics { get; set; }

    public sealed partial class ListOffsetsTopicResponse
    {
        public partial string Name { get; set; }

        public partial List<ListOffsetsPartitionResponse> Partitions { get; set; }
    }

    public sealed partial class ListOffsetsPartitionResponse
    {
        public partial int PartitionIndex { get; set; }

        public partial ErrorCode ErrorCode { get; set; }

        [Field("0")]
        public partial List<long> OldStyleOffsets { get; set; }

        [Field("1+", Default = -1)]
        public partial long Timestamp { get; set; }

        [Field("1+", Default = -1)]
        public partial long Offset { get; set; }

        [Field("4+", Default = -1)]
        public partial int LeaderEpoch { get; set; }
    }
}
