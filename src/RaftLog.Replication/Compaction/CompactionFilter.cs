using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Replication.State;
using RaftLog.Replication.Transactions;
using RaftLog.Storage.Log;
using RaftLog.Storage.Log.Maintenance;

namespace RaftLog.Replication.Compaction;

/// <summary>
/// Decides which records one compaction pass keeps. It first adds the keys of uncompacted entries to the key map until
/// the map is full, then filters all entries from the log start to that point, in order. Performs no I/O.
/// </summary>
internal sealed class CompactionFilter : IRecordSelector
{
    private readonly CompactionOrder _order;
    private readonly AbortedTransactions _aborted;
    private readonly KeyMap _keys;
    private readonly BatchFilter _filter = new(RecordBatch.DecompressedBytesMax);

    // The producers for which compaction has kept a record since their last transaction marker.
    private readonly HashSet<long> _awaitingMarker = [];
    private readonly CompactionProgress _before;
    private readonly Offset _horizon;
    private bool _hasSkipped;
    private Offset _end;
    private LogIndex _nextIndex;
    private (Offset First, Offset Last)? _expiring;

    /// <param name="order">The compaction order to execute.</param>
    /// <param name="before">The progress of earlier passes.</param>
    /// <param name="aborted">
    /// The aborted transactions with records between <c>before.End</c> and <c>order.End</c>.
    /// </param>
    /// <param name="keys">An empty map for that range.</param>
    internal CompactionFilter(
        CompactionOrder order,
        CompactionProgress before,
        AbortedTransactions aborted,
        KeyMap keys
    )
    {
        (_order, _aborted, _keys) = (order, aborted, keys);
        (_before, _end, _nextIndex, EndIndex) = (before, order.End, before.NextIndex, before.NextIndex);

        // A tombstone or abort marker is never removed in the same pass as the records it cancels, so neither a crash
        // nor a concurrent read can expose those records. An expired commit marker is removed with the last record of
        // its transaction, which is superseded by then (ADR 0022).
        _horizon = Offset.Min(order.Horizon, before.End);
    }

    /// <summary>
    /// Transactional records in these ranges may have been aborted, so they never cause an earlier record with the same
    /// key to be removed.
    /// </summary>
    internal UndecidedRange[] Undecided { get; init; } = [];

    /// <summary>True for a command that a later command supersedes.</summary>
    internal required Func<ReadOnlySpan<byte>, bool> RemovesCommand { get; init; }

    /// <summary>False once <see cref="IndexEntry"/> has declined an entry.</summary>
    internal bool WantsMore { get; private set; } = true;

    /// <summary>The exclusive end of the entries to filter.</summary>
    internal LogIndex EndIndex { get; private set; }

    internal long RecordsRemoved { get; private set; }

    internal long BytesRemoved { get; private set; }

    /// <summary>The replica's progress once the rewritten segments are durable.</summary>
    internal CompactionProgress Outcome =>
        new(_end, _horizon)
        {
            NextIndex = _nextIndex,
            Expiring = _expiring,
            BeforeCorruption = HasUnknownRecords ? _before.Complete : _before.BeforeCorruption,
        };

    /// <summary>
    /// True if some records could not be evaluated. Markers are then kept, because those records may belong to their
    /// transactions.
    /// </summary>
    private bool HasUnknownRecords => _hasSkipped || Undecided.Length > 0;

    /// <summary>
    /// Adds the keys of the next entry to the map. Returns false at the end of the order's range, or if the map is
    /// full.
    /// </summary>
    internal bool IndexEntry(in LogEntry entry, ReadOnlySpan<byte> payload)
    {
        if (entry.BaseOffset >= _end)
            return WantsMore = false;
        EndIndex = entry.LastIndex + 1;
        if (entry.Kind == EntryKind.Data && !TryIndexKeys(payload))
            return WantsMore = false;
        _nextIndex = EndIndex;
        return true;
    }

    /// <summary>
    /// Called instead of <see cref="IndexEntry"/> for a corrupt range. The range's keys are unknown, so it causes no
    /// earlier record to be removed.
    /// </summary>
    internal bool IndexCorruptRange(LogCorruption range)
    {
        if (range.Offset >= _end)
            return WantsMore = false;
        (_hasSkipped, EndIndex, _nextIndex) = (true, range.NextIndex, range.NextIndex);
        return true;
    }

    /// <summary>Records that a segment is left unfiltered, because it is corrupt or too large for the disk.</summary>
    internal void SkipSegment() => _hasSkipped = true;

    /// <summary>
    /// Must be called between the last <see cref="IndexEntry"/> and the first <see cref="FilterEntry"/>.
    /// </summary>
    internal void EndIndexing() => _keys.Complete();

    /// <summary>Decides whether to keep, drop or replace the next batch or command.</summary>
    internal EntryAction FilterEntry(in LogEntry entry, ReadOnlySpan<byte> payload, out ReadOnlySpan<byte> replacement)
    {
        replacement = default;
        if (entry.BaseOffset >= _end)
            return EntryAction.Keep;

        if (entry.Kind != EntryKind.Data)
            return RemovesCommand(payload) ? EntryAction.Drop : EntryAction.Keep;

        var header = new RecordBatchHeader(payload);
        var action = header.IsControl ? FilterMarker(header) : FilterRecords(payload, out replacement);
        if (action == EntryAction.Keep)
            return action;
        var isDropped = action == EntryAction.Drop;
        RecordsRemoved += header.RecordsCount - (isDropped ? 0 : new RecordBatchHeader(replacement).RecordsCount);
        BytesRemoved += payload.Length - (isDropped ? 0 : replacement.Length);
        return action;
    }

    bool IRecordSelector.Keeps(Offset offset, scoped in RecordView record)
    {
        // Records without keys predate compaction being enabled on the topic. Nothing supersedes them.
        if (offset >= _end || !record.HasKey)
            return true;
        return !_keys.IsSuperseded(record.Key.Span, offset) && !(record.Value.IsNull && Expires(offset));
    }

    private bool TryIndexKeys(ReadOnlySpan<byte> batch)
    {
        var header = new RecordBatchHeader(batch);
        if (header.IsControl || IsAborted(header) || IsUndecided(header))
            return true;
        using var reader = new RecordBatchReader(batch, RecordBatch.DecompressedBytesMax);
        var baseOffset = header.BaseOffset;
        var records = reader.Records;
        while (records.MoveNext())
        {
            var record = records.Current;
            var offset = baseOffset + record.OffsetDelta;
            if (offset < _before.End || !record.HasKey || _keys.TryAdd(record.Key.Span, offset))
                continue;
            _end = offset;
            return false;
        }

        return true;
    }

    private EntryAction FilterMarker(RecordBatchHeader header) =>
        _awaitingMarker.Remove(header.ProducerId)
        || HasUnknownRecords
        || _order.RetainsBatch(header.BaseOffset)
        || !Expires(header.BaseOffset)
            ? EntryAction.Keep
            : EntryAction.Drop;

    private EntryAction FilterRecords(ReadOnlySpan<byte> batch, out ReadOnlySpan<byte> replacement)
    {
        replacement = default;
        var header = new RecordBatchHeader(batch);
        if (!IsAborted(header) && _keys.CountSuperseded(header.BaseOffset, header.LastOffset + 1) < header.RecordsCount)
        {
            var isChanged = _filter.TryFilter(batch, this, out replacement);
            if (!isChanged || new RecordBatchHeader(replacement).RecordsCount > 0)
            {
                if (header.IsTransactional)
                    _awaitingMarker.Add(header.ProducerId);
                return isChanged ? EntryAction.Replace : EntryAction.Keep;
            }
        }

        // A replica that is refilled from this log restores producer sequence numbers from these headers.
        if (!_order.RetainsBatch(header.BaseOffset))
            return EntryAction.Drop;
        if (header.RecordsCount == 0)
            return EntryAction.Keep;
        replacement = _filter.Empty(batch);
        return EntryAction.Replace;
    }

    private bool IsAborted(RecordBatchHeader header) =>
        header.IsTransactional && _aborted.Contains(header.ProducerId, header.BaseOffset);

    private bool IsUndecided(RecordBatchHeader header)
    {
        foreach (var range in Undecided)
        {
            if (header.IsTransactional && header.BaseOffset >= range.FirstOffset && header.BaseOffset < range.EndOffset)
                return true;
        }

        return false;
    }

    /// <summary>True if a tombstone or marker has expired. Otherwise records it as awaiting expiry.</summary>
    private bool Expires(Offset offset)
    {
        if (offset < _horizon && offset < _before.Complete.End)
            return true;
        _expiring = (_expiring?.First ?? offset, offset);
        return false;
    }
}
