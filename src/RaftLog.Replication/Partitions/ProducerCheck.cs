namespace RaftLog.Replication.Partitions;

/// <summary>What the idempotence check says of a batch (KIP-98, KP-39).</summary>
internal enum ProducerCheck : byte
{
    /// <summary>The next one, or the first seen of this producer: append it.</summary>
    Accept,

    /// <summary>One of the last five: answer with the original's offset. Or a marker whose transaction has ended.</summary>
    Duplicate,

    /// <summary>A gap, or an older batch than the window remembers.</summary>
    OutOfOrder,

    /// <summary>The epoch is older than one already seen.</summary>
    Fenced,

    /// <summary>It was sent behind a batch that was refused and comes again: it is refused alike.</summary>
    BehindRefused,

    /// <summary>Something before it may still be on its way to a replica that has just begun to lead.</summary>
    AheadOfOthers,

    /// <summary>The producer has a transaction open that the batch is no part of, or none that an operator could end.</summary>
    WrongTransaction,

    /// <summary>A marker from an older coordinator than one already seen.</summary>
    CoordinatorFenced,
}
