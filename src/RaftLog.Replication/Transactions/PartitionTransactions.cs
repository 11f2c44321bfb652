using System.Buffers;
using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Replication.Producers;
using RaftLog.Replication.State;

namespace RaftLog.Replication.Transactions;

/// <summary>
/// Tracks the last stable offset and the aborted transactions (docs/internals/offsets.md). The
/// <see cref="ProducerTable"/> tracks open transactions. Used only on the pump.
/// </summary>
/// <remarks>
/// Replay does no validation, because the leader validated before appending. Every marker in the log ends its
/// producer's open transaction.
/// </remarks>
internal sealed class PartitionTransactions(ProducerTable producers, int abortedMax) : IStateSection
{
    private const byte AbortedTag = 1;

    /// <summary>Holds one <see cref="UndecidedRange"/>, and may repeat.</summary>
    private const byte UndecidedTag = 3;

    // A restore drops aborted records, and clears the transactional flag of the others.
    private static readonly SectionRules OwnRules = new()
    {
        CommandType = ClearProducersCommand.Type,
        Tags = [AbortedTag, UndecidedTag],
        CompactionRemovesCommands = false,
        IsBackedUp = false,
    };

    /// <summary>
    /// A sentinel start offset. A snapshot stores the offsets whose aborted transactions were evicted from memory as an
    /// <c>UndecidedRange</c> with this start. Release 0.1.0 can read such a range, and rejects read_committed fetches
    /// in the range instead of serving aborted records.
    /// </summary>
    private static readonly Offset EvictedRangeStart = new(-1);

    /// <summary>The uncommitted markers, each with the last stable offset that applies until it commits.</summary>
    private readonly Queue<(Offset Marker, Offset StableBefore)> _uncommittedEnds = new();

    /// <summary>
    /// The last stable offset does not advance until this index commits. It is the last index of a restored snapshot,
    /// whose markers may be uncommitted, or the index of a command that has ended transactions.
    /// </summary>
    private LogIndex _awaitedIndex;

    public SectionRules Rules => OwnRules;

    public bool IsUsed => producers.HasTransactions;

    public long SnapshotBytes => Aborted.SnapshotBytes;

    /// <summary>The last stable offset as of the last <see cref="Advance"/>; never moves back.</summary>
    internal Offset LastStableOffset { get; private set; }

    /// <summary>
    /// The aborted history that matches <see cref="LastStableOffset"/>, even if a replay fails partway.
    /// </summary>
    internal AbortedHistory StableAborted { get; private set; } = AbortedHistory.Empty;

    /// <summary>The aborted history, including uncommitted markers.</summary>
    internal AbortedHistory Aborted { get; private set; } = AbortedHistory.Empty;

    /// <summary>
    /// The ranges whose transaction outcomes are unknown because of corruption, sorted by offset. The array is
    /// copy-on-write.
    /// </summary>
    internal UndecidedRange[] Undecided { get; private set; } = [];

    public void Replay(in LogEntry entry, ReadOnlySpan<byte> payload)
    {
        if (entry.Kind == EntryKind.Command && CompactionOrder.IsCompactionOrder(payload))
            EndTransactionsBefore(CompactionOrder.Read(payload).End);
        if (entry.Kind == EntryKind.Command && ClearProducersCommand.Matches(payload))
            ClearProducers(entry);
        if (entry.Kind != EntryKind.Data)
            return;
        var header = new RecordBatchHeader(payload);
        if (header.IsControl)
            ReplayMarker(entry, payload);
        else if (header.IsTransactional)
            ReplayBatch(entry, header);
    }

    /// <summary>Does nothing: <see cref="Advance"/> also needs the high watermark.</summary>
    public void Committed(LogIndex index) { }

    public byte[]? ToCheckpoint() => null;

    public void WriteSnapshot(IBufferWriter<byte> output)
    {
        output.BeginPart(AbortedTag, Aborted.SnapshotBytes);
        Aborted.WriteTo(output);
        foreach (var range in StoredRanges())
        {
            output.BeginPart(UndecidedTag, UndecidedRange.Bytes);
            range.WriteTo(output);
        }
    }

    public void Clear()
    {
        _uncommittedEnds.Clear();
        (_awaitedIndex, Aborted, Undecided) = (LogIndex.Zero, AbortedHistory.Empty, []);
    }

    public void Restore(LogIndex lastIndex, byte tag, ReadOnlySpan<byte> part)
    {
        if (tag == AbortedTag)
            (_awaitedIndex, Aborted) = (lastIndex, AbortedHistory.Read(part).KeepNewest(abortedMax));
        else
            AddUndecided(UndecidedRange.Read(part));
    }

    private void ReplayBatch(in LogEntry entry, RecordBatchHeader header)
    {
        // A leader never appends a new epoch during an open transaction, so compaction must have removed the marker.
        // The transaction's remaining records are committed, because aborted records are removed from every replica
        // before their marker is.
        if (
            producers.Find(header.ProducerId) is { IsInTransaction: true } producer
            && producer.Epoch != header.ProducerEpoch
        )
            End(producer, entry.BaseOffset - 1, isAborted: false);

        // Compaction keeps an empty batch to preserve sequence numbers. That batch may outlive its marker, so it opens
        // no transaction.
        producers.Append(
            entry,
            header.ProducerId,
            header.ProducerEpoch,
            header.BaseSequence,
            ProducerSection.LogAppendTimeOf(header),
            isInTransaction: header.RecordsCount > 0
        );
    }

    /// <summary>Applies a control batch, unless compaction has emptied it.</summary>
    private void ReplayMarker(in LogEntry entry, ReadOnlySpan<byte> batch)
    {
        if (!ControlBatch.TryRead(batch, out var marker))
            return;
        producers.AppendMarker(entry, marker);
        if (producers.Find(marker.ProducerId) is { IsInTransaction: true } producer)
            End(producer, entry.BaseOffset, marker.Type == ControlRecordType.Abort);
    }

    /// <summary>
    /// Handles entries that replay skips, starting at <paramref name="offset"/>. Open transactions are closed at that
    /// offset with an unknown outcome. Otherwise they could stay open forever, or take the outcome of the producer's
    /// next transaction.
    /// </summary>
    internal void SkipCorruptRange(Offset offset)
    {
        if (producers.FirstOpenOffset is { } first)
            AddUndecided(new UndecidedRange(first, offset));
        EndAll(offset);
    }

    /// <summary>
    /// A transaction that is open at this command is trimmed, or committed at a mirror's source. It ends before the
    /// command, which has no offset of its own. Its records stay unstable until the command commits, because the trim
    /// that hides aborted records may be uncommitted too.
    /// </summary>
    private void ClearProducers(in LogEntry command)
    {
        if (producers.FirstInTransaction is not null)
            _awaitedIndex = command.LastIndex;
        EndAll(command.BaseOffset - 1);
        producers.RemoveAll();
    }

    private void EndAll(Offset offset)
    {
        while (producers.FirstInTransaction is { } producer)
            End(producer, offset, isAborted: false);
    }

    /// <summary>
    /// Returns the ranges to store in a snapshot. One of the ranges may represent the evicted part of
    /// <see cref="Aborted"/>.
    /// </summary>
    internal UndecidedRange[] StoredRanges() =>
        Aborted.CompleteFrom == Offset.Zero ? Undecided : [new(EvictedRangeStart, Aborted.CompleteFrom), .. Undecided];

    /// <summary>Adds an undecided range, or restores a range from <see cref="StoredRanges"/>.</summary>
    private void AddUndecided(UndecidedRange range)
    {
        if (range.FirstOffset == EvictedRangeStart)
            Aborted = Aborted.EvictBefore(range.EndOffset);
        else
            Undecided = [.. Undecided, range];
    }

    /// <summary>
    /// Applies the leader's guarantee that no transaction is open below <paramref name="end"/>. A replica restored from
    /// a snapshot may still track a transaction whose records and marker were since compacted away. The replica may
    /// also have treated the producer's next transaction as part of the old transaction.
    /// </summary>
    internal void EndTransactionsBefore(Offset end)
    {
        var next = producers.FirstInTransaction;
        while (next is { } producer && producer.TransactionFirstOffset < end)
        {
            next = producer.Next;
            if (producer.TransactionLastOffset < end)
                producers.EndTransaction(producer);
            else
                producer.TransactionFirstOffset = end;
        }
    }

    /// <summary>
    /// Updates the last stable offset. If the first records of an open transaction were trimmed, the last stable offset
    /// stays at the log start offset.
    /// </summary>
    internal void Advance(LogIndex commitIndex, Offset highWatermark, Offset logStartOffset)
    {
        while (_uncommittedEnds.TryPeek(out var end) && end.Marker < highWatermark)
            _uncommittedEnds.Dequeue();
        var stable = _uncommittedEnds.TryPeek(out var next)
            ? next.StableBefore
            : producers.FirstOpenOffset ?? highWatermark;
        if (commitIndex < _awaitedIndex)
            stable = LastStableOffset;
        LastStableOffset = Offset.Max(LastStableOffset, Offset.Min(Offset.Max(stable, logStartOffset), highWatermark));
        StableAborted = Aborted = Aborted.From(logStartOffset);
        while (Undecided is [var oldest, ..] && oldest.EndOffset <= logStartOffset)
            Undecided = Undecided[1..];
    }

    /// <summary>Drops the history below <paramref name="before"/>, where no aborted record remains.</summary>
    internal void ForgetAborted(Offset before) => Aborted = Aborted.From(before);

    private void End(ProducerStateEntry producer, Offset lastOffset, bool isAborted)
    {
        var firstOffset = producer.TransactionFirstOffset;
        _uncommittedEnds.Enqueue((lastOffset, producers.FirstOpenOffset ?? firstOffset));
        producers.EndTransaction(producer);
        if (!isAborted)
            return;
        Aborted = Aborted
            .Add(
                new AbortedTransaction(producer.Id, firstOffset, lastOffset),
                producers.FirstOpenOffset ?? lastOffset + 1
            )
            .KeepNewest(abortedMax);
    }
}
