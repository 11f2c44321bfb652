namespace RaftLog.Replication.Writing;

/// <summary>
/// Tracks each idempotent producer's batches that this replica recently rejected with a retriable error. Requests are
/// pipelined, so later batches arrive before the retry, possibly after the replica has become leader or regained
/// capacity. Those later batches get the same error as the rejected batch. Reporting a sequence gap instead would make
/// the client bump its epoch and resend, with new sequence numbers, batches that other partitions may already have
/// written. Those duplicates could not be detected.
/// </summary>
/// <remarks>This is only an in-memory hint; without it, a gap is reported as out of order. Not thread-safe.</remarks>
internal sealed class RejectedBatches(TimeProvider time)
{
    /// <summary>
    /// The time to wait for a retry. If the client has given up, the gap must eventually be reported.
    /// </summary>
    internal static readonly TimeSpan Expiration = TimeSpan.FromSeconds(10);

    /// <summary>The maximum number of tracked producers. The table is cleared when it is full.</summary>
    internal const int ProducersMax = 1024;

    /// <summary>
    /// The maximum number of batches per producer; beyond it the earliest is dropped. Clients have at most 5 in flight.
    /// </summary>
    internal const int BatchesMax = 16;

    private readonly Dictionary<long, Row> _rows = [];

    /// <summary>True if no rejections are tracked, which is the common case.</summary>
    internal bool IsEmpty => _rows.Count == 0;

    /// <summary>True if this batch is the retry of a recently rejected batch.</summary>
    internal bool Has(in ProducedBatch batch)
    {
        if (!_rows.TryGetValue(batch.ProducerId, out var row) || !IsCurrent(row, batch.ProducerEpoch))
            return false;
        foreach (var rejected in row.Batches)
        {
            if (rejected.BaseSequence == batch.BaseSequence)
                return true;
        }

        return false;
    }

    /// <summary>
    /// Records a rejection separately from earlier rejections. A follower may learn only later that another leader
    /// accepted the retries of earlier batches. That resolves the earlier rejections, but must not resolve this
    /// rejection.
    /// </summary>
    /// <param name="producerId">Negative for a non-idempotent producer, which is ignored.</param>
    /// <param name="epoch">The producer epoch.</param>
    /// <param name="baseSequence">The batch's first sequence number.</param>
    /// <param name="status">The error returned to the client.</param>
    internal void Add(long producerId, short epoch, int baseSequence, ProduceStatus status)
    {
        if (producerId < 0)
            return;
        if (!_rows.TryGetValue(producerId, out var row) || !IsCurrent(row, epoch))
        {
            if (_rows.Count >= ProducersMax)
                _rows.Clear();
            _rows[producerId] = row = new Row(epoch);
        }

        row.At = time.GetTimestamp();
        row.Batches.RemoveAll(b => b.BaseSequence == baseSequence);
        if (row.Batches.Count == BatchesMax)
            row.Batches.Remove(Earliest(row));
        row.Batches.Add(new Rejection(baseSequence, status));
    }

    /// <summary>
    /// Returns the error for <paramref name="batch"/> if it follows a rejected batch, or null if the normal checks
    /// apply.
    /// </summary>
    /// <param name="batch">The batch about to be appended.</param>
    /// <param name="lastSequence">The last sequence number in the log for this producer and epoch, or null.</param>
    internal ProduceStatus? RejectionOf(in ProducedBatch batch, int? lastSequence)
    {
        if (!_rows.TryGetValue(batch.ProducerId, out var row))
            return null;

        // Batches that were appended since, perhaps by another leader, are no longer missing.
        if (lastSequence is { } last)
            row.Batches.RemoveAll(b => !IsAfter(b.BaseSequence, last));
        if (row.Batches.Count > 0 && IsCurrent(row, batch.ProducerEpoch))
        {
            var first = Earliest(row);
            if (IsAfter(batch.BaseSequence, first.BaseSequence))
                return first.Status;
        }

        // The batch is the retry or has another epoch, or the rejection has expired.
        _rows.Remove(batch.ProducerId);
        return null;
    }

    /// <summary>
    /// True when <paramref name="sequence"/> comes after <paramref name="other"/>; sequences wrap around (KIP-98).
    /// </summary>
    internal static bool IsAfter(int sequence, int other) =>
        sequence != other && ((sequence - other) & int.MaxValue) < 1 << 30;

    private static Rejection Earliest(Row row)
    {
        var earliest = row.Batches[0];
        foreach (var batch in row.Batches)
        {
            if (IsAfter(earliest.BaseSequence, batch.BaseSequence))
                earliest = batch;
        }

        return earliest;
    }

    private bool IsCurrent(Row row, short epoch) => row.Epoch == epoch && time.GetElapsedTime(row.At) <= Expiration;

    private sealed class Row(short epoch)
    {
        internal short Epoch => epoch;

        internal long At { get; set; }

        internal List<Rejection> Batches { get; } = [];
    }

    private readonly record struct Rejection(int BaseSequence, ProduceStatus Status);
}
