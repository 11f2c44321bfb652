namespace RaftLog.Protocol.Messages;

/// <summary>Key of record type 0 in <c>__transaction_state</c>: a transactional id.</summary>
[WireRecord("0", RecordType = 0)]
public sealed partial class TransactionLogKey
{
    [Field("0")]
    public partial string TransactionalId { get; set; }
}

/// <summary>
/// Value of record type 0 in <c>__transaction_state</c>: the state of its transaction. v1 is flexible and needs
/// transaction version 1.
/// </summary>
[WireRecord("0-1", Flexible = "1+", RecordType = 0)]
public sealed partial class TransactionLogValue
{
    public partial long ProducerId { get; set; }

    [Field("1+", Default = -1, Tag = 0)]
    public partial long PreviousProducerId { get; set; }

    [Field("1+", Default = -1, Tag = 1)]
    public partial long NextProducerId { get; set; }

    public partial short ProducerEpoch { get; set; }

    [Field("1+", Default = -1, Tag = 3)]
    public partial short NextProducerEpoch { get; set; }

    public partial int TransactionTimeoutMs { get; set; }

    public partial sbyte TransactionStatus { get; set; }

    [Field("0+", Nullable = "0+")]
    public partial List<PartitionsSchema>? TransactionPartitions { get; set; }

    public partial long TransactionLastUpdateTimestampMs { get; set; }

    public partial long TransactionStartTimestampMs { get; set; }

    [Field("1+", Tag = 2)]
    public partial short ClientTransactionVersion { get; set; }

    /// <summary>RaftLog's extension: identifies the partitions' branches, unless each is on its first.</summary>
    [Field("1+", Tag = FieldAttribute.FirstExtensionTag, Ignorable = true)]
    public partial long BranchChecksum { get; set; }

    /// <summary>RaftLog's extension: the branch of the coordinator's partition, unless that is the first.</summary>
    [Field("1+", Tag = FieldAttribute.FirstExtensionTag + 1, Ignorable = true)]
    public partial Guid CoordinatorBranch { get; set; }

    public sealed partial class PartitionsSchema
    {
        public partial string Topic { get; set; }

        public partial List<int> PartitionIds { get; set; }
    }
}
