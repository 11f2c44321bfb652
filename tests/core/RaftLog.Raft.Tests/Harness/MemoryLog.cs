using RaftLog.Primitives;

namespace RaftLog.Raft.Tests.Harness;

/// <summary>
/// An in-memory log that tracks appended and durable entries separately, so that a crash can lose the difference.
/// Truncation is durable immediately: the storage contract requires that before replacement entries are acknowledged.
/// </summary>
internal sealed class MemoryLog : ILogView
{
    private readonly List<LogEntry> _entries = [];

    public LogIndex Boundary { get; private set; }

    public Term BoundaryTerm { get; private set; }

    public Offset BoundaryOffset { get; private set; }

    public LogIndex Durable { get; private set; }

    public LogIndex FirstIndex => Boundary + 1;

    public LogIndex LastIndex => _entries.Count == 0 ? Boundary : _entries[^1].LastIndex;

    /// <summary>An append to this log counts as written at once.</summary>
    public long PendingBytes => 0;

    public Offset EndOffset => _entries.Count == 0 ? BoundaryOffset : _entries[^1].EndOffset;

    public IReadOnlyList<LogEntry> Entries => _entries;

    public Term TermAt(LogIndex index)
    {
        if (index == Boundary)
            return BoundaryTerm;
        ArgumentOutOfRangeException.ThrowIfLessThan(index.Value, Boundary.Value);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(index.Value, LastIndex.Value);
        return Find(index).Term;
    }

    public LogIndex LastIndexWithTermAtMost(Term term, LogIndex notAfter)
    {
        var index = LogIndex.Min(notAfter, LastIndex);
        while (index > Boundary && TermAt(index) > term)
            index -= 1;
        return index;
    }

    public LogIndex LimitBytes(LogIndex from, LogIndex last, long bytesMax)
    {
        var bytes = 0L;
        for (var index = from; index <= last; index += 1)
        {
            bytes += Find(index).PayloadLength + 64;
            if (bytes > bytesMax && index > from)
                return index - 1;
        }

        return last;
    }

    public void Append(in LogEntry entry)
    {
        if (entry.Index != LastIndex + 1)
            throw new InvalidOperationException($"append {entry.Index} after {LastIndex}");
        if (entry.BaseOffset != EndOffset)
            throw new InvalidOperationException($"offset {entry.BaseOffset} after {EndOffset}");
        _entries.Add(entry);
    }

    public void TruncateFrom(LogIndex from)
    {
        _entries.RemoveAll(entry => entry.Index >= from);
        Durable = LogIndex.Min(Durable, LastIndex);
    }

    public void Flush() => Durable = LastIndex;

    public void FlushTo(LogIndex index) => Durable = LogIndex.Max(Durable, LogIndex.Min(index, LastIndex));

    /// <summary>Simulates a power cut: drops unflushed entries.</summary>
    public void LoseUnflushed() => _entries.RemoveAll(entry => entry.LastIndex > Durable);

    /// <summary>Simulates a disk that loses fsynced entries.</summary>
    public void LoseFrom(LogIndex from) => TruncateFrom(from);

    public void TrimTo(LogIndex boundary)
    {
        if (boundary <= Boundary)
            return;
        var last = Find(boundary);
        (BoundaryTerm, BoundaryOffset) = (last.Term, last.EndOffset);
        _entries.RemoveAll(entry => entry.Index <= boundary);
        Boundary = boundary;
    }

    public void ResetTo(SnapshotDescriptor snapshot)
    {
        _entries.Clear();
        (Boundary, BoundaryTerm, BoundaryOffset) = (snapshot.LastIndex, snapshot.LastTerm, snapshot.EndOffset);
        Durable = Boundary;
    }

    public LogEntry Find(LogIndex index)
    {
        foreach (var entry in _entries)
        {
            if (entry.Index <= index && entry.LastIndex >= index)
                return entry;
        }

        throw new ArgumentOutOfRangeException(nameof(index), index, $"log holds {FirstIndex}..{LastIndex}");
    }

    /// <summary>The entries sent to a witness: one gap for each run of equal terms.</summary>
    public LogEntry[] ReadTerms(LogIndex after, LogIndex last)
    {
        var gaps = new List<LogEntry>();
        for (var index = after + 1; index <= last; index += 1)
        {
            if (gaps.Count > 0 && gaps[^1].Term == TermAt(index))
                gaps[^1] = gaps[^1] with { IndexSpan = gaps[^1].IndexSpan + 1 };
            else
                gaps.Add(
                    new LogEntry
                    {
                        Kind = EntryKind.Gap,
                        Index = index,
                        Term = TermAt(index),
                        BaseOffset = Offset.Zero,
                    }
                );
        }

        return [.. gaps];
    }

    /// <summary>Reads a message's range of entries, as a transport does.</summary>
    public LogEntry[] Read(LogIndex after, LogIndex last)
    {
        var read = new List<LogEntry>();
        foreach (var entry in _entries)
        {
            if (entry.LastIndex > after && entry.Index <= last)
                read.Add(entry);
        }

        return [.. read];
    }
}
