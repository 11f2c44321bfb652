using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Replicas.Recovery;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Hosting;

/// <summary>Deletes the replicas of topics whose deletion is committed. Thread-safe.</summary>
/// <remarks>
/// First a partition is unregistered, rejects new requests and fails waiting requests. Then an I/O thread closes and
/// removes its files, a few partitions per job. A failed deletion is retried and does not block the others. After a
/// crash the state journal still lists the replica, so the deletion can be repeated.
/// </remarks>
internal sealed class Deletions(ReplicaRegistry registry, ReplicaStorage storage, IIoScheduler io, ILogger logger)
{
    /// <summary>
    /// The number of partition directories renamed per job. They share fsyncs, and a job occupies the disk for a few
    /// milliseconds.
    /// </summary>
    private const int BatchSize = 32;

    // A deletion job holds this lock for its whole run.
    private readonly IoLock _deletingGate = new();
    private readonly Lock _pendingGate = new();
    private readonly Queue<PendingReplicaDeletion> _pending = new();
    private readonly List<PendingReplicaDeletion> _failed = [];
    private readonly HashSet<RaftGroupId> _pendingIds = [];
    private bool _isDeleting;
    private bool _isStopped;
    private volatile bool _mustRetryPurge;
    private string? _reportedTrashPath;

    /// <summary>Raised on an I/O thread after replicas have been removed. Handlers must not block.</summary>
    internal event Action? Deleted;

    /// <summary>The number of deleted replicas whose files have not been removed yet.</summary>
    internal int Count
    {
        get
        {
            lock (_pendingGate)
                return _pendingIds.Count;
        }
    }

    /// <summary>
    /// Deletes partitions, whether open or left by an earlier run. They are unregistered on return, and their
    /// directories move to the trash soon after. Partitions that are unknown or already being deleted are skipped.
    /// </summary>
    /// <param name="partitions">The partitions.</param>
    /// <param name="isKept">Selects the partitions whose logs move to the quarantine instead.</param>
    internal void Delete(IEnumerable<(RaftGroupId Id, TopicPartition Name)> partitions, Predicate<RaftGroupId>? isKept)
    {
        foreach (var (id, name) in partitions)
        {
            Add(id.ForWitness, ReplicaFolders.OfWitness(name, id), registry.DetachWitness(id), isKept: false);
            Add(id, ReplicaFolders.Of(name, id), registry.Detach(id)?.Replica, isKept?.Invoke(id) == true);
        }

        ScheduleBatch();
    }

    /// <summary>Empties the trash in the background, including replicas left by an earlier process.</summary>
    internal void ScheduleTrashPurge()
    {
        _mustRetryPurge = false;
        if (!io.TryRun(new DelegateIoJob(PurgeTrash)))
            _mustRetryPurge = true;
    }

    private void PurgeTrash()
    {
        var failures = new List<DiskException>();
        try
        {
            storage.Directory.PurgeTrash(failures.Add);
        }
        catch (DiskException e)
        {
            failures.Add(e);
        }

        if (failures is not [var first, ..])
            return;
        _mustRetryPurge = true;
        if (Interlocked.Exchange(ref _reportedTrashPath, first.Path) != first.Path)
            Log.DeletionFailed(logger, failures.Count, first.Path, first);
    }

    private void Add(RaftGroupId key, string folder, RaftReplica? open, bool isKept)
    {
        if (open is null && !storage.Journal.TryGet(key, out _))
            return;
        var replica = new PendingReplicaDeletion(key, folder, open, isKept);
        lock (_pendingGate)
        {
            if (!_pendingIds.Add(replica.Id))
                return;
            _pending.Enqueue(replica);
        }

        replica.StopReplica();
    }

    /// <summary>Requeues failed deletions and resumes deleting.</summary>
    internal void Retry()
    {
        lock (_pendingGate)
        {
            foreach (var replica in _failed)
                _pending.Enqueue(replica);
            _failed.Clear();
        }

        if (_mustRetryPurge)
            ScheduleTrashPurge();
        ScheduleBatch();
    }

    /// <summary>Starts a deletion job on an I/O thread, unless the queue is empty or a job is running.</summary>
    private void ScheduleBatch()
    {
        lock (_pendingGate)
        {
            if (_isDeleting || _pending.Count == 0)
                return;
            _isDeleting = true;
        }

        // If the I/O queue is full, the next maintenance retries.
        if (io.TryRun(new DelegateIoJob(DeleteBatch)))
            return;
        lock (_pendingGate)
            _isDeleting = false;
    }

    /// <summary>
    /// Waits for the running job and stops deleting. The remaining deletions resume at the next startup.
    /// </summary>
    internal void Stop()
    {
        using (_deletingGate.EnterScope())
        {
            _isStopped = true;
            List<PendingReplicaDeletion> rest;
            lock (_pendingGate)
            {
                rest = [.. _pending, .. _failed];
                _pending.Clear();
                _failed.Clear();
            }

            foreach (var replica in rest)
                TryStep(replica, [], replica.CloseFiles);
        }
    }

    private void DeleteBatch()
    {
        List<PendingReplicaDeletion> deleted;
        using (_deletingGate.EnterScope())
        {
            if (_isStopped)
                return;
            var batch = new List<PendingReplicaDeletion>(BatchSize);
            lock (_pendingGate)
            {
                while (batch.Count < BatchSize && _pending.TryDequeue(out var next))
                    batch.Add(next);
            }

            deleted = DeleteFiles(batch);
            lock (_pendingGate)
            {
                foreach (var replica in deleted)
                    _pendingIds.Remove(replica.Id);
                _failed.AddRange(batch.Except(deleted));
                _isDeleting = false;
            }
        }

        if (deleted.Count > 0)
        {
            ScheduleTrashPurge();
            Deleted?.Invoke();
        }

        ScheduleBatch();
    }

    /// <summary>Removes as many replicas as possible and returns them. One failure does not block the others.</summary>
    private List<PendingReplicaDeletion> DeleteFiles(List<PendingReplicaDeletion> replicas)
    {
        var failures = new List<(PendingReplicaDeletion Replica, Exception Exception)>();
        var closed = replicas.FindAll(replica => TryStep(replica, failures, () =>
            {
                replica.CloseFiles();
                storage.ForgetCheckpoint(replica.Id);
                if (replica.IsKept && storage.Directory.Quarantine(replica.Directory))
                    Log.ReplacedLogKept(logger, replica.Directory);
            }));

        // Move the directories together to share fsyncs. If that fails, move them one by one to isolate the failure.
        var moved = closed;
        if (
            closed.Count > 0
            && !TryStep(closed[0], [], () =>
                storage.Directory.MoveToTrash([.. closed.Select(static replica => replica.Directory)])
            )
        )
            moved = closed.FindAll(replica =>
                TryStep(replica, failures, () => storage.Directory.MoveToTrash(replica.Directory))
            );
        var deleted = moved.FindAll(replica => TryStep(replica, failures, () => storage.Journal.Delete(replica.Id)));
        LogNewFailures(failures);
        return deleted;
    }

    /// <summary>Logs each replica's failure only once, although it is retried every second.</summary>
    private void LogNewFailures(List<(PendingReplicaDeletion Replica, Exception Exception)> failures)
    {
        var unreported = failures.FindAll(static failure => !failure.Replica.IsReported);
        if (unreported.Count == 0)
            return;
        foreach (var (replica, _) in unreported)
            replica.IsReported = true;
        Log.DeletionFailed(logger, unreported.Count, unreported[0].Replica.Directory, unreported[0].Exception);
    }

    private static bool TryStep(
        PendingReplicaDeletion replica,
        List<(PendingReplicaDeletion Replica, Exception Exception)> failures,
        Action step
    )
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
