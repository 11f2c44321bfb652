using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Snapshots that arrive (Raft §7): gathers a leader's, and puts it in the place of this replica's log. Written and read on I/O threads, which post
/// what became of it. For the pump only.
/// </summary>
internal sealed class SnapshotInstallation(RaftReplica replica, ReplicationServices services, IncomingSnapshot incoming, ReplicatedLog log)
{
    private readonly RaftNode _node = replica.Node;
    private readonly IncomingSnapshot _incoming = incoming;
    private readonly Queue<IIoJob> _jobs = new();
    private SnapshotDescriptor? _installing;

    /// <summary>True when nothing arrives.</summary>
    internal bool MayRest => _installing is null && _jobs.Count == 0;

    internal void Write(ReadOnlySpan<SnapshotChunk> chunks)
    {
        foreach (ref readonly var chunk in chunks)
        {
            chunk.Bytes?.AddReference();
            Run(new WriteChunkJob(this, replica, chunk));
        }
    }

    /// <summary>All of it is written: it is to take the log's place.</summary>
    internal void Install(SnapshotDescriptor snapshot) => Run(new CompleteJob(this, replica, snapshot));

    /// <summary>The log is empty behind the snapshot, durably.</summary>
    internal void Finish()
    {
        var snapshot = _installing!;
        _installing = null;
        log.ReplacementIsDurable();
        services.Observer?.SnapshotReceived();
        _node.SnapshotInstalled(snapshot);
        replica.Commit(snapshot.LastIndex);
    }

    /// <summary>One at a time, in order, whatever the number of I/O threads.</summary>
    private void Run(IIoJob job)
    {
        _jobs.Enqueue(job);
        if (_jobs.Count == 1) RunNext();
    }

    private void RunNext()
    {
        // A refused job is as a disk that fails: it is tried again with the next tick of the leader's retries.
        while (_jobs.TryPeek(out var job) && !services.Io.TryRun(job))
        {
            _jobs.Dequeue();
            ((IRefusable)job).Refused();
        }
    }

    private void JobEnded()
    {
        _jobs.Dequeue();
        RunNext();
    }

    private void Install(SnapshotDescriptor descriptor, LogSnapshot? snapshot)
    {
        if (snapshot is null || snapshot.LastIndex != descriptor.LastIndex || snapshot.LastTerm != descriptor.LastTerm
            || snapshot.EndOffset != descriptor.EndOffset)
        {
            _node.SnapshotInstallFailed(descriptor);
            return;
        }

        _installing = descriptor;
        log.ResetTo(snapshot);
        replica.Cleaned.End = Offset.Zero;
        replica.Origin.Forget();
    }

    private interface IRefusable
    {
        void Refused();
    }

    private sealed class WriteChunkJob(SnapshotInstallation installation, RaftReplica owner, SnapshotChunk chunk) : ReplicaOperation, IIoJob, IRefusable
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
                // The leader begins again; a disk that stays broken shows in the log.
            }

            owner.Post(this);
        }

        public void Refused()
        {
            chunk.Bytes?.Release();
            installation._node.SnapshotInstallFailed(chunk.Snapshot);
        }

        internal override void Execute(RaftReplica replica)
        {
            chunk.Bytes?.Release();
            installation.JobEnded();
            if (_isWritten) replica.Node.SnapshotChunkWritten(chunk);
            else replica.Node.SnapshotInstallFailed(chunk.Snapshot);
        }

        internal override void Abandon(RaftReplica replica) => chunk.Bytes?.Release();
    }

    private sealed class CompleteJob(SnapshotInstallation installation, RaftReplica owner, SnapshotDescriptor descriptor) : ReplicaOperation, IIoJob, IRefusable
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
                // As a snapshot that did not arrive whole.
            }

            owner.Post(this);
        }

        public void Refused() => installation._node.SnapshotInstallFailed(descriptor);

        internal override void Execute(RaftReplica replica)
        {
            installation.JobEnded();
            installation.Install(descriptor, _snapshot);
        }

        internal override void Abandon(RaftReplica replica)
        {
        }
    }
}
