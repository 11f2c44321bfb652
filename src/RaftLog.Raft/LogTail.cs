using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>
/// The core's view of the log: the entries that the driver has stored, plus pending entries and any pending truncation.
/// The log end is tracked here because <c>ILogView</c> catches up only when a <see cref="Ready"/> has been advanced.
/// </summary>
internal sealed class LogTail
{
    /// <summary>The approximate per-entry overhead on disk and on the wire, used for size limits.</summary>
    private const int EntryOverheadBytes = 64;

    private readonly ILogView _view;
    private readonly EffectBuffer<LogEntry> _pending = new();
    private LogIndex _storedLast;
    private bool _endOffsetKnown = true;
    private Offset _endOffset;
    private LogIndex? _truncateFrom;
    private bool _truncationHandedOut;

    public LogTail(ILogView view, LogIndex ackable)
    {
        _view = view;
        LastIndex = view.LastIndex;
        LastTerm = view.TermAt(view.LastIndex);
        _endOffset = view.EndOffset;
        _storedLast = view.LastIndex;
        AckableIndex = ackable;
    }

    /// <summary>The last index, including pending entries.</summary>
    public LogIndex LastIndex { get; private set; }

    /// <summary>The term of the entry at <see cref="LastIndex"/>.</summary>
    public Term LastTerm { get; private set; }

    /// <summary>The highest index that this replica may acknowledge.</summary>
    public LogIndex AckableIndex { get; private set; }

    /// <summary>
    /// The number of truncations and resets. Used to ignore flush completions for entries that have since been
    /// overwritten.
    /// </summary>
    public long Generation { get; private set; }

    /// <summary>The first index kept in the log.</summary>
    public LogIndex FirstIndex => _view.FirstIndex;

    /// <summary>The index before <c>FirstIndex</c>. Its term is still known.</summary>
    public LogIndex Boundary => _view.FirstIndex - 1;

    /// <summary>
    /// True if the log end offset is known. After stored entries are truncated, the offset is unknown until the driver
    /// executes the truncation or a new entry is appended.
    /// </summary>
    public bool IsEndOffsetKnown => _endOffsetKnown;

    public Offset EndOffset
    {
        get
        {
            Invariant.Check(_endOffsetKnown);
            return _endOffset;
        }
    }

    /// <summary>The size in bytes of the entries that are waiting to be written to disk.</summary>
    public long PendingBytes => _view.PendingBytes;

    /// <summary>True if entries or a truncation have yet to be handed to the driver.</summary>
    public bool HasEffects => _pending.HasNew || (_truncateFrom is not null && !_truncationHandedOut);

    /// <summary>The latest append timestamp seen. Used to stamp the entries that the core creates.</summary>
    public long LastAppendTimeMs { get; private set; }

    /// <summary>The term at an index from the boundary to the last (both inclusive).</summary>
    public Term TermAt(LogIndex index)
    {
        if (index == LastIndex)
            return LastTerm;
        Invariant.Check(index < LastIndex);
        return index <= _storedLast ? _view.TermAt(index) : _pending[PendingSlot(index)].Term;
    }

    /// <summary>True when the entry at <paramref name="index"/> is known to have <paramref name="term"/>.</summary>
    public bool Matches(LogIndex index, Term term) => index <= LastIndex && index >= Boundary && TermAt(index) == term;

    /// <summary>
    /// The last index up to <paramref name="notAfter"/> whose term is at most <paramref name="term"/>; the boundary if
    /// none.
    /// </summary>
    public LogIndex LastIndexWithTermAtMost(Term term, LogIndex notAfter)
    {
        var from = LogIndex.Min(notAfter, LastIndex);
        if (from > _storedLast)
        {
            for (var slot = PendingSlot(from); slot >= 0; slot--)
            {
                if (_pending[slot].Term <= term)
                    return LogIndex.Min(from, _pending[slot].LastIndex);
            }

            from = _storedLast;
        }

        return from < Boundary ? from : _view.LastIndexWithTermAtMost(term, from);
    }

    /// <summary>
    /// Returns the last index of a message that starts at <paramref name="from"/> and holds about
    /// <paramref name="bytesMax"/> bytes, but at least one entry.
    /// </summary>
    public LogIndex LimitBytes(LogIndex from, long bytesMax)
    {
        Invariant.Check(from <= LastIndex);
        if (from <= _storedLast)
            return _view.LimitBytes(from, _storedLast, bytesMax);
        var slot = PendingSlot(from);
        var bytes = 0L;
        for (var next = slot; next < _pending.Count; next++)
        {
            bytes += _pending[next].PayloadLength + EntryOverheadBytes;
            if (next > slot && bytes > bytesMax)
                return _pending[next].Index - 1;
        }

        return LastIndex;
    }

    public void Append(in LogEntry entry)
    {
        Invariant.Check(entry.Index == LastIndex + 1);
        Invariant.Check(entry.Term >= LastTerm);
        Invariant.Check(!_endOffsetKnown || entry.BaseOffset == _endOffset);
        Invariant.Check(entry.IndexSpan >= 1 && entry.RecordSpan >= 0);
        _pending.Add(entry);
        LastIndex = entry.LastIndex;
        LastTerm = entry.Term;
        _endOffset = entry.EndOffset;
        _endOffsetKnown = true;
        if (entry.AppendTimeMs > LastAppendTimeMs)
            LastAppendTimeMs = entry.AppendTimeMs;
    }

    /// <summary>Drops everything from <paramref name="from"/> (inclusive).</summary>
    public void TruncateFrom(LogIndex from)
    {
        Invariant.Check(from > Boundary && from <= LastIndex);
        Generation++;
        if (from > _storedLast)
        {
            var slot = PendingSlot(from);
            Invariant.Check(_pending[slot].Index == from);
            _endOffset = _pending[slot].BaseOffset;
            _pending.RemoveFrom(slot);
        }
        else
        {
            _pending.RemoveFrom(0);
            _truncateFrom = _truncateFrom is { } earlier ? LogIndex.Min(earlier, from) : from;
            _storedLast = from - 1;
            _endOffsetKnown = false;
        }

        LastTerm = from - 1 > _storedLast ? _pending[_pending.Count - 1].Term : _view.TermAt(from - 1);
        LastIndex = from - 1;
        AckableIndex = LogIndex.Min(AckableIndex, LastIndex);
    }

    /// <summary>
    /// Advances <c>AckableIndex</c> to <paramref name="index"/>. Does nothing unless the generation and the entry's
    /// term still match (trap 31).
    /// </summary>
    public bool Ackable(LogIndex index, Term term, long generation)
    {
        if (generation != Generation || index <= AckableIndex || index > LastIndex)
            return false;
        if (index < Boundary || TermAt(index) != term)
            return false;
        AckableIndex = index;
        return true;
    }

    /// <summary>Resets the log after a durable snapshot has replaced it.</summary>
    public void Reset(SnapshotDescriptor snapshot)
    {
        Invariant.Check(!HasEffects);
        Generation++;
        _pending.RemoveFrom(0);
        LastIndex = snapshot.LastIndex;
        LastTerm = snapshot.LastTerm;
        _endOffset = snapshot.EndOffset;
        _endOffsetKnown = true;
        _storedLast = snapshot.LastIndex;
        AckableIndex = snapshot.LastIndex;
    }

    public ReadOnlySpan<LogEntry> HandOut(out LogIndex? truncateFrom)
    {
        truncateFrom = _truncationHandedOut ? null : _truncateFrom;
        _truncationHandedOut = _truncateFrom is not null;
        return _pending.HandOut();
    }

    /// <summary>Records that the driver has applied the entries and truncation that were handed out.</summary>
    public void Advance()
    {
        if (_truncationHandedOut)
            _truncateFrom = null;
        _truncationHandedOut = false;
        _pending.Advance();
        _storedLast = _pending.Count > 0 ? _pending[0].Index - 1 : LastIndex;
        if (!_endOffsetKnown && _pending.Count == 0)
        {
            _endOffset = _view.EndOffset;
            _endOffsetKnown = true;
        }
    }

    /// <summary>Checks the invariants that hold between calls.</summary>
    public void Validate()
    {
        Invariant.Check(AckableIndex <= LastIndex);
        Invariant.Check(_storedLast <= LastIndex);
        Invariant.Check(_storedLast >= Boundary);
        var index = _storedLast;
        var term = _view.TermAt(_storedLast);
        foreach (ref readonly var entry in _pending.Items)
        {
            Invariant.Check(entry.Index == index + 1);
            Invariant.Check(entry.Term >= term);
            (index, term) = (entry.LastIndex, entry.Term);
        }

        Invariant.Check(index == LastIndex && term == LastTerm);
    }

    /// <summary>
    /// Finds the pending entry that covers <paramref name="index"/>. Falls back to binary search if there are gap
    /// entries.
    /// </summary>
    private int PendingSlot(LogIndex index)
    {
        var guess = index - _pending[0].Index;
        if (guess < _pending.Count && _pending[(int)guess].Index == index)
            return (int)guess;
        var (low, high) = (0, _pending.Count - 1);
        while (low < high)
        {
            var middle = (low + high + 1) / 2;
            if (_pending[middle].Index <= index)
                low = middle;
            else
                high = middle - 1;
        }

        Invariant.Check(_pending[low].Index <= index && _pending[low].LastIndex >= index);
        return low;
    }
}
