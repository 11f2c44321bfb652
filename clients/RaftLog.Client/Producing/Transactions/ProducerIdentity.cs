namespace RaftLog.Client.Producing.Transactions;

/// <summary>The producer id and epoch of a transaction.</summary>
/// <param name="Id">The producer id assigned by the coordinator.</param>
/// <param name="Epoch">The epoch assigned by the coordinator. A higher epoch fences it.</param>
/// <param name="IsV2">
/// True for transactions V2 (KIP-890), where produce requests add partitions implicitly and each transaction bumps the
/// epoch.
/// </param>
internal sealed record ProducerIdentity(long Id, short Epoch, bool IsV2)
{
    internal static ProducerIdentity None { get; } = new(-1, -1, IsV2: false);

    /// <summary>
    /// Caps the request version for V1. Brokers infer the transaction protocol from the versions of these three
    /// requests.
    /// </summary>
    internal short VersionMax(ApiKey api) =>
        api switch
        {
            ApiKey.Produce when !IsV2 => 11,
            ApiKey.TxnOffsetCommit or ApiKey.EndTxn when !IsV2 => 4,
            _ => short.MaxValue,
        };
}
