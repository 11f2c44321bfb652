using RaftLog.Primitives;
using RaftLog.Records;

namespace RaftLog.Replication.Partitions;

/// <summary>
/// What the transactions in a log mean for its readers: how far it is stable, and what was aborted (docs/internals/offsets.md). Which are open is in the
/// <see cref="ProducerTable"/>. For the pump only.
/// </summary>
/// <remarks>Replay judges nothing: the leader did before it appended, and every marker in the log ends what its producer has open.</remarks>
internal sealed class PartitionTransactions(ProducerTable producers, int abortedMax)
{
    /// <summary>
    /// A snapshot stores the evicted part of the history as an undecided range that starts here. Release 0.1.0 can read that, and rejects read_committed
    /// fetches in the range instead of serving aborted records.
    /// </summary>
    private static readonly Offset EvictedRangeStart = new(-1);

    /// <summary>Markers that a truncation may still take back, each with how far the log is stable without it.</summary>
    private readonly Queue<(Offset Marker, Offset StableBefore)> _uncommittedEnds = new();

    /// <summary>A snapshot does not say which of its markers are committed: nothing more is stable until this, its last entry, is.</summary>
    private LogIndex _restoredIndex;

    /// <summary>As of the last <see cref="Advance"/>; never moves back.</summary>
    internal Offset LastStableOffset { get; private set; }

    /// <summary>What goes with <see cref="LastStableOffset"/>, also when a replay breaks off half way.</summary>
    internal AbortedHistory StableAborted { get; private set; } = AbortedHistory.Empty;

    /// <summary>With every marker appended so far.</summary>
    internal AbortedHistory Aborted { get; private set; } = AbortedHistory.Empty;

    /// <summary>In the order of their offsets; replaced, never changed.</summary>
    internal UndecidedRange[] Undecided { get; private set; } = [];

    /// <summary>Takes in a batch of records that belongs to a transaction.</summary>
    internal void ReplayBatch(in LogEntry entry, RecordBatchHeader header, long logAppendTimeMs)
    {
        // No leader appends a new epoch into an open transaction, so compaction has taken its marker. Records that this replica still has of it were
        // committed: aborted ones go from every copy before their marker does.
        if (producers.Find(header.ProducerId) is { IsInTransaction: true } producer && producer.Epoch != header.ProducerEpoch)
            End(producer, entry.BaseOffset - 1, isAborted: false);

        // Compaction leaves an empty batch for its sequence numbers, which may outlive its marker.
        producers.Append(entry, header.ProducerId, header.ProducerEpoch, header.BaseSequence, logAppendTimeMs, isInTransaction: header.RecordsCount > 0);
    }

    /// <summary>Takes in a control batch; one that compaction has emptied says nothing.</summary>
    internal void ReplayMarker(in LogEntry entry, ReadOnlySpan<byte> batch)
    {
        if (!ControlBatch.TryRead(batch, out var marker)) return;
        producers.AppendMarker(entry, marker);
        if (producers.Find(marker.ProducerId) is { IsInTransaction: true } producer) End(producer, entry.BaseOffset, marker.Type == ControlRecordType.Abort);
    }

    /// <summary>
    /// Entries from <paramref name="offset"/> on are left out. What is open ends here, undecided: otherwise it might stay open for ever, or share the fate of
    /// its producer's next transaction.
    /// </summary>
    internal void PassOver(Offset offset)
    {
        if (producers.FirstOpenOffset is { } first) AddUndecided(new UndecidedRange(first, offset));
        while (producers.FirstInTransaction is { } producer) End(producer, offset, isAborted: false);
    }

    /// <summary>The ranges that a snapshot stores. One of them may stand for the evicted part of <see cref="Aborted"/>.</summary>
    internal UndecidedRange[] StoredRanges() => Aborted.CompleteFrom == Offset.Zero ? Undecided : [new(EvictedRangeStart, Aborted.CompleteFrom), .. Undecided];

    /// <summary>Takes in an undecided range, or one of <see cref="StoredRanges"/>.</summary>
    internal void AddUndecided(UndecidedRange range)
    {
        if (range.FirstOffset == EvictedRangeStart) Aborted = Aborted.EvictBefore(range.EndOffset);
        else Undecided = [.. Undecided, range];
    }

    /// <summary>
    /// Takes a leader's word that the log is stable below <paramref name="end"/>. A replica that began from a snapshot may know of a transaction there
    /// whose records and marker compaction has removed since, and may have taken its producer's next one for more of it.
    /// </summary>
    internal void SettleBefore(Offset end)
    {
        var next = producers.FirstInTransaction;
        while (next is { } producer && producer.TransactionFirstOffset < end)
        {
            next = producer.After;
            if (producer.TransactionLastOffset < end) producers.EndTransaction(producer);
            else producer.TransactionFirstOffset = end;
        }
    }

    /// <summary>Follows the commit and the log's start. A transaction whose first records were trimmed holds readers at the start.</summary>
    internal void Advance(LogIndex commitIndex, Offset highWatermark, Offset logStartOffset)
    {
        while (_uncommittedEnds.TryPeek(out var end) && end.Marker < highWatermark) _uncommittedEnds.Dequeue();
        var stable = _uncommittedEnds.TryPeek(out var next) ? next.StableBefore : producers.FirstOpenOffset ?? highWatermark;
        if (commitIndex < _restoredIndex) stable = LastStableOffset;
        LastStableOffset = Offset.Max(LastStableOffset, Offset.Min(Offset.Max(stable, logStartOffset), highWatermark));
        StableAborted = Aborted = Aborted.From(logStartOffset);
        while (Undecided is [var oldest, ..] && oldest.EndOffset <= logStartOffset) Undecided = Undecided[1..];
    }

    /// <summary>No aborted record can be read below <paramref name="before"/> any more.</summary>
    internal void ForgetAborted(Offset before) => Aborted = Aborted.From(before);

    /// <summary>Forgets what was replayed. What was stable is committed, and stays so.</summary>
    internal void Clear()
    {
        _uncommittedEnds.Clear();
        (_restoredIndex, Aborted, Undecided) = (LogIndex.Zero, AbortedHistory.Empty, []);
    }

    /// <summary>After <see cref="Clear"/>, for a snapshot of a log that has had transactions.</summary>
    internal void Restore(LogIndex lastIndex, ReadOnlySpan<byte> aborted) => (_restoredIndex, Aborted) = (lastIndex, AbortedHistory.Read(aborted).KeepNewest(abortedMax));

    private void End(RememberedProducer producer, Offset lastOffset, bool isAborted)
    {
        var firstOffset = producer.TransactionFirstOffset;
        _uncommittedEnds.Enqueue((lastOffset, producers.FirstOpenOffset ?? firstOffset));
        producers.EndTransaction(producer);
        if (!isAborted) return;
        Aborted = Aborted.Add(new AbortedTransaction(producer.Id, firstOffset, lastOffset), producers.FirstOpenOffset ?? lastOffset + 1).KeepNewest(abortedMax);
    }
}
