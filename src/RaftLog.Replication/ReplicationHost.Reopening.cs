using System.Collections.Concurrent;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Partitions;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication;

/// <content>Replicas that have stopped, and are opened anew while the broker runs.</content>
/// <remarks>
/// One that is damaged and has others starts with an empty log, which its leader fills. One whose log the disk has failed, or did not give back, comes back as
/// by a restart, from what can be written once more, after a pause.
/// </remarks>
public sealed partial class ReplicationHost
{
    private readonly ConcurrentDictionary<RaftReplica, OwedReopening> _owed = new();
    private readonly ReopeningPauses _pauses;
    private int _isReopening;

    /// <summary>Opens what is due, on an I/O thread of its own: writing a segment again takes a while.</summary>
    internal void ReopenWhatIsDue()
    {
        if (_owed.IsEmpty || Interlocked.Exchange(ref _isReopening, 1) != 0) return;
        if (!_environment.Io.TryRun(new DelegateIoJob(ReopenOwed))) Volatile.Write(ref _isReopening, 0);
    }

    private void RefillSoon(RaftReplica replica, LogDamage damage)
    {
        if (!_environment.Io.TryRun(new DelegateIoJob(() => Reopen(replica, damage)))) _owed[replica] = new OwedReopening(damage, 0);
    }

    private void ReopenLater(RaftReplica replica)
    {
        var pause = _pauses.Next(replica.Id);
        var dueAt = _environment.Time.GetTimestamp() + (long)(pause.TotalSeconds * _environment.Time.TimestampFrequency);
        _owed[replica] = new OwedReopening(Damage: null, dueAt);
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
    private void Reopen(RaftReplica replica, LogDamage? damage)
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
                else _owed[replica] = new OwedReopening(damage, 0);
            }
        }
    }

    private void Replace(Partition old, LogDamage? damage)
    {
        old.Replica.Store.Close();
        var recovery = new ReplicaRecovery(_environment, _logger)
        {
            Reported = old.Replica.Care.KnownMembers,
            ElectionFloor = old.Replica.Node.ElectionFloor,
            Failed = damage is null ? old.Replica.Care.LastOpenLog : null,
        };
        var fresh = Open(recovery, old.Id, old.Name, old.InitialVoters, old.Settings, damage, out _);
        fresh.Inherit(old);
        _partitions[old.Id] = fresh;
        _byName[old.Name] = fresh;
        fresh.Replica.Start();
    }

    private void Replace(StateMachineReplica replica, LogDamage? damage)
    {
        replica.Replica.Store.Close();
        replica.Replace(_reopenings[replica.Id](damage, damage is null ? replica.Replica.Care.LastOpenLog : null));
    }

    /// <param name="Damage">Null when the disk has failed the log.</param>
    /// <param name="DueAt">By the monotonic clock.</param>
    private readonly record struct OwedReopening(LogDamage? Damage, long DueAt);
}
