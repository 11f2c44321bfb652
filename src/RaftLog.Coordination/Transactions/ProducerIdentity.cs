namespace RaftLog.Coordination.Transactions;

/// <summary>What a producer signs its batches and requests with.</summary>
public readonly record struct ProducerIdentity(long Id, short Epoch)
{
    /// <summary>Stands for no producer id.</summary>
    public const long NoId = -1;

    /// <summary>The last epoch that a producer is given. The one above it is kept for the marker that fences it (KP-46).</summary>
    public const short EpochMax = short.MaxValue - 1;

    /// <summary>Of a producer that has just started.</summary>
    public static ProducerIdentity None => new(NoId, -1);

    /// <summary>True when the next identity of the producer needs another id.</summary>
    public bool IsExhausted => Epoch >= EpochMax;

    /// <summary>The same id in its next epoch.</summary>
    internal ProducerIdentity Raised() => new(Id, checked((short)(Epoch + 1)));
}
