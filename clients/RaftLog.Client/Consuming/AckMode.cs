namespace RaftLog.Client;

/// <summary>
/// Controls when a record counts as acknowledged and how offsets are committed. An unacknowledged record is redelivered
/// to this or another consumer.
/// </summary>
public enum AckMode
{
    /// <summary>
    /// Requesting the next record acknowledges the previous record. Acknowledged offsets are committed periodically and
    /// on revocation.
    /// </summary>
    OnNext,

    /// <summary>
    /// The application calls <see cref="Consumer{TKey,TValue}.Acknowledge"/> for each record, in any order.
    /// Acknowledged offsets are committed periodically and on revocation.
    /// </summary>
    Explicit,

    /// <summary>
    /// Like <see cref="OnNext"/>, but offsets are committed only by a call such as
    /// <see cref="Consumer{TKey,TValue}.CommitAsync"/>, <see cref="Consumer{TKey,TValue}.CommitThroughAsync"/> or
    /// <see cref="Consumer{TKey,TValue}.CommitRecordsAsync"/>.
    /// </summary>
    Manual,

    /// <summary>
    /// A batch is acknowledged when a transaction that contains its offsets commits; see
    /// <see cref="Transaction{TKey,TValue}.SendOffsetsAsync"/>. The batch is redelivered if the transaction aborts, or
    /// if the application requests the next batch without sending the offsets. The consumer itself commits only its
    /// start offsets, and supports only <see cref="Consumer{TKey,TValue}.ReadBatchesAsync"/>.
    /// </summary>
    Transactional,
}
