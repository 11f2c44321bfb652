namespace RaftLog.Coordination.Transactions;

/// <summary>A producer id and epoch.</summary>
public readonly record struct ProducerIdentity(long Id, short Epoch)
{
    /// <summary>The sentinel for no producer id.</summary>
    public const long NoId = -1;

    /// <summary>
    /// The highest epoch given to a producer. The next epoch is reserved for the marker that fences it (KP-46).
    /// </summary>
    public const short EpochMax = short.MaxValue - 1;

    /// <summary>The identity of a producer that has no id yet.</summary>
    public static ProducerIdentity None => new(NoId, -1);

    /// <summary>True if the epoch is exhausted, so the next bump requires a new producer id.</summary>
    public bool IsExhausted => Epoch >= EpochMax;

    /// <summary>Returns the same id with the epoch bumped.</summary>
    internal ProducerIdentity WithBumpedEpoch() => new(Id, checked((short)(Epoch + 1)));
}
