namespace RaftLog.Protocol.Messages;

/// <summary>DescribeProducers (key 61), request, version 0. Lists the active producers of partitions.</summary>
[KafkaMessage(ApiKey.DescribeProducers, MessageKind.Request, "0", Flexible = "0+")]
public sealed partial class DescribeProducersRequest
{
    public partial List<TopicRequest> Topics { get; set; }

    public sealed partial class TopicRequest
    {
        public partial string Name { get; set; }

        public partial List<int> PartitionIndexes { get; set; }
    }
}

/// <summary>DescribeProducers (key 61), response, version 0. Producer ids, epochs and open transactions per
/// partition.</summary>
[KafkaMessage(ApiKey.DescribeProducers, MessageKind.Response, "0", Flexible = "0+")]
public sealed partial class DescribeProducersResponse
{
    public partial int ThrottleTimeMs { get; set; }

    public partial List<TopicResponse> Topics { get; set; }

    public sealed partial class TopicResponse
    {
        public partial string Name { get; set; }

        public partial List<PartitionResponse> Partitions { get; set; }
    }

    public sealed partial class PartitionResponse
    {
        public partial int PartitionIndex { get; set; }

        public partial ErrorCode ErrorCode { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? ErrorMessage { get; set; }

        public partial List<ProducerState> ActiveProducers { get; set; }
    }

    public sealed partial class ProducerState
    {
        public partial long ProducerId { get; set; }

        public partial int ProducerEpoch { get; set; }

        [Field("0+", Default = -1)]
        public partial int LastSequence { get; set; }

        [Field("0+", Default = -1)]
        public partial long LastTimestamp { get; set; }

        public partial int CoordinatorEpoch { get; set; }

        [Field("0+", Default = -1)]
        public partial long CurrentTxnStartOffset { get; set; }
    }
}
