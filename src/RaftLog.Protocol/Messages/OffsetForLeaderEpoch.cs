namespace RaftLog.Protocol.Messages;

/// <summary>
/// OffsetForLeaderEpoch (key 23), request, versions 0-4. Looks up a leader epoch's end offset, so that a consumer can
/// detect truncation (KIP-320).
/// </summary>
[KafkaMessage(ApiKey.OffsetForLeaderEpoch, MessageKind.Request, "0-4", Flexible = "4+")]
public sealed partial class OffsetForLeaderEpochRequest
{
    [Field("3+", Default = -2, Ignorable = true)]
    public partial int ReplicaId { get; set; }

    public partial List<OffsetForLeaderTopic> Topics { get; set; }

    public sealed partial class OffsetForLeaderTopic
    {
        public partial string Topic { get; set; }

        public partial List<OffsetForLeaderPartition> Partitions { get; set; }
    }

    public sealed partial class OffsetForLeaderPartition
    {
        public partial int Partition { get; set; }

        [Field("2+", Default = -1, Ignorable = true)]
        public partial int CurrentLeaderEpoch { get; set; }

        public partial int LeaderEpoch { get; set; }
    }
}

/// <summary>
/// OffsetForLeaderEpoch (key 23), response, versions 0-4. The end offset of the largest epoch that is at most the
/// requested epoch.
/// </summary>
[KafkaMessage(ApiKey.OffsetForLeaderEpoch, MessageKind.Response, "0-4", Flexible = "4+")]
public sealed partial class OffsetForLeaderEpochResponse
{
    [Field("2+")]
    public partial int ThrottleTimeMs { get; set; }

    public partial List<OffsetForLeaderTopicResult> Topics { get; set; }

    public sealed partial class OffsetForLeaderTopicResult
    {
        public partial string Topic { get; set; }

        public partial List<EpochEndOffset> Partitions { get; set; }
    }

    public sealed partial class EpochEndOffset
    {
        public partial ErrorCode ErrorCode { get; set; }

        public partial int Partition { get; set; }

        [Field("1+", Default = -1)]
        public partial int LeaderEpoch { get; set; }

        [Field("0+", Default = -1)]
        public partial long EndOffset { get; set; }
    }
}
