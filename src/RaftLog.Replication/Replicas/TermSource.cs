using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Provides the entries that a leader sends to a witness: one gap entry per run of equal terms (ADR 0012). Never reads
/// from disk.
/// </summary>
/// <param name="records">Provides the term in which this replica leads.</param>
internal sealed class TermSource(PartitionLog log, LogEntrySource records) : IEntrySource
{
    public int LargestEntryBytes => 0;

    public bool TryReadFromMemory(LogIndex from, LogIndex last, long bytesMax, ICollection<LogEntry> entries)
    {
        AddGaps(log.Epochs, from, last, entries);
        return true;
    }

    public bool TryRead(Term term, LogIndex from, LogIndex last, long bytesMax, ICollection<LogEntry> entries)
    {
        // Read the epochs before checking the term: a leader only appends, so epochs read during its term are valid.
        var epochs = log.Epochs;
        if (records.LeaderTerm != term)
            return false;
        AddGaps(epochs, from, last, entries);
        return true;
    }

    private static void AddGaps(EpochTable epochs, LogIndex from, LogIndex last, ICollection<LogEntry> entries)
    {
        var rows = epochs.Rows;
        for (var i = 0; i < rows.Length && rows[i].StartIndex <= last; i++)
        {
            var end = i + 1 < rows.Length ? LogIndex.Min(rows[i + 1].StartIndex - 1, last) : last;
            if (end < from)
                continue;
            var start = LogIndex.Max(rows[i].StartIndex, from);
            entries.Add(
                new LogEntry
                {
                    Kind = EntryKind.Gap,
                    Index = start,
                    IndexSpan = checked((int)(end - start + 1)),
                    Term = rows[i].Term,
                    BaseOffset = Offset.Zero,
                }
            );
        }
    }
}
