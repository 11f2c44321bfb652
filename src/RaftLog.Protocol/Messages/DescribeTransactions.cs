namespace RaftLog.Protocol.Messages;

/// <summary>DescribeTransactions (key 65), request, version 0. Queries the state of transactions.</summary>
[KafkaMessage(ApiKey.DescribeTransactions, MessageKind.Request, "0", Flexible = "0+")]
public sealed partial class DescribeTransactionsRequest
{
    public partial List<string> TransactionalIds { get; set; }
}

/// <summary>
/// DescribeTransactions (key 65), response, version 0. State and partitions of each transactional id.
/// </summary>
[KafkaMessage(ApiKey.DescribeTransactions, MessageKind.Response, "0", Flexible = "0+")]
public sealed partial class DescribeTransactionsResponse
{
    public partial int ThrottleTimeMs { get; set; }

    public partial List<TransactionStateRow> TransactionStates { get; set; }

    public sealed partial class TransactionStateRow
    {
        public partial ErrorCode ErrorCode { get; set; }

        public partial string TransactionalId { get; set; }

        public partial string TransactionState { get; set; }

        public partial int TransactionTimeoutMs { get; set; }

        public partial long TransactionStartTimeMs { get; set; }

        public partial long ProducerId { get; set; }

        public partial short ProducerEpoch { get; set; }

        public partial List<TopicData> Topics { get; set; }
    }

    public sealed partial class TopicData
    {
        public partial string Topic { get; set; }

        public partial List<int> Partitions { get; set; }
    }
}
