using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Replicas;
using RaftLog.Storage.Log;
using RaftLog.Storage.Log.Caching;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Hosting;

/// <summary>
/// A state machine's replica in the data directory of a stopped broker, opened without Raft (ADR 0030). Members block;
/// not thread-safe.
/// </summary>
public sealed class OfflineReplica : IDisposable
{
    private readonly DataDirectory _directory;
    private readonly RaftGroupId _id;
    private readonly PayloadPool _payloads = new();
    private readonly StateJournal _journal;
    private readonly RecoveredLog _recovered;

    /// <summary>Opens the state journal and the log.</summary>
    /// <exception cref="StateJournalCorruptException">The state journal is corrupt.</exception>
    /// <exception cref="StorageFailedException">The log cannot be read.</exception>
    public OfflineReplica(DataDirectory directory, RaftGroupId id, string folder)
    {
        ArgumentNullException.ThrowIfNull(directory);
        (_directory, _id) = (directory, id);
        var flusher = new NoBackgroundFlushes();
        _journal = StateJournal.Open(directory, flusher);
        try
        {
            var checkpoint = RecoveryCheckpoint.Load(directory.Disk);
            var services = new LogServices(
                flusher,
                _payloads,
                new TailCacheBudget(1 << 20),
                checkpoint,
                directory.Folders
            );
            LogCheckpoint? synced =
                (Journaled.Flags & ReplicaFlags.Refilling) == 0 && checkpoint.TryGet(id, out var known) ? known : null;
            _recovered = PartitionLog.Open(directory.Disk, folder, id, new LogOptions(), synced, services);
        }
        catch
        {
            _journal.Dispose();
            throw;
        }
    }

    /// <summary>The replica's term and flags in the state journal; the default value when it has no record.</summary>
    public JournaledReplica Journaled => _journal.TryGet(_id, out var replica) ? replica : default;

    /// <summary>The term of the log's last entry.</summary>
    public Term LastTerm => _recovered.Log.LastTerm;

    /// <summary>The index of the log's last entry.</summary>
    public LogIndex LastIndex => _recovered.Log.LastIndex;

    /// <summary>The latest configuration in the log; null while the group has its first configuration.</summary>
    public RaftConfiguration? Configuration =>
        _recovered.Configurations is [.., var last] && RaftConfiguration.TryRead(last.Bytes.Span, out var configuration)
            ? configuration
            : null;

    /// <summary>Replays the whole log, committed or not, into <paramref name="state"/>.</summary>
    /// <returns>The append time of the last entry; null if the log is empty or holds only a snapshot.</returns>
    /// <exception cref="LogCorruptException">The log is corrupt.</exception>
    public DateTimeOffset? Replay(IReplicatedState state)
    {
        ArgumentNullException.ThrowIfNull(state);
        var log = _recovered.Log;
        if (log.Corruption is { } corruption)
            throw new LogCorruptException(corruption);
        new StateReplay(log, state).RestoreAtOpen(_recovered.LatestSnapshot, corrupt: []);
        var appendedMs = 0L;
        if (log.LastIndex >= log.FirstIndex)
            log.Replay(log.LastIndex, (in entry, _) => appendedMs = entry.AppendTimeMs);
        return appendedMs > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(appendedMs) : null;
    }

    /// <summary>
    /// Makes this replica the only voter in <paramref name="term"/>, appends <paramref name="command"/> and closes the
    /// log. The term is written to the state journal last. If the process crashes before that write, repeat the call
    /// with the same term.
    /// </summary>
    /// <exception cref="StorageFailedException">The log cannot be written.</exception>
    /// <exception cref="StateJournalFailedException">The state journal cannot be written.</exception>
    public void ContinueAlone(Term term, ReadOnlySpan<byte> command, DateTimeOffset now)
    {
        var alone = new SoleVoter(_directory.NodeId, Journaled, term);
        alone.WriteLog(_recovered.Log, _payloads, now, command);
        _journal.Save(_id, alone.Journaled);
        _journal.MakeDurable();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _recovered.Log.Discard();
        _journal.Dispose();
    }

    /// <summary>Closing the log and <see cref="StateJournal.MakeDurable"/> flush on the caller's thread.</summary>
    private sealed class NoBackgroundFlushes : IFlushScheduler
    {
        public long FlushBytesMax => IFlushScheduler.FlushBytesLimit;

        public void Schedule(IFlushable flushable)
        {
            // Nothing is scheduled, because the caller flushes on its own thread.
        }
    }
}
