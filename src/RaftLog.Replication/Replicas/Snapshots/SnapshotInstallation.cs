using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Replicas.Snapshots;

/// <summary>
/// Receives a leader's snapshot and replaces this replica's log with it (Raft §7). File access runs on I/O threads,
/// which post their results. Used only on the pump.
/// </summary>
internal sealed class SnapshotInstallation(
    RaftNode node,
    ReplicatedLog log,
    ReplicaPump pump,
    IncomingSnapshot incoming,
    ReplicaCompactionTracker compaction,
    IIoScheduler io
)
{
    private readonly Queue<Job> _jobs = new();
    private SnapshotDescriptor? _installing;

    /// <summary>True if no snapshot is being written or installed.</summary>
    internal bool MayQuiesce => _installing is null && _jobs.Count == 0;

    internal void Write(SnapshotChunk chunk)
    {
        chunk.Bytes?.AddReference();
        Run(chunk.Snapshot, chunk.Bytes, () =>
        {
            incoming.Write(chunk.Offset, chunk.Bytes);
            return () => node.SnapshotChunkWritten(chunk);
        });
    }

    /// <summary>Starts installing a fully written snapshot.</summary>
    internal void Install(SnapshotDescriptor descriptor) =>
        Run(descriptor, null, () =>
            incoming.Complete(descriptor.Length) is { } snapshot
            && snapshot.LastIndex == descriptor.LastIndex
            && snapshot.LastTerm == descriptor.LastTerm
            && snapshot.EndOffset == descriptor.EndOffset
                ? () => Replace(descriptor, snapshot)
                : null
        );

    /// <summary>Completes the install once the log reset is durable. Returns the index to commit.</summary>
    internal LogIndex Finish()
    {
        var snapshot = _installing!;
        _installing = null;
        log.ReplacementIsDurable();
        node.SnapshotInstalled(snapshot);
        return snapshot.LastIndex;
    }

    private void Replace(SnapshotDescriptor descriptor, LogSnapshot snapshot)
    {
        _installing = descriptor;
        log.ResetTo(snapshot);
        compaction.Reset();
    }

    /// <summary>Runs jobs one at a time and in order, regardless of the number of I/O threads.</summary>
    private void Run(SnapshotDescriptor snapshot, Payload? bytes, Func<Action?> work)
    {
        _jobs.Enqueue(new Job(snapshot, bytes, work));
        if (_jobs.Count == 1)
            RunNext();
    }

    private void RunNext()
    {
        // Treat a full I/O queue like a disk failure. The leader retries the transfer.
        while (_jobs.TryPeek(out var job) && !io.TryRun(new DelegateIoJob(() => Work(job))))
        {
            _jobs.Dequeue().Bytes?.Release();
            node.SnapshotInstallFailed(job.Snapshot);
        }
    }

    private void Work(Job job)
    {
        Action? then = null;
        try
        {
            then = job.Work();
        }
        catch (DiskException)
        {
            // The leader restarts the transfer. Log writes detect a persistent disk failure.
        }

        pump.Post(Continue, abandon: () => job.Bytes?.Release());

        void Continue()
        {
            _jobs.Dequeue();
            RunNext();
            if (then is null)
                node.SnapshotInstallFailed(job.Snapshot);
            else
                then();

            // The core reads the chunk's length, so the payload may return to its pool only now.
            job.Bytes?.Release();
        }
    }

    /// <param name="Snapshot">The snapshot that is being received.</param>
    /// <param name="Bytes">A reference that the job owns.</param>
    /// <param name="Work">Blocks, and returns the continuation for the pump; null if the transfer has failed.</param>
    private sealed record Job(SnapshotDescriptor Snapshot, Payload? Bytes, Func<Action?> Work);
}
