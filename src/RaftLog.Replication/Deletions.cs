using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Storage.Node;

namespace RaftLog.Replication;

/// <summary>
/// Closes and removes the files of deleted partitions on an I/O thread. A failed deletion is retried and does not block the others.
/// </summary>
/// <param name="environment">Provides the data directory and the state journal.</param>
/// <param name="logger">Logs failures.</param>
/// <param name="someAreGone">Called on an I/O thread after replicas have been removed.</param>
internal sealed class Deletions(ReplicationEnvironment environment, ILogger logger, Action someAreGone)
{
    /// <summary>The number of partition directories renamed per job. They share fsyncs, and a job occupies the disk for a few milliseconds.</summary>
    private const int DeletionsAtATime = 32;

    // A deletion job holds this lock for its whole run.
    private readonly Lock _deletingGate = new();
    private readonly Lock _leavingGate = new();
    private readonly Queue<PendingReplicaDeletion> _leaving = new();
    private readonly List<PendingReplicaDeletion> _failedToLeave = [];
    private readonly HashSet<RaftGroupId> _leavingIds = [];
    private bool _isDeleting;
    private bool _isStopped;

    /// <summary>The number of deleted replicas whose files have not been removed yet.</summary>
    internal int Count
    {
        get
        {
            lock (_leavingGate) return _leavingIds.Count;
        }
    }

    /// <summary>Stops a replica and queues its files for <see cref="GoOn"/>. Ignores a replica that is already queued.</summary>
    internal void Add(PendingReplicaDeletion replica)
    {
        lock (_leavingGate)
        {
            if (!_leavingIds.Add(replica.Id)) return;
            _leaving.Enqueue(replica);
        }

        replica.End();
    }

    /// <summary>Requeues failed deletions and resumes deleting.</summary>
    internal void Retry()
    {
        lock (_leavingGate)
        {
            foreach (var replica in _failedToLeave) _leaving.Enqueue(replica);
            _failedToLeave.Clear();
        }

        GoOn();
    }

    /// <summary>Starts a deletion job on an I/O thread, unless the queue is empty or a job is running.</summary>
    internal void GoOn()
    {
        lock (_leavingGate)
        {
            if (_isDeleting || _leaving.Count == 0) return;
            _isDeleting = true;
        }

        // If the I/O queue is full, the next maintenance round retries.
        if (environment.Io.TryRun(new DelegateIoJob(DeleteSome))) return;
        lock (_leavingGate) _isDeleting = false;
    }

    /// <summary>Waits for the running job and stops deleting. The remaining deletions resume at the next startup.</summary>
    internal void Stop()
    {
        lock (_deletingGate)
        {
            _isStopped = true;
            List<PendingReplicaDeletion> rest;
            lock (_leavingGate)
            {
                rest = [.. _leaving, .. _failedToLeave];
                _leaving.Clear();
                _failedToLeave.Clear();
            }

            foreach (var replica in rest) Succeeds(replica, [], replica.CloseFiles);
        }
    }

    private void DeleteSome()
    {
        List<PendingReplicaDeletion> gone;
        lock (_deletingGate)
        {
            if (_isStopped) return;
            var some = new List<PendingReplicaDeletion>(DeletionsAtATime);
            lock (_leavingGate)
            {
                while (some.Count < DeletionsAtATime && _leaving.TryDequeue(out var next)) some.Add(next);
            }

            gone = ThrowAway(some);
            lock (_leavingGate)
            {
                foreach (var replica in gone) _leavingIds.Remove(replica.Id);
                _failedToLeave.AddRange(some.Except(gone));
                _isDeleting = false;
            }
        }

        if (gone.Count > 0) someAreGone();
        GoOn();
    }

    /// <summary>Removes as many replicas as possible and returns them. One failure does not block the others.</summary>
    private List<PendingReplicaDeletion> ThrowAway(List<PendingReplicaDeletion> replicas)
    {
        var failures = new List<(PendingReplicaDeletion Replica, Exception Exception)>();
        var closed = replicas.FindAll(replica => Succeeds(replica, failures, () =>
        {
            replica.CloseFiles();
            environment.Checkpoint?.Forget(replica.Id, LogIndex.Zero);
        }));

        // Move the directories together to share fsyncs. If that fails, move them one by one to isolate the failure.
        var moved = closed;
        if (closed.Count > 0 && !Succeeds(closed[0], [], () => environment.Directory.MoveToTrash([.. closed.Select(static replica => replica.Directory)])))
            moved = closed.FindAll(replica => Succeeds(replica, failures, () => environment.Directory.MoveToTrash(replica.Directory)));
        var gone = moved.FindAll(replica => Succeeds(replica, failures, () => environment.Journal.Delete(replica.Id)));
        ReportNew(failures);
        return gone;
    }

    /// <summary>Logs each replica's failure only once, although it is retried every second.</summary>
    private void ReportNew(List<(PendingReplicaDeletion Replica, Exception Exception)> failures)
    {
        var unreported = failures.FindAll(static failure => !failure.Replica.IsReported);
        if (unreported.Count == 0) return;
        foreach (var (replica, _) in unreported) replica.IsReported = true;
        Log.DeletionFailed(logger, unreported.Count, unreported[0].Replica.Directory, unreported[0].Exception);
    }

    private static bool Succeeds(PendingReplicaDeletion replica, List<(PendingReplicaDeletion Replica, Exception Exception)> failures, Action step)
    {
        try
        {
            step();
            return true;
        }
        catch (Exception e)
        {
            // On any exception the replica is retried later, and must not block the others.
            failures.Add((replica, e));
            return false;
        }
    }
}
