using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Lets the peer transport read entries from a <see cref="PartitionLog"/> while this replica is the leader.
/// </summary>
/// <param name="onCorruption">Receives any corruption found. Called on any thread.</param>
internal sealed class LogEntrySource(PartitionLog log, Action<LogCorruption> onCorruption) : IEntrySource
{
    /// <summary>Every append to a follower reads from memory, so each thread reuses one lease.</summary>
    [ThreadStatic]
    private static EntryLease? LeaseOfThread;

    private int _leaderTerm = Term.None.Value;

    /// <summary>
    /// The term in which this replica leads, or <see cref="Term.None"/>. The pump updates it before appending another
    /// leader's entries.
    /// </summary>
    internal Term LeaderTerm
    {
        get => new(Volatile.Read(ref _leaderTerm));
        set => Volatile.Write(ref _leaderTerm, value.Value);
    }

    /// <summary>A lost update is harmless, because the next large entry repeats it.</summary>
    public int LargestEntryBytes { get; private set; }

    /// <summary>Called for each entry that is appended or read from disk, before it is sent.</summary>
    internal void NoteSize(in LogEntry entry)
    {
        if (entry.Payload?.Length > LargestEntryBytes)
            LargestEntryBytes = entry.Payload.Length;
    }

    public bool TryReadFromMemory(LogIndex from, LogIndex last, long bytesMax, ICollection<LogEntry> entries)
    {
        using var lease = LeaseOfThread ??= new EntryLease();
        if (log.TryReadTailEntries(from, last, bytesMax, lease) != LogReadStatus.Hit)
            return false;
        ShareEntries(lease, entries);
        return true;
    }

    public bool TryRead(Term term, LogIndex from, LogIndex last, long bytesMax, ICollection<LogEntry> entries)
    {
        using var lease = new EntryLease();
        try
        {
            if (log.ReadEntries(from, last, bytesMax, lease) != LogReadStatus.Hit)
                return false;
        }
        catch (LogCorruptException e)
        {
            // Report the corruption: followers would otherwise wait forever, and no other read may ever reach these
            // entries.
            onCorruption(e.Corruption);
            return false;
        }
        catch (StorageFailedException)
        {
            // The message is only delayed. The log reports a segment that cannot be opened.
            return false;
        }

        // Check the term after the read: a leader only appends, so entries read during its term are valid.
        if (LeaderTerm != term)
            return false;

        // Entries from before the replica was opened have not been noted yet.
        foreach (var entry in lease.Entries)
            NoteSize(entry);
        ShareEntries(lease, entries);
        return true;
    }

    private static void ShareEntries(EntryLease lease, ICollection<LogEntry> entries)
    {
        // Use an index, because foreach over the interface would allocate for every message.
        for (var i = 0; i < lease.Entries.Count; i++)
        {
            var entry = lease.Entries[i];
            entry.Payload?.AddReference();
            entries.Add(entry);
        }
    }
}
