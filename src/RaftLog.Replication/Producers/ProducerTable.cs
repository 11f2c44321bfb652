using System.Buffers;
using System.Buffers.Binary;
using RaftLog.Primitives;
using RaftLog.Records;

namespace RaftLog.Replication.Producers;

/// <summary>
/// A partition's producer state: the epoch and last five batches of each idempotent producer (KIP-98). Derived only
/// from the log, so every replica has the same table and a new leader recognizes retries (KP-41).
/// </summary>
/// <remarks>
/// A producer is evicted when it has been idle for the expiration time, measured by the append times in the log, or
/// when too many other producers have written since. An evicted producer may restart at any sequence (KP-40). Deleting
/// all of a producer's records does not evict it, since a retry may still arrive (KIP-360). A producer with an open
/// transaction is never evicted.
/// </remarks>
internal sealed class ProducerTable(ProducerLimits limits)
{
    private const byte SnapshotVersion = 2;

    /// <summary>The snapshot version whose batches have no append time.</summary>
    private const byte SnapshotVersionWithoutTimes = 1;

    /// <summary>
    /// The snapshot version used once a log has had transactions. Releases without transaction support cannot host such
    /// a log.
    /// </summary>
    private const byte SnapshotVersionWithTransactions = 3;

    private const int SnapshotHeadBytes = 1 + 8 + 4;

    private readonly Dictionary<long, ProducerStateEntry> _producers = [];

    // Each producer is in one list: _byLastAppend, ordered by last write, or _inTransaction, ordered by the
    // transaction's first offset.
    private readonly ProducerChain _byLastAppend = new();
    private readonly ProducerChain _inTransaction = new();
    private long _producersBytes;
    private long _lastAppendTimeMs = long.MinValue;

    /// <summary>The append time of the newest batch; <see cref="long.MinValue"/> before there is one.</summary>
    internal long LastAppendTimeMs => _lastAppendTimeMs;

    internal int Count => _producers.Count;

    /// <summary>The maximum number of bytes that <see cref="WriteTo"/> writes.</summary>
    internal long SnapshotBytes =>
        SnapshotHeadBytes + _producersBytes + (HasTransactions ? (long)Count * ProducerStateEntry.TransactionBytes : 0);

    /// <summary>True once the log has had a transactional batch or marker.</summary>
    internal bool HasTransactions { get; private set; }

    /// <summary>The first offset of the earliest open transaction, or null.</summary>
    internal Offset? FirstOpenOffset => FirstInTransaction?.TransactionFirstOffset;

    /// <summary>The producer with the earliest open transaction. The others follow it in the linked list.</summary>
    internal ProducerStateEntry? FirstInTransaction => _inTransaction.First;

    /// <summary>The producers known at <paramref name="nowMs"/>, in id order.</summary>
    internal IEnumerable<ProducerDescription> Describe(long nowMs) =>
        _producers.Values.Where(p => !IsExpired(p, nowMs)).OrderBy(static p => p.Id).Select(static p => p.Describe());

    /// <summary>
    /// Adds the base offsets of the batches and markers that the table refers to, in no particular order.
    /// </summary>
    internal void ListRetainedOffsets(List<Offset> into)
    {
        foreach (var producer in _producers.Values)
            producer.ListOffsets(into);
    }

    /// <summary>Returns a producer's state, even if it has expired.</summary>
    internal ProducerStateEntry? Find(long producerId) =>
        _producers.TryGetValue(producerId, out var producer) ? producer : null;

    internal bool IsInTransaction(long producerId, short epoch) =>
        Find(producerId) is { IsInTransaction: true } producer && producer.Epoch == epoch;

    /// <summary>
    /// Checks the epoch and sequence of a batch to be appended at <paramref name="nowMs"/>, without changing state.
    /// </summary>
    internal ProducerCheck Check(
        long producerId,
        short epoch,
        int baseSequence,
        int recordSpan,
        long nowMs,
        out BatchMetadata original
    )
    {
        original = default;
        if (!_producers.TryGetValue(producerId, out var producer) || IsExpired(producer, nowMs))
            return ProducerCheck.Accept;
        if (epoch < producer.Epoch)
            return ProducerCheck.Fenced;
        if (epoch > producer.Epoch)
            return baseSequence == 0 ? ProducerCheck.Accept : ProducerCheck.OutOfOrder;

        var lastSequence = LastSequence(baseSequence, recordSpan);
        if (producer.TryFind(baseSequence, lastSequence, out original))
            return ProducerCheck.Duplicate;
        return baseSequence == NextSequence(producer.Newest.LastSequence)
            ? ProducerCheck.Accept
            : ProducerCheck.OutOfOrder;
    }

    /// <summary>
    /// Checks a batch's transaction state: a producer with an open transaction may append only to that transaction
    /// until a marker ends it (KP-49).
    /// </summary>
    internal ProducerCheck CheckTransaction(long producerId, short epoch, bool isTransactional, long nowMs)
    {
        if (!HasTransactions || Find(producerId) is not { } producer || IsExpired(producer, nowMs))
            return ProducerCheck.Accept;
        if (epoch < producer.Epoch)
            return ProducerCheck.Fenced;
        var continues = isTransactional && epoch == producer.Epoch;
        return producer.IsInTransaction && !continues ? ProducerCheck.WrongTransaction : ProducerCheck.Accept;
    }

    /// <summary>Returns the producer's last sequence number in the given epoch, or null if unknown.</summary>
    internal int? LastSequenceOf(long producerId, short epoch, long nowMs) =>
        _producers.TryGetValue(producerId, out var producer) && producer.Epoch == epoch && !IsExpired(producer, nowMs)
            ? producer.Newest.LastSequence
            : null;

    /// <summary>True if the producer has unexpired state in any epoch.</summary>
    internal bool IsKnown(long producerId, long nowMs) =>
        _producers.TryGetValue(producerId, out var producer) && !IsExpired(producer, nowMs);

    /// <summary>Records an appended batch.</summary>
    /// <param name="entry">The batch's log entry.</param>
    /// <param name="producerId">The producer id; negative for none.</param>
    /// <param name="epoch">The producer's epoch.</param>
    /// <param name="baseSequence">The sequence number of its first record.</param>
    /// <param name="logAppendTimeMs">The records' LogAppendTime, or -1 for CreateTime.</param>
    /// <param name="isInTransaction">True if the batch opens or continues a transaction.</param>
    internal void Append(
        in LogEntry entry,
        long producerId,
        short epoch,
        int baseSequence,
        long logAppendTimeMs,
        bool isInTransaction = false
    )
    {
        AdvanceTo(entry.AppendTimeMs);
        if (producerId < 0 || (baseSequence < 0 && !isInTransaction))
            return;

        var producer = BeginWrite(producerId, epoch, out var isNew);
        var lastSequence = LastSequence(baseSequence, checked((int)entry.RecordSpan));
        if (baseSequence >= 0)
            producer.Add(
                new BatchMetadata(
                    baseSequence,
                    lastSequence,
                    entry.BaseOffset,
                    entry.Index,
                    entry.Term,
                    logAppendTimeMs
                )
            );
        if (isInTransaction)
            producer.TransactionLastOffset = entry.BaseOffset;
        if (isInTransaction && !producer.IsInTransaction)
        {
            (HasTransactions, producer.TransactionFirstOffset) = (true, entry.BaseOffset);
            _inTransaction.Add(producer);
        }

        EndWrite(producer, isNew);
    }

    /// <summary>
    /// Records the epochs of an appended marker. If a transaction is open, the caller then calls
    /// <see cref="EndTransaction"/>.
    /// </summary>
    internal void AppendMarker(in LogEntry entry, in TransactionMarker marker)
    {
        AdvanceTo(entry.AppendTimeMs);
        HasTransactions = true;
        var producer = BeginWrite(marker.ProducerId, marker.ProducerEpoch, out var isNew);
        producer.LastMarker =
            marker.CoordinatorEpoch == MarkerMetadata.NoCoordinator && producer.LastMarker is { } decided
                ? decided with
                {
                    Offset = entry.BaseOffset,
                }
                : new MarkerMetadata(
                    entry.BaseOffset,
                    marker.ProducerEpoch,
                    marker.CoordinatorEpoch,
                    marker.TimestampMs
                );
        EndWrite(producer, isNew);
    }

    /// <summary>Closes the producer's transaction, which makes the producer evictable again.</summary>
    internal void EndTransaction(ProducerStateEntry producer)
    {
        _inTransaction.Remove(producer);
        producer.TransactionFirstOffset = producer.TransactionLastOffset = ProducerStateEntry.NoOffset;
        _byLastAppend.Add(producer);
    }

    /// <summary>
    /// Removes the producers that have expired at <paramref name="nowMs"/>. Needed for idle partitions, where no append
    /// does so.
    /// </summary>
    internal void RemoveExpired(long nowMs)
    {
        foreach (var producer in _producers.Values)
        {
            if (IsExpired(producer, nowMs))
                RemoveProducer(producer);
        }
    }

    /// <summary>Removes the producers, but remembers that the log has had transactions.</summary>
    internal void RemoveAll()
    {
        _producers.Clear();
        _byLastAppend.Clear();
        _inTransaction.Clear();
        _producersBytes = 0;
    }

    internal void Clear()
    {
        RemoveAll();
        (HasTransactions, _lastAppendTimeMs) = (false, long.MinValue);
    }

    /// <summary>
    /// Writes the table in producer id order, without those expired at the last append: <c>u8 version, i64
    /// lastAppendTime, i32 count, then per producer i64 id, i16 epoch, i64 lastAppendTime, u8 batches, then per batch
    /// i32 baseSequence, i32 lastSequence, i64 baseOffset, i64 index, i32 term, i64 logAppendTime</c>, little-endian.
    /// Version 1 ends a batch with its term. Version 3 ends a producer with its open transaction, <c>i64 firstOffset,
    /// i64 lastBatchOffset</c>, and its last marker, <c>i64 offset, i16 producerEpoch, i32 coordinatorEpoch, i64
    /// timestamp</c>; -1 for none.
    /// </summary>
    internal void WriteTo(IBufferWriter<byte> output)
    {
        RemoveExpired(_lastAppendTimeMs);
        var span = output.GetSpan(SnapshotHeadBytes);
        span[0] = HasTransactions ? SnapshotVersionWithTransactions : SnapshotVersion;
        BinaryPrimitives.WriteInt64LittleEndian(span[1..], _lastAppendTimeMs);
        BinaryPrimitives.WriteInt32LittleEndian(span[9..], _producers.Count);
        output.Advance(SnapshotHeadBytes);
        foreach (var producer in _producers.Values.OrderBy(static p => p.Id))
        {
            producer.WriteTo(output);
            if (HasTransactions)
                producer.WriteTransactionTo(output);
        }
    }

    /// <summary>Reads the output of <see cref="WriteTo"/> and returns the number of bytes consumed.</summary>
    /// <exception cref="InvalidDataException">The bytes are not a producer table this version can read.</exception>
    internal int ReadFrom(ReadOnlySpan<byte> input)
    {
        Clear();
        if (
            input.Length < SnapshotHeadBytes
            || input[0] is not (SnapshotVersion or SnapshotVersionWithoutTimes or SnapshotVersionWithTransactions)
        )
            throw Unreadable();
        var hasTimes = input[0] != SnapshotVersionWithoutTimes;
        HasTransactions = input[0] == SnapshotVersionWithTransactions;
        _lastAppendTimeMs = BinaryPrimitives.ReadInt64LittleEndian(input[1..]);
        var count = BinaryPrimitives.ReadInt32LittleEndian(input[9..]);
        var rest = input[SnapshotHeadBytes..];
        for (var i = 0; i < count; i++)
        {
            if (
                ProducerStateEntry.TryRead(ref rest, hasTimes, HasTransactions) is not { } producer
                || !_producers.TryAdd(producer.Id, producer)
            )
                throw Unreadable();
        }

        foreach (var producer in _producers.Values.OrderBy(static p => p.ChainOffset))
        {
            if (producer.IsInTransaction)
                _inTransaction.Add(producer);
            Attach(producer);
        }

        // A snapshot from a release without a producer limit may hold more producers than this release keeps.
        EvictExcess();
        return input.Length - rest.Length;
    }

    internal static int LastSequence(int baseSequence, int recordSpan) =>
        (int)(((uint)baseSequence + (uint)(recordSpan - 1)) & int.MaxValue);

    internal static int NextSequence(int sequence) => sequence == int.MaxValue ? 0 : sequence + 1;

    private static InvalidDataException Unreadable() => new("The producer table of the snapshot cannot be read.");

    private bool IsExpired(ProducerStateEntry producer, long nowMs) =>
        nowMs - producer.LastAppendTimeMs > limits.ExpirationMs && !producer.IsInTransaction;

    private void AdvanceTo(long appendTimeMs)
    {
        // Use the last entry's append time, not the highest time seen. Otherwise every producer would look expired
        // after a fast clock was corrected.
        _lastAppendTimeMs = appendTimeMs;
        while (_byLastAppend.First is { } oldest && IsExpired(oldest, _lastAppendTimeMs))
            RemoveProducer(oldest);
    }

    /// <summary>
    /// Returns the state of the producer whose entry was just appended. The state stays detached from the table's
    /// bookkeeping until <see cref="EndWrite"/>.
    /// </summary>
    private ProducerStateEntry BeginWrite(long producerId, short epoch, out bool isNew)
    {
        isNew = !_producers.TryGetValue(producerId, out var producer);
        if (producer is null)
            _producers.Add(producerId, producer = new ProducerStateEntry(producerId));
        else
            Detach(producer);
        if (producer.Epoch != epoch || IsExpired(producer, _lastAppendTimeMs))
            producer.Clear();
        producer.Epoch = epoch;
        producer.LastAppendTimeMs = _lastAppendTimeMs;
        return producer;
    }

    private void EndWrite(ProducerStateEntry producer, bool isNew)
    {
        Attach(producer);
        if (isNew)
            EvictExcess(limits.IsOverBrokerLimit ? Math.Min(2, _producers.Count - ProducerLimits.PartitionShare) : 0);
    }

    /// <summary>
    /// Evicts the least recently active producers until the partition limit is met. Evicts at least
    /// <paramref name="count"/> producers, if that many are evictable.
    /// </summary>
    private void EvictExcess(int count = 0)
    {
        var excess = Math.Max(_producers.Count - ProducerLimits.PartitionMax, count);
        for (; excess > 0 && _byLastAppend.First is { } oldest; excess--)
            RemoveProducer(oldest);
    }

    private void RemoveProducer(ProducerStateEntry producer)
    {
        Detach(producer);
        _producers.Remove(producer.Id);
    }

    /// <summary>
    /// Relinks a producer after a write and counts its size. A producer with an open transaction keeps its place in the
    /// transaction list.
    /// </summary>
    private void Attach(ProducerStateEntry producer)
    {
        if (!producer.IsInTransaction)
            _byLastAppend.Add(producer);
        _producersBytes += producer.SnapshotBytes;
    }

    private void Detach(ProducerStateEntry producer)
    {
        if (!producer.IsInTransaction)
            _byLastAppend.Remove(producer);
        _producersBytes -= producer.SnapshotBytes;
    }
}
