namespace RaftLog.Client.Transactions;

/// <summary>As whom a transaction is written.</summary>
/// <param name="Id">Given out by the coordinator.</param>
/// <param name="Epoch">Likewise. A later one makes the cluster refuse all that comes with this one.</param>
/// <param name="IsV2">True in the second protocol (KIP-890): partitions join by being written to, and each transaction has an epoch of its own.</param>
internal sealed record ProducerIdentity(long Id, short Epoch, bool IsV2)
{
    internal static ProducerIdentity None { get; } = new(-1, -1, IsV2: false);

    /// <summary>Brokers tell the protocols apart by the versions of three requests.</summary>
    internal short VersionMax(ApiKey api) => api switch
    {
        ApiKey.Produce when !IsV2 => 11,
        ApiKey.TxnOffsetCommit or ApiKey.EndTxn when !IsV2 => 4,
        _ => short.MaxValue,
    };
}
