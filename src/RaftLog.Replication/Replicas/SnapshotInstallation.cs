using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Receives a leader's snapshot and replaces this replica's log with it (Raft §7). File access runs on I/O threads,
/// which post their results. Used only on the pump.
/// </summary>
internal sealed class SnapshotInstallation(
    RaftReplica replica,
    ReplicationServices services,
    IncomingSnapshot incoming,
    ReplicatedLog log
)
{
    private readonly RaftNode _node = replica.Node;
    private readonly IncomingSnapshot _incoming = incoming;
    private readonly Queue<IIoJob> _jobs = new();
    private SnapshotDescriptor? _installing;

    /// <summary>True if no snapshot is being written or installed.</summary>
    internal bool MayQuiesce => _installing is null && _jobs.Count == 0;

    internal void Write(ReadOnlySpan<SnapshotChunk> chunks)
    {
        foreach (ref readonly var chunk in chunks)
        {
            chunk.Bytes?.AddReference();
            Run(new WriteChunkJob(this, replica, chunk));
        }
    }

    /// <summary>Starts installing a fully written snapshot.</summary>
    internal void Install(SnapshotDescriptor snapshot) => Run(new CompleteJob(this, replica, snapshot));

    /// <summary>Completes the install once the log reset is durable.</summary>
    internal void Finish()
    {
        var snapshot = _installing!;
        _installing = null;
        log.ReplacementIsDurable();
        services.Observer?.SnapshotReceived();
        _node.SnapshotInstalled(snapshot);
        replica.Commit(snapshot.LastIndex);
    }

    /// <summary>Runs jobs one at a time and in order, regardless of the number of I/O threads.</summary>
    private void Run(IIoJob job)
    {
        _jobs.Enqueue(job);
        if (_jobs.Count == 1)
            RunNext();
    }

    private void RunNext()
    {
        // Treat a full I/O queue like a disk failure. The leader retries the transfer.
        while (_jobs.TryPeek(out var job) && !services.Io.TryRun(job))
        {
            _jobs.Dequeue();
            ((IRejectableJob)job).Rejected();
        }
    }

    private void JobEnded()
    {
        _jobs.Dequeue();
        RunNext();
    }

    private void Install(SnapshotDescriptor descriptor, LogSnapshot? snapshot)
    {
        if (
            snapshot is null
            || snapshot.LastIndex != descriptor.LastIndex
            || snapshot.LastTerm != descriptor.LastTerm
            || snapshot.EndOffset != descriptor.EndOffset
        )
        {
            _node.SnapshotInstallFailed(descriptor);
            return;
        }

        _installing = descriptor;
        log.ResetTo(snapshot);
        replica.CompactionTracker.End = Offset.Zero;
        replica.MissedCompaction.Reset();
    }

    private interface IRejectableJob
    {
        void Rejected();
    }

    private sealed class WriteChunkJob(SnapshotInstallation installation, RaftReplica owner, SnapshotChunk chunk)
        : ReplicaOperation,
            IIoJob,
            IRejectableJob
    {
        private bool _isWritten;

        public void Run()
        {
            try
            {
                installation._incoming.Write(chunk.Offset, chunk.Bytes is null ? default : chunk.Bytes.Span);
                _isWritten = true;
            }
            catch (DiskException)
            {
                // The leader restarts the transfer. Log writes detect a persistent disk failure.
            }

            owner.Post(this);
        }

        public void Rejected()
        {
            chunk.Bytes?.Release();
            installation._node.SnapshotInstallFailed(chunk.Snapshot);
        }

        internal override void Execute(RaftReplica replica)
        {
            chunk.Bytes?.Release();
            installation.JobEnded();
            if (_isWritten)
                replica.Node.SnapshotChunkWritten(chunk);
            else
                replica.Node.SnapshotInstallFailed(chunk.Snapshot);
        }

        internal override void Abandon(RaftReplica replica) => chunk.Bytes?.Release();
    }

    private sealed class CompleteJob(
        SnapshotInstallation installation,
        RaftReplica owner,
        SnapshotDescriptor descriptor
    ) : ReplicaOperation, IIoJob, IRejectableJob
    {
        private LogSnapshot? _snapshot;

        public void Run()
        {
            try
            {
                _snapshot = installation._incoming.Complete(descriptor.Length);
            }
            catch (DiskException)
            {
                // Treated as an incomplete snapshot.
            }

            owner.Post(this);
        }

        public void Rejected() => installation._node.SnapshotInstallFailed(descriptor);

        internal override void Execute(RaftReplica replica)
        {
            installation.JobEnded();
            installation.Install(descriptor, _snapshot);
        }

        internal override void Abandon(RaftReplica replica) { }
    }
}
