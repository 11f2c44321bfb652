using RaftLog.Raft;

namespace RaftLog.Simulator.Scope;

/// <summary>
/// An in-memory log with one entry per index, which tracks the last and the durable index separately.
/// </summary>
internal sealed class ScopeLog : ILogView
{
    private readonly List<LogEntry> _entries = [];

    public LogIndex FirstIndex => new(1);

    public LogIndex LastIndex => new(_entries.Count);

    /// <summary>An append to this log counts as written at once.</summary>
    public long PendingBytes => 0;

    public Offset EndOffset => _entries.Count == 0 ? Offset.Zero : _entries[^1].EndOffset;

    internal LogIndex Durable { get; private set; }

    internal List<LogEntry> Entries => _entries;

    public Term TermAt(LogIndex index) => index == LogIndex.Zero ? Term.Zero : _entries[(int)index.Value - 1].Term;

    public LogIndex LastIndexWithTermAtMost(Term term, LogIndex notAfter)
    {
        var index = LogIndex.Min(notAfter, LastIndex);
        while (index > LogIndex.Zero && TermAt(index) > term)
            index -= 1;
        return index;
    }

    public LogIndex LimitBytes(LogIndex from, LogIndex last, long bytesMax) => last;

    internal void Append(in LogEntry entry)
    {
        Invariant.Check(entry.Index == LastIndex + 1 && entry.BaseOffset == EndOffset && entry.IndexSpan == 1);
        _entries.Add(entry);
    }

    internal void TruncateFrom(LogIndex from)
    {
        _entries.RemoveRange((int)from.Value - 1, (int)(LastIndex - from) + 1);
        Durable = LogIndex.Min(Durable, LastIndex);
    }

    internal void Flush() => Durable = LastIndex;

    internal void LoseUnflushed() => _entries.RemoveRange((int)Durable.Value, (int)(LastIndex - Durable));

    internal LogEntry[] Read(LogIndex after, LogIndex last)
    {
        last = LogIndex.Min(last, LastIndex);
        return after >= last ? [] : [.. _entries.GetRange((int)after.Value, (int)(last - after))];
    }
}
