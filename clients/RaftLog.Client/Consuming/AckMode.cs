namespace RaftLog.Client;

/// <summary>What proves that a program is done with a record, and who commits it. A record that is not proven comes again, here or elsewhere.</summary>
public enum AckMode
{
    /// <summary>Asking for the next record proves the last one. What is proven is committed now and then, and before a partition is given away.</summary>
    OnNext,

    /// <summary><see cref="Consumer{TKey,TValue}.Acknowledge"/> proves a record, in any order. What is proven is committed as above.</summary>
    Explicit,

    /// <summary>
    /// As <see cref="OnNext"/>, but nothing is committed without a call such as <see cref="Consumer{TKey,TValue}.CommitAsync"/>,
    /// <see cref="Consumer{TKey,TValue}.CommitThroughAsync"/> or <see cref="Consumer{TKey,TValue}.CommitRecordsAsync"/>.
    /// </summary>
    Manual,

    /// <summary>
    /// A batch is done when a transaction that has its offsets is committed: see <see cref="Transaction{TKey,TValue}.SendOffsetsAsync"/>. It comes again if
    /// the transaction is aborted, or if the program asks for the next batch without having sent them. The consumer itself commits only where it began, and is read with
    /// <see cref="Consumer{TKey,TValue}.ReadBatchesAsync"/> only.
    /// </summary>
    Transactional,
}
