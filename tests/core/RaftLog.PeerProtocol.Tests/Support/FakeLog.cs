namespace RaftLog.PeerProtocol.Tests.Support;

/// <summary>A leader's log, starting at index 1. Entries starting at <see cref="MemoryFrom"/> are in memory.</summary>
internal sealed class FakeLog(PayloadPool pool, int entryBytes) : IEntrySource
{
    internal long MemoryFrom { get; set; } = 1;

    internal Term LedTerm { get; set; } = new(1);

    /// <summary>Called before a read from disk.</summary>
    internal Action? OnRead { get; set; }

    public int LargestEntryBytes => entryBytes;

    public bool TryReadFromMemory(LogIndex from, LogIndex last, long bytesMax, ICollection<LogEntry> entries)
    {
        if (from.Value < MemoryFrom)
            return false;
        Fill(from, last, bytesMax, entries);
        return true;
    }

    public bool TryRead(Term term, LogIndex from, LogIndex last, long bytesMax, ICollection<LogEntry> entries)
    {
        OnRead?.Invoke();
        if (term != LedTerm)
            return false;
        Fill(from, last, bytesMax, entries);
        return true;
    }

    internal static RaftMessage Append(
        TestPeer from,
        TestPeer to,
        long prev,
        long last,
        long sequence = 0,
        int term = 1
    ) =>
        new()
        {
            Kind = RaftMessageKind.AppendEntries,
            From = from.Node,
            To = to.Node,
            FromReplica = from.Options.NodeUuid,
            ToReplica = to.Options.NodeUuid,
            Term = new Term(term),
            PrevIndex = new LogIndex(prev),
            PrevTerm = new Term(term),
            LastIndex = new LogIndex(last),
            Sequence = sequence,
        };

    internal static byte ByteOf(long index) => (byte)(index * 31);

    private void Fill(LogIndex from, LogIndex last, long bytesMax, ICollection<LogEntry> entries)
    {
        var bytes = 0L;
        for (var index = from; index <= last && (bytes == 0 || bytes + entryBytes <= bytesMax); index += 1)
        {
            var payload = pool.Rent(entryBytes);
            payload.Span.Fill(ByteOf(index.Value));
            entries.Add(
                new LogEntry
                {
                    Kind = EntryKind.Data,
                    Index = index,
                    Term = LedTerm,
                    BaseOffset = new Offset(index.Value - 1),
                    RecordSpan = 1,
                    AppendTimeMs = 1_700_000_000_000 + index.Value,
                    Payload = payload,
                }
            );
            bytes += entryBytes;
        }
    }
}
