using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using RaftLog.Replication.Replicas;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Hosting;

/// <summary>Decides when the stopped replicas of a running broker are reopened. Thread-safe.</summary>
/// <remarks>
/// A corrupt replica that has peers reopens with an empty log, which its leader refills. After a disk write or read
/// failure, a replica reopens with backoff and recovers as on a restart, keeping the data that can be rewritten.
/// </remarks>
internal sealed class ReplicaReopener(
    Action<RaftReplica, LogCorruption?> reopen,
    IIoScheduler io,
    TimeProvider time,
    ILogger logger
) : IReplicaReopener
{
    /// <summary>Each replica's corruption, which is null after a disk failure, and a monotonic timestamp.</summary>
    private readonly ConcurrentDictionary<RaftReplica, (LogCorruption? Corruption, long DueAt)> _pending = new();
    private readonly ReopenBackoff _backoff = new(time);
    private int _isReopening;

    public void Refill(RaftReplica replica, LogCorruption corruption)
    {
        if (!io.TryRun(new DelegateIoJob(() => Reopen(replica, corruption))))
            _pending[replica] = (corruption, 0);
    }

    public void ReopenLater(RaftReplica replica) =>
        _pending[replica] = (
            null,
            time.GetTimestamp() + (long)(_backoff.Next(replica.Id).TotalSeconds * time.TimestampFrequency)
        );

    public void ReopenNow(RaftReplica replica) => Reopen(replica, corruption: null);

    /// <summary>Reopens the replicas that are due, in a separate I/O job because rewriting a segment is slow.</summary>
    internal void ScheduleDue()
    {
        if (_pending.IsEmpty || Interlocked.Exchange(ref _isReopening, 1) != 0)
            return;
        if (!io.TryRun(new DelegateIoJob(ReopenDue)))
            Volatile.Write(ref _isReopening, 0);
    }

    private void ReopenDue()
    {
        try
        {
            foreach (
                var (replica, pending) in _pending.OrderBy(static each => (each.Key.Id.Partition, each.Key.Id.TopicId))
            )
            {
                if (pending.DueAt <= time.GetTimestamp() && _pending.TryRemove(replica, out _))
                    Reopen(replica, pending.Corruption);
            }
        }
        finally
        {
            Volatile.Write(ref _isReopening, 0);
        }
    }

    private void Reopen(RaftReplica replica, LogCorruption? corruption)
    {
        try
        {
            reopen(replica, corruption);
        }
        catch (Exception e)
            when (e is StorageFailedException or StateJournalFailedException or DiskException or LogCorruptException)
        {
            Log.ReopenFailed(logger, replica.Log.Name, e);
            if (corruption is null)
                ReopenLater(replica);
            else
                _pending[replica] = (corruption, 0);
        }
    }
}
