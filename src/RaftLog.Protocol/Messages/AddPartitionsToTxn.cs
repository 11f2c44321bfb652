namespace RaftLog.Protocol.Messages;

/// <summary>AddPartitionsToTxn (key 24), request, versions 0-5. Adds partitions to a transaction.</summary>
/// <remarks>v4 and above are for brokers: producers stay at v3.</remarks>
[KafkaMessage(ApiKey.AddPartitionsToTxn, MessageKind.Request, "0-5", Flexible = "3+")]
public sealed partial class AddPartitionsToTxnRequest
{
    [Field("4+")]
    public partial List<AddPartitionsToTxnTransaction> Transactions { get; set; }

    [Field("0-3")]
    public partial string V3AndBelowTransactionalId { get; set; }

    [Field("0-3")]
    public partial long V3AndBelowProducerId { get; set; }

    [Field("0-3")]
    public partial short V3AndBelowProducerEpoch { get; set; }

    [Field("0-3")]
    public partial List<AddPartitionsToTxnTopic> V3AndBelowTopics { get; set; }

    public sealed partial class AddPartitionsToTxnTransaction
    {
        [Field("4+")]
        public partial string TransactionalId { get; set; }

        [Field("4+")]
        public partial long ProducerId { get; set; }

        [Field("4+")]
        public partial short ProducerEpoch { get; set; }

        [Field("4+")]
        public partial bool VerifyOnly { get; set; }

        [Field("4+")]
        public partial List<AddPartitionsToTxnTopic> Topics { get; set; }
    }

    public sealed partial class AddPartitionsToTxnTopic
    {
        public partial string Name { get; set; }

        public partial List<int> Partitions { get; set; }
    }
}

/// <summary>AddPartitionsToTxn (key 24), response, versions 0-5. The outcome per partition.</summary>
[KafkaMessage(ApiKey.AddPartitionsToTxn, MessageKind.Response, "0-5", Flexible = "3+")]
public sealed partial class AddPartitionsToTxnResponse
{
    public partial int ThrottleTimeMs { get; set; }

    [Field("4+")]
    public partial ErrorCode ErrorCode { get; set; }

    [Field("4+")]
    public partial List<AddPartitionsToTxnResult> ResultsByTransaction { get; set; }

    [Field("0-3")]
    public partial List<AddPartitionsToTxnTopicResult> ResultsByTopicV3AndBelow { get; set; }

    public sealed partial class AddPartitionsToTxnResult
    {
        [Field("4+")]
        public partial string TransactionalId { get; set; }

        [Field("4+")]
        public partial List<AddPartitionsToTxnTopicResult> TopicResults { get; set; }
    }

    public sealed partial class AddPartitionsToTxnTopicResult
    {
        public partial string Name { get; set; }

        public partial List<AddPartitionsToTxnPartitionResult> ResultsByPartition { get; set; }
    }

    public sealed partial class AddPartitionsToTxnPartitionResult
    {
        public partial int PartitionIndex { get; set; }

        public partial ErrorCode PartitionErrorCode { get; set; }
    }
}
