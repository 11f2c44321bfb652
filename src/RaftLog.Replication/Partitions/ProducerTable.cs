using System.Buffers;
using System.Buffers.Binary;
using RaftLog.Primitives;
using RaftLog.Records;

namespace RaftLog.Replication.Partitions;

/// <summary>
/// What a partition remembers of its idempotent producers: epoch and the last five batches of each (KIP-98). Derived from the log alone,
/// so that every replica has the same table and a retry that reaches a new leader is recognised (KP-41).
/// </summary>
/// <remarks>
/// A producer is forgotten when the partition has seen nothing of it for the expiration time, measured in append times (the leaders'
/// clock as written in the log), or when too many others have written since. A forgotten producer may start anywhere (KP-40). One whose records
/// have all been deleted is remembered like the others, since a retry may still come (KIP-360). One with an open transaction is never forgotten.
/// </remarks>
internal sealed class ProducerTable(ProducerLimits limits)
{
    private const byte SnapshotVersion = 2;

    /// <summary>The version whose batches have no append time.</summary>
    private const byte SnapshotVersionWithoutTimes = 1;

    /// <summary>The version of a log that has had transactions, which no release before them can hold.</summary>
    private const byte SnapshotVersionWithTransactions = 3;

    private const int SnapshotHeadBytes = 1 + 8 + 4;

    private readonly Dictionary<long, RememberedProducer> _producers = [];

    // Each producer is in one of these: by when it wrote last, or by where its open transaction begins.
    private readonly ProducerChain _silent = new();
    private readonly ProducerChain _inTransaction = new();
    private long _producersBytes;
    private long _lastAppendTimeMs = long.MinValue;

    /// <summary>The append time of the newest batch; <see cref="long.MinValue"/> before there is one.</summary>
    internal long LastAppendTimeMs => _lastAppendTimeMs;

    /// <summary>How many producers are remembered.</summary>
    internal int Count => _producers.Count;

    /// <summary>What <see cref="WriteTo"/> writes at most, in bytes.</summary>
    internal long SnapshotBytes => SnapshotHeadBytes + _producersBytes + (HasTransactions ? (long)Count * RememberedProducer.TransactionBytes : 0);

    /// <summary>True from the log's first transactional batch or marker on.</summary>
    internal bool HasTransactions { get; private set; }

    /// <summary>Where the earliest transaction begins that has no marker yet; null without one.</summary>
    internal Offset? FirstOpenOffset => FirstInTransaction?.TransactionFirstOffset;

    /// <summary>Whose that is; the others follow it in the chain.</summary>
    internal RememberedProducer? FirstInTransaction => _inTransaction.First;

    /// <summary>The producers known at <paramref name="nowMs"/>, in id order.</summary>
    internal IEnumerable<ProducerDescription> Describe(long nowMs) => _producers.Values.Where(p => !IsExpired(p, nowMs)).OrderBy(static p => p.Id)
        .Select(static p => p.Describe());

    /// <summary>Adds the base offsets of the batches and markers from which the table is made, in no order.</summary>
    internal void ListRememberedOffsets(List<Offset> into)
    {
        foreach (var producer in _producers.Values) producer.ListOffsets(into);
    }

    /// <summary>What is remembered of a producer, however long it has been silent.</summary>
    internal RememberedProducer? Find(long producerId) => _producers.TryGetValue(producerId, out var producer) ? producer : null;

    internal bool IsInTransaction(long producerId, short epoch) => Find(producerId) is { IsInTransaction: true } producer && producer.Epoch == epoch;

    /// <summary>Judges a batch that is about to be appended at <paramref name="nowMs"/>; changes nothing.</summary>
    internal ProducerCheck Check(
        long producerId, short epoch, int baseSequence, int recordSpan, long nowMs, out RememberedBatch original)
    {
        original = default;
        if (!_producers.TryGetValue(producerId, out var producer) || IsExpired(producer, nowMs)) return ProducerCheck.Accept;
        if (epoch < producer.Epoch) return ProducerCheck.Fenced;
        if (epoch > producer.Epoch) return baseSequence == 0 ? ProducerCheck.Accept : ProducerCheck.OutOfOrder;

        var lastSequence = LastSequence(baseSequence, recordSpan);
        if (producer.TryFind(baseSequence, lastSequence, out original)) return ProducerCheck.Duplicate;
        return baseSequence == NextSequence(producer.Newest.LastSequence) ? ProducerCheck.Accept : ProducerCheck.OutOfOrder;
    }

    /// <summary>Judges a batch apart from its sequence numbers: until its marker, a producer appends nothing but more of its transaction (KP-49).</summary>
    internal ProducerCheck CheckTransaction(in ProducedBatch batch, long nowMs)
    {
        if (!HasTransactions || Find(batch.ProducerId) is not { } producer || IsExpired(producer, nowMs)) return ProducerCheck.Accept;
        if (batch.ProducerEpoch < producer.Epoch) return ProducerCheck.Fenced;
        var continues = batch.IsTransactional && batch.ProducerEpoch == producer.Epoch;
        return producer.IsInTransaction && !continues ? ProducerCheck.WrongTransaction : ProducerCheck.Accept;
    }

    /// <summary>The last sequence number appended by a producer in an epoch; null when nothing of it is remembered.</summary>
    internal int? LastSequenceOf(long producerId, short epoch, long nowMs) =>
        _producers.TryGetValue(producerId, out var producer) && producer.Epoch == epoch && !IsExpired(producer, nowMs)
            ? producer.Newest.LastSequence
            : null;

    /// <summary>True when something is remembered of a producer, in whichever epoch.</summary>
    internal bool Knows(long producerId, long nowMs) => _producers.TryGetValue(producerId, out var producer) && !IsExpired(producer, nowMs);

    /// <summary>Takes in a batch that was appended.</summary>
    /// <param name="entry">Its entry.</param>
    /// <param name="producerId">Its producer; negative for none.</param>
    /// <param name="epoch">The producer's epoch.</param>
    /// <param name="baseSequence">The sequence number of its first record.</param>
    /// <param name="logAppendTimeMs">The time its records were stamped with; -1 when they keep their own.</param>
    /// <param name="isInTransaction">True when it opens a transaction, or continues one.</param>
    internal void Append(in LogEntry entry, long producerId, short epoch, int baseSequence, long logAppendTimeMs, bool isInTransaction = false)
    {
        AdvanceTo(entry.AppendTimeMs);
        if (producerId < 0 || (baseSequence < 0 && !isInTransaction)) return;

        var producer = BeginWrite(producerId, epoch, out var isNew);
        var lastSequence = LastSequence(baseSequence, checked((int)entry.RecordSpan));
        if (baseSequence >= 0) producer.Add(new RememberedBatch(baseSequence, lastSequence, entry.BaseOffset, entry.Index, entry.Term, logAppendTimeMs));
        if (isInTransaction) producer.TransactionLastOffset = entry.BaseOffset;
        if (isInTransaction && !producer.IsInTransaction)
        {
            (HasTransactions, producer.TransactionFirstOffset) = (true, entry.BaseOffset);
            _inTransaction.Add(producer);
        }

        EndWrite(producer, isNew);
    }

    /// <summary>Takes in the epochs of a marker that was appended; <see cref="EndTransaction"/> follows when one is open.</summary>
    internal void AppendMarker(in LogEntry entry, in TransactionMarker marker)
    {
        AdvanceTo(entry.AppendTimeMs);
        HasTransactions = true;
        var producer = BeginWrite(marker.ProducerId, marker.ProducerEpoch, out var isNew);
        producer.LastMarker = marker.CoordinatorEpoch == MarkerRequest.NoCoordinator && producer.LastMarker is { } decided
            ? decided with { Offset = entry.BaseOffset }
            : new RememberedMarker(entry.BaseOffset, marker.ProducerEpoch, marker.CoordinatorEpoch, marker.TimestampMs);
        EndWrite(producer, isNew);
    }

    /// <summary>From now on the producer may be forgotten like any other.</summary>
    internal void EndTransaction(RememberedProducer producer)
    {
        _inTransaction.Remove(producer);
        producer.TransactionFirstOffset = producer.TransactionLastOffset = RememberedProducer.NoOffset;
        _silent.Add(producer);
    }

    /// <summary>Lets go of those that are expired at <paramref name="nowMs"/>, for a partition in which nothing is appended that would.</summary>
    internal void ForgetExpired(long nowMs)
    {
        foreach (var producer in _producers.Values)
        {
            if (IsExpired(producer, nowMs)) Forget(producer);
        }
    }

    internal void Clear()
    {
        _producers.Clear();
        _silent.Clear();
        _inTransaction.Clear();
        (_producersBytes, HasTransactions) = (0, false);
        _lastAppendTimeMs = long.MinValue;
    }

    /// <summary>
    /// Writes the table in producer id order, without those expired at the last append: <c>u8 version, i64 lastAppendTime, i32 count, then per
    /// producer i64 id, i16 epoch, i64 lastAppendTime, u8 batches, then per batch i32 baseSequence, i32 lastSequence, i64 baseOffset,
    /// i64 index, i32 term, i64 logAppendTime</c>, little-endian. Version 1 ends a batch with its term. Version 3 ends a producer with
    /// its open transaction, <c>i64 firstOffset, i64 lastBatchOffset</c>, and its last marker,
    /// <c>i64 offset, i16 producerEpoch, i32 coordinatorEpoch, i64 timestamp</c>; -1 for none.
    /// </summary>
    internal void WriteTo(IBufferWriter<byte> output)
    {
        ForgetExpired(_lastAppendTimeMs);
        var span = output.GetSpan(SnapshotHeadBytes);
        span[0] = HasTransactions ? SnapshotVersionWithTransactions : SnapshotVersion;
        BinaryPrimitives.WriteInt64LittleEndian(span[1..], _lastAppendTimeMs);
        BinaryPrimitives.WriteInt32LittleEndian(span[9..], _producers.Count);
        output.Advance(SnapshotHeadBytes);
        foreach (var producer in _producers.Values.OrderBy(static p => p.Id))
        {
            producer.WriteTo(output);
            if (HasTransactions) producer.WriteTransactionTo(output);
        }
    }

    /// <summary>Reads what <see cref="WriteTo"/> wrote and returns how many bytes it took.</summary>
    /// <exception cref="InvalidDataException">The bytes are not a producer table this version can read.</exception>
    internal int ReadFrom(ReadOnlySpan<byte> input)
    {
        Clear();
        if (input.Length < SnapshotHeadBytes || input[0] is not (SnapshotVersion or SnapshotVersionWithoutTimes or SnapshotVersionWithTransactions)) throw Unreadable();
        var hasTimes = input[0] != SnapshotVersionWithoutTimes;
        HasTransactions = input[0] == SnapshotVersionWithTransactions;
        _lastAppendTimeMs = BinaryPrimitives.ReadInt64LittleEndian(input[1..]);
        var count = BinaryPrimitives.ReadInt32LittleEndian(input[9..]);
        var rest = input[SnapshotHeadBytes..];
        for (var i = 0; i < count; i++)
        {
            if (RememberedProducer.TryRead(ref rest, hasTimes, HasTransactions) is not { } producer || !_producers.TryAdd(producer.Id, producer)) throw Unreadable();
        }

        foreach (var producer in _producers.Values.OrderBy(static p => p.ChainOffset))
        {
            if (producer.IsInTransaction) _inTransaction.Add(producer);
            Attach(producer);
        }

        // Releases without a limit may have written more producers than this one keeps.
        MakeRoom();
        return input.Length - rest.Length;
    }

    internal static int LastSequence(int baseSequence, int recordSpan) =>
        (int)(((uint)baseSequence + (uint)(recordSpan - 1)) & int.MaxValue);

    internal static int NextSequence(int sequence) => sequence == int.MaxValue ? 0 : sequence + 1;

    private static InvalidDataException Unreadable() => new("The producer table of the snapshot cannot be read.");

    private bool IsExpired(RememberedProducer producer, long nowMs) => nowMs - producer.LastAppendTimeMs > limits.ExpirationMs && !producer.IsInTransaction;

    private void AdvanceTo(long appendTimeMs)
    {
        // Not the latest of all: after a clock that ran ahead was put right, everybody would be silent for too long.
        _lastAppendTimeMs = appendTimeMs;
        while (_silent.First is { } silent && IsExpired(silent, _lastAppendTimeMs)) Forget(silent);
    }

    /// <summary>The producer of the entry that was just appended, detached until <see cref="EndWrite"/>.</summary>
    private RememberedProducer BeginWrite(long producerId, short epoch, out bool isNew)
    {
        isNew = !_producers.TryGetValue(producerId, out var producer);
        if (producer is null) _producers.Add(producerId, producer = new RememberedProducer(producerId));
        else Detach(producer);
        if (producer.Epoch != epoch || IsExpired(producer, _lastAppendTimeMs)) producer.Clear();
        producer.Epoch = epoch;
        producer.LastAppendTimeMs = _lastAppendTimeMs;
        return producer;
    }

    private void EndWrite(RememberedProducer producer, bool isNew)
    {
        Attach(producer);
        if (isNew) MakeRoom(limits.IsCrowded ? Math.Min(2, _producers.Count - ProducerLimits.PartitionShare) : 0);
    }

    /// <summary>Forgets the producers that have been silent for longest: the surplus, and at least <paramref name="count"/>.</summary>
    private void MakeRoom(int count = 0)
    {
        var excess = Math.Max(_producers.Count - ProducerLimits.PartitionMax, count);
        for (; excess > 0 && _silent.First is { } silent; excess--) Forget(silent);
    }

    private void Forget(RememberedProducer producer)
    {
        Detach(producer);
        _producers.Remove(producer.Id);
    }

    /// <summary>Counts a producer that has just written. One in a transaction keeps its place in the other chain.</summary>
    private void Attach(RememberedProducer producer)
    {
        if (!producer.IsInTransaction) _silent.Add(producer);
        _producersBytes += producer.SnapshotBytes;
    }

    private void Detach(RememberedProducer producer)
    {
        if (!producer.IsInTransaction) _silent.Remove(producer);
        _producersBytes -= producer.SnapshotBytes;
    }
}
