namespace RaftLog.Protocol.Messages;

/// <summary>ListTransactions (key 66), request, versions 0-2. Lists the transactions this broker coordinates.</summary>
[KafkaMessage(ApiKey.ListTransactions, MessageKind.Request, "0-2", Flexible = "0+")]
public sealed partial class ListTransactionsRequest
{
    public partial List<string> StateFilters { get; set; }

    public partial List<long> ProducerIdFilters { get; set; }

    [Field("1+", Default = -1)]
    public partial long DurationFilter { get; set; }

    [Field("2+", Nullable = "2+")]
    public partial string? TransactionalIdPattern { get; set; }
}

/// <summary>
/// ListTransactions (key 66), response, versions 0-2. The transactional ids, producer ids and states.
/// </summary>
[KafkaMessage(ApiKey.ListTransactions, MessageKind.Response, "0-2", Flexible = "0+")]
public sealed partial class ListTransactionsResponse
{
    public partial int ThrottleTimeMs { get; set; }

    public partial ErrorCode ErrorCode { get; set; }

    public partial List<string> UnknownStateFilters { get; set; }

    public partial List<TransactionStateRow> TransactionStates { get; set; }

    public sealed partial class TransactionStateRow
    {
        public partial string TransactionalId { get; set; }

        public partial long ProducerId { get; set; }

        public partial string TransactionState { get; set; }
    }
}
