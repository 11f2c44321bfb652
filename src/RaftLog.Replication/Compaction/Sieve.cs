using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Replication.Partitions;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Compaction;

/// <summary>
/// What stays in one pass over a log. It first learns the keys of the entries that are new, as many as the map takes, and then judges
/// all entries from the log's start up to there, in order. It knows no files.
/// </summary>
internal sealed class Sieve : IRecordSelector
{
    /// <summary>Batches were validated under a lower bound when they came in.</summary>
    private const int DecompressedBytesMax = 128 << 20;

    private readonly CompactionOrder _order;
    private readonly AbortedTransactions _aborted;
    private readonly KeyMap _keys;
    private readonly BatchFilter _filter = new(DecompressedBytesMax);

    // The producers of which a record stays since their last marker.
    private readonly HashSet<long> _awaitingMarker = [];
    private readonly CompactionProgress _before;
    private readonly Offset _horizon;
    private bool _hasSkipped;
    private Offset _end;
    private LogIndex _nextIndex;
    private (Offset First, Offset Last)? _expiring;

    /// <param name="order">What is to be done.</param>
    /// <param name="before">What earlier passes have done.</param>
    /// <param name="aborted">The aborted transactions that have records between the ends of the two.</param>
    /// <param name="keys">An empty map for that stretch.</param>
    internal Sieve(CompactionOrder order, CompactionProgress before, AbortedTransactions aborted, KeyMap keys)
    {
        (_order, _aborted, _keys) = (order, aborted, keys);
        (_before, _end, _nextIndex, EndIndex) = (before, order.End, before.NextIndex, before.NextIndex);

        // A tombstone or an abort marker never goes in the same pass as the records it ends, so no crash and no reader finds them without it.
        // An old commit marker does go with the last record of its transaction, which is superseded by then (ADR 0022).
        _horizon = Offset.Min(order.Horizon, before.End);
    }

    /// <summary>Transactional records in these ranges may have been aborted, so they supersede nothing.</summary>
    internal UndecidedRange[] Undecided { get; init; } = [];

    /// <summary>False once <see cref="Learn"/> has declined an entry.</summary>
    internal bool WantsMore { get; private set; } = true;

    /// <summary>The exclusive end of the entries to judge.</summary>
    internal LogIndex EndIndex { get; private set; }

    /// <summary>How many records were judged to go.</summary>
    internal long RecordsRemoved { get; private set; }

    /// <summary>By how many bytes the entries judged get shorter.</summary>
    internal long BytesRemoved { get; private set; }

    /// <summary>Where the replica stands once all verdicts are durable.</summary>
    internal CompactionProgress Outcome => new(_end, _horizon)
    {
        NextIndex = _nextIndex,
        Expiring = _expiring,
        BeforeCorruption = HasUnknownRecords ? _before.Complete : _before.BeforeCorruption,
    };

    /// <summary>True if some records could not be judged. Markers then stay, because those records may belong to their transactions.</summary>
    private bool HasUnknownRecords => _hasSkipped || Undecided.Length > 0;

    /// <summary>Takes in the keys of the next entry; false when the order ends before it, or the map is full.</summary>
    internal bool Learn(in LogEntry entry, ReadOnlySpan<byte> payload)
    {
        if (entry.BaseOffset >= _end) return WantsMore = false;
        EndIndex = entry.LastIndex + 1;
        if (entry.Kind == EntryKind.Data && !TryLearn(payload)) return WantsMore = false;
        _nextIndex = EndIndex;
        return true;
    }

    /// <summary>Replaces <see cref="Learn"/> for a corrupt range. Its keys are unknown, so it supersedes nothing.</summary>
    internal bool LearnCorrupt(LogDamage range)
    {
        if (range.Offset >= _end) return WantsMore = false;
        (_hasSkipped, EndIndex, _nextIndex) = (true, range.NextIndex, range.NextIndex);
        return true;
    }

    /// <summary>The entries of a corrupt segment stay without a verdict.</summary>
    internal void SkipSegment() => _hasSkipped = true;

    /// <summary>Comes between the last <see cref="Learn"/> and the first <see cref="Judge"/>.</summary>
    internal void EndLearning() => _keys.Complete();

    /// <summary>The verdict on the next batch or command.</summary>
    internal EntryVerdict Judge(in LogEntry entry, ReadOnlySpan<byte> payload, out ReadOnlySpan<byte> replacement)
    {
        replacement = default;
        if (entry.BaseOffset >= _end) return EntryVerdict.Keep;

        // An order lies behind its own end, so those met here are earlier ones.
        if (entry.Kind != EntryKind.Data) return CompactionOrder.IsOne(payload) ? EntryVerdict.Drop : EntryVerdict.Keep;

        var header = new RecordBatchHeader(payload);
        var verdict = header.IsControl ? JudgeMarker(header) : JudgeRecords(payload, out replacement);
        if (verdict == EntryVerdict.Keep) return verdict;
        var isDropped = verdict == EntryVerdict.Drop;
        RecordsRemoved += header.RecordsCount - (isDropped ? 0 : new RecordBatchHeader(replacement).RecordsCount);
        BytesRemoved += payload.Length - (isDropped ? 0 : replacement.Length);
        return verdict;
    }

    bool IRecordSelector.Keeps(Offset offset, scoped in RecordView record)
    {
        // Records without keys are from before the topic was compacted. Nothing supersedes them.
        if (offset >= _end || !record.HasKey) return true;
        return !_keys.IsSuperseded(record.Key.Span, offset) && !(record.Value.IsNull && Expires(offset));
    }

    private bool TryLearn(ReadOnlySpan<byte> batch)
    {
        var header = new RecordBatchHeader(batch);
        if (header.IsControl || IsAborted(header) || IsUndecided(header)) return true;
        using var reader = new RecordBatchReader(batch, DecompressedBytesMax);
        var baseOffset = header.BaseOffset;
        var records = reader.Records;
        while (records.MoveNext())
        {
            var record = records.Current;
            var offset = baseOffset + record.OffsetDelta;
            if (offset < _before.End || !record.HasKey || _keys.TryAdd(record.Key.Span, offset)) continue;
            _end = offset;
            return false;
        }

        return true;
    }

    private EntryVerdict JudgeMarker(RecordBatchHeader header) =>
        _awaitingMarker.Remove(header.ProducerId) || HasUnknownRecords || _order.Remembers(header.BaseOffset) || !Expires(header.BaseOffset)
            ? EntryVerdict.Keep
            : EntryVerdict.Drop;

    private EntryVerdict JudgeRecords(ReadOnlySpan<byte> batch, out ReadOnlySpan<byte> replacement)
    {
        replacement = default;
        var header = new RecordBatchHeader(batch);
        if (!IsAborted(header) && _keys.CountSuperseded(header.BaseOffset, header.LastOffset + 1) < header.RecordsCount)
        {
            var isChanged = _filter.TryFilter(batch, this, out replacement);
            if (!isChanged || new RecordBatchHeader(replacement).RecordsCount > 0)
            {
                if (header.IsTransactional) _awaitingMarker.Add(header.ProducerId);
                return isChanged ? EntryVerdict.Replace : EntryVerdict.Keep;
            }
        }

        // A replica that is filled from this log learns its producers' sequence numbers from the headers.
        if (!_order.Remembers(header.BaseOffset)) return EntryVerdict.Drop;
        if (header.RecordsCount == 0) return EntryVerdict.Keep;
        replacement = _filter.Empty(batch);
        return EntryVerdict.Replace;
    }

    private bool IsAborted(RecordBatchHeader header) => header.IsTransactional && _aborted.Contains(header.ProducerId, header.BaseOffset);

    private bool IsUndecided(RecordBatchHeader header)
    {
        foreach (var range in Undecided)
        {
            if (header.IsTransactional && header.BaseOffset >= range.FirstOffset && header.BaseOffset < range.EndOffset) return true;
        }

        return false;
    }

    /// <summary>True when the time of a tombstone or marker is over; otherwise notes that it waits.</summary>
    private bool Expires(Offset offset)
    {
        if (offset < _horizon && offset < _before.Complete.End) return true;
        _expiring = (_expiring?.First ?? offset, offset);
        return false;
    }
}
