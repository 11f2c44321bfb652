using System.Collections.Concurrent;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Replicas;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication;

/// <content>Reopens stopped replicas while the broker runs.</content>
/// <remarks>
/// A corrupt replica that has peers reopens with an empty log, which its leader refills. After a disk write or read
/// failure, a replica reopens with backoff and recovers as on a restart, keeping the data that can be rewritten.
/// </remarks>
public sealed partial class ReplicationHost
{
    private readonly ConcurrentDictionary<RaftReplica, PendingReopen> _pendingReopens = new();
    private readonly ReopenBackoff _reopenBackoff;
    private int _isReopening;

    /// <summary>Reopens the replicas that are due, in a separate I/O job because rewriting a segment is slow.</summary>
    internal void ScheduleDueReopens()
    {
        if (_pendingReopens.IsEmpty || Interlocked.Exchange(ref _isReopening, 1) != 0)
            return;
        if (!_environment.Io.TryRun(new DelegateIoJob(ReopenDue)))
            Volatile.Write(ref _isReopening, 0);
    }

    private void ScheduleRefill(RaftReplica replica, LogCorruption corruption)
    {
        if (!_environment.Io.TryRun(new DelegateIoJob(() => Reopen(replica, corruption))))
            _pendingReopens[replica] = new PendingReopen(corruption, 0);
    }

    private void ReopenLater(RaftReplica replica)
    {
        var backoff = _reopenBackoff.Next(replica.Id);
        var dueAt =
            _environment.Time.GetTimestamp() + (long)(backoff.TotalSeconds * _environment.Time.TimestampFrequency);
        _pendingReopens[replica] = new PendingReopen(Corruption: null, dueAt);
    }

    private void ReopenDue()
    {
        try
        {
            var ordered = _pendingReopens.OrderBy(static each => (each.Key.Id.Partition, each.Key.Id.TopicId));
            foreach (var (replica, pending) in ordered)
            {
                if (pending.DueAt <= _environment.Time.GetTimestamp() && _pendingReopens.TryRemove(replica, out _))
                    Reopen(replica, pending.Corruption);
            }
        }
        finally
        {
            Volatile.Write(ref _isReopening, 0);
        }
    }

    /// <summary>Reopens a stopped replica. Blocks.</summary>
    private void Reopen(RaftReplica replica, LogCorruption? corruption)
    {
        using (_replaceLock.EnterScope())
        {
            if (_isStopped)
                return;
            try
            {
                if (_partitions.TryGetValue(replica.Id, out var partition) && partition.Replica == replica)
                    Replace(partition, corruption);
                else if (replica.IsWitness)
                    _witnesses.Reopen(replica, corruption);
                else if (_stateMachineReplicas.TryGetValue(replica.Id, out var state) && state.Replica == replica)
                    Replace(state, corruption);
            }
            catch (Exception e)
                when (e is StorageFailedException or StateJournalFailedException or DiskException or LogCorruptException
                )
            {
                Log.ReopenFailed(_logger, replica.Name, e);
                if (corruption is null)
                    ReopenLater(replica);
                else
                    _pendingReopens[replica] = new PendingReopen(corruption, 0);
            }
        }
    }

    private void Replace(Partition old, LogCorruption? corruption)
    {
        old.Replica.Store.Close();
        var recovery = new ReplicaRecovery(_environment, _logger)
        {
            Reported = old.Replica.Corruption.KnownMembers,
            ElectionFloor = old.Replica.Node.ElectionFloor,
            Failed = corruption is null ? old.Replica.Corruption.LastOpenLog : null,
        };
        var fresh = Open(recovery, old.Id, old.Name, old.InitialVoters, old.Settings, corruption, out _);
        fresh.Inherit(old);
        _partitions[old.Id] = fresh;
        _byName[old.Name] = fresh;
        fresh.Replica.Start();
    }

    private void Replace(StateMachineReplica replica, LogCorruption? corruption)
    {
        replica.Replica.Store.Close();
        replica.Replace(
            _reopenings[replica.Id](corruption, corruption is null ? replica.Replica.Corruption.LastOpenLog : null)
        );
    }

    /// <param name="Corruption">The corruption; null after a disk failure.</param>
    /// <param name="DueAt">A monotonic timestamp.</param>
    private readonly record struct PendingReopen(LogCorruption? Corruption, long DueAt);
}
