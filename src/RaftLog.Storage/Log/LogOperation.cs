using RaftLog.Primitives;
using RaftLog.Storage.Log.Format;

namespace RaftLog.Storage.Log;

/// <summary>A log change that the pump has queued and that the flusher applies to disk, in order.</summary>
internal abstract class LogOperation
{
    /// <summary>The log's last index after this operation.</summary>
    public abstract LogIndex LastIndexAfter { get; }

    /// <summary>Releases the resources of an operation that will not run.</summary>
    public virtual void Discard() { }
}

/// <summary>Entries to write, with a reference to each payload.</summary>
/// <param name="capacity">The expected number of entries.</param>
internal sealed class AppendOperation(int capacity) : LogOperation
{
    private readonly List<LogEntry> _entries = new(capacity);
    private LogIndex _lastIndex;

    public int Count => _entries.Count;

    public long Bytes { get; private set; }

    public List<LogEntry> Entries => _entries;

    public override LogIndex LastIndexAfter => _lastIndex;

    public void Add(in LogEntry entry)
    {
        entry.Payload?.AddReference();
        _entries.Add(entry);
        _lastIndex = entry.LastIndex;
        Bytes += EntryHeader.Length + entry.PayloadLength;
    }

    /// <summary>Releases the first <paramref name="count"/> entries, which have been written.</summary>
    public void RemoveFirst(int count)
    {
        for (var i = 0; i < count; i++)
            Release(_entries[i]);
        _entries.RemoveRange(0, count);
    }

    /// <summary>
    /// Releases the entries at and after <paramref name="index"/>, which were truncated before being written.
    /// </summary>
    public void RemoveFrom(LogIndex index)
    {
        while (_entries.Count > 0 && _entries[^1].Index >= index)
        {
            Release(_entries[^1]);
            _entries.RemoveAt(_entries.Count - 1);
            _lastIndex = index - 1;
        }
    }

    public override void Discard() => RemoveFirst(_entries.Count);

    private void Release(in LogEntry entry)
    {
        Bytes -= EntryHeader.Length + entry.PayloadLength;
        entry.Payload?.Release();
    }
}

/// <summary>Removes the entries at and after an index.</summary>
internal sealed class TruncateOperation(LogIndex from, Offset endOffset, Segment active) : LogOperation
{
    public LogIndex From { get; } = from;

    /// <summary>The log end offset that the pump expects after the truncation. The file must agree.</summary>
    public Offset EndOffset { get; } = endOffset;

    public Segment Active { get; } = active;

    public override LogIndex LastIndexAfter => From - 1;
}

/// <summary>Seals the active segment and starts a new segment, optionally with a snapshot.</summary>
internal sealed class RollOperation(Segment next, LogSnapshot? snapshot) : LogOperation
{
    public Segment Next { get; } = next;

    public LogSnapshot? Snapshot { get; } = snapshot;

    public override LogIndex LastIndexAfter => Next.FirstIndex - 1;
}

/// <summary>Discards the whole log and restarts it after a snapshot, or empty.</summary>
internal sealed class ResetOperation(Segment next, LogSnapshot snapshot) : LogOperation
{
    public Segment Next { get; } = next;

    public LogSnapshot Snapshot { get; } = snapshot;

    public override LogIndex LastIndexAfter => Next.FirstIndex - 1;
}
