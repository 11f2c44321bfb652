using System.Collections.Concurrent;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Partitions;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication;

/// <content>Reopens stopped replicas while the broker runs.</content>
/// <remarks>
/// A corrupt replica that has peers reopens with an empty log, which its leader refills. After a disk write or read failure, a replica reopens with
/// backoff and recovers as on a restart, keeping the data that can be rewritten.
/// </remarks>
public sealed partial class ReplicationHost
{
    private readonly ConcurrentDictionary<RaftReplica, PendingReopen> _owed = new();
    private readonly ReopenBackoff _pauses;
    private int _isReopening;

    /// <summary>Reopens the replicas that are due, in a separate I/O job because rewriting a segment is slow.</summary>
    internal void ReopenWhatIsDue()
    {
        if (_owed.IsEmpty || Interlocked.Exchange(ref _isReopening, 1) != 0) return;
        if (!_environment.Io.TryRun(new DelegateIoJob(ReopenOwed))) Volatile.Write(ref _isReopening, 0);
    }

    private void RefillSoon(RaftReplica replica, LogCorruption damage)
    {
        if (!_environment.Io.TryRun(new DelegateIoJob(() => Reopen(replica, damage)))) _owed[replica] = new PendingReopen(damage, 0);
    }

    private void ReopenLater(RaftReplica replica)
    {
        var pause = _pauses.Next(replica.Id);
        var dueAt = _environment.Time.GetTimestamp() + (long)(pause.TotalSeconds * _environment.Time.TimestampFrequency);
        _owed[replica] = new PendingReopen(Damage: null, dueAt);
    }

    private void ReopenOwed()
    {
        try
        {
            foreach (var (replica, owed) in _owed.OrderBy(static each => each.Key.Id.Partition))
            {
                if (owed.DueAt <= _environment.Time.GetTimestamp() && _owed.TryRemove(replica, out _)) Reopen(replica, owed.Damage);
            }
        }
        finally
        {
            Volatile.Write(ref _isReopening, 0);
        }
    }

    /// <summary>Blocks.</summary>
    private void Reopen(RaftReplica replica, LogCorruption? damage)
    {
        lock (_replaceLock)
        {
            if (_isStopped) return;
            try
            {
                if (_partitions.TryGetValue(replica.Id, out var partition) && partition.Replica == replica) Replace(partition, damage);
                else if (replica.IsWitness) _witnesses.Reopen(replica, damage);
                else if (_stateMachineReplicas.TryGetValue(replica.Id, out var state) && state.Replica == replica) Replace(state, damage);
            }
            catch (Exception e) when (e is StorageFailedException or StateJournalFailedException or DiskException or LogCorruptException)
            {
                Log.ReopenFailed(_logger, replica.Name, e);
                if (damage is null) ReopenLater(replica);
                else _owed[replica] = new PendingReopen(damage, 0);
            }
        }
    }

    private void Replace(Partition old, LogCorruption? damage)
    {
        old.Replica.Store.Close();
        var recovery = new ReplicaRecovery(_environment, _logger)
        {
            Reported = old.Replica.Corruption.KnownMembers,
            ElectionFloor = old.Replica.Node.ElectionFloor,
            Failed = damage is null ? old.Replica.Corruption.LastOpenLog : null,
        };
        var fresh = Open(recovery, old.Id, old.Name, old.InitialVoters, old.Settings, damage, out _);
        fresh.Inherit(old);
        _partitions[old.Id] = fresh;
        _byName[old.Name] = fresh;
        fresh.Replica.Start();
    }

    private void Replace(StateMachineReplica replica, LogCorruption? damage)
    {
        replica.Replica.Store.Close();
        replica.Replace(_reopenings[replica.Id](damage, damage is null ? replica.Replica.Corruption.LastOpenLog : null));
    }

    /// <param name="Damage">The corruption; null after a disk failure.</param>
    /// <param name="DueAt">A monotonic timestamp.</param>
    private readonly record struct PendingReopen(LogCorruption? Damage, long DueAt);
}
