using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Replicas;

/// <content>Mailbox operations for the replica as a whole. Each helper class defines its own operations.</content>
internal sealed partial class RaftReplica
{
    private sealed class StartOperation(bool isInitialCandidate) : ReplicaOperation
    {
        internal override void Execute(RaftReplica replica)
        {
            replica._hardState.Started();
            replica.Durability.SetLogTicks(replica.Store.Options.SyncMode == SyncMode.Memory);
            replica.Corruption.Started();
            replica.MissedCompaction.Report();
            replica.Campaigns.Started(isInitialCandidate);
        }

        internal override void Abandon(RaftReplica replica)
        {
            if (replica.Corruption.IsClosedForRepair)
                replica.Corruption.StartedClosed();
            if (replica.Corruption.MayRecover)
                replica.Defer(new ReopenRequest(replica));
        }
    }

    private sealed class TickOperation : ReplicaOperation
    {
        private int _isQueued;

        internal void PostTo(RaftReplica replica)
        {
            if (Interlocked.Exchange(ref _isQueued, 1) == 0)
                replica.Post(this);
        }

        internal override void Execute(RaftReplica replica)
        {
            Volatile.Write(ref _isQueued, 0);

            // Drop the tick if the group has quiesced since it was posted.
            if (replica.Node.IsQuiesced)
                return;
            replica.Quiescence.TickBegan();
            replica.Node.Tick();
            replica.Campaigns.Ticked();
            replica._hasTicked = true;
        }

        internal override void Abandon(RaftReplica replica) => Volatile.Write(ref _isQueued, 0);
    }

    private sealed class StepOperation(RaftMessage message, LogEntry[] entries) : ReplicaOperation
    {
        /// <summary>A log that ends in the leader's term is a prefix of the leader's log (Raft §5.3).</summary>
        internal override bool MayTruncate(RaftReplica replica) =>
            entries.Length > 0
            && (
                message.Term > replica.Node.Term
                || (entries[0].Index <= replica.Store.LastIndex && replica.Store.LastTerm != message.Term)
            );

        internal override void Execute(RaftReplica replica)
        {
            if (replica.Divergence.Rejects(message))
            {
                Abandon(replica);
                return;
            }

            foreach (var entry in entries)
            {
                if (entry.Payload is { } payload)
                    replica._borrowed.Add(payload);
            }

            if (message.Chunk is { } chunk)
                replica._borrowed.Add(chunk);
            if (replica.Repair.TryHandle(message) || replica.CompactionTracker.TryHandle(message))
                return;
            if (!replica.Backlog.TryAccept(entries))
                return;
            if (replica.MissedCompaction.Admits(message, entries))
                replica.Node.Step(message, entries);
        }

        internal override void Abandon(RaftReplica replica)
        {
            if (replica.Health != ReplicaHealth.Damaged || !replica.Repair.TryHandle(message))
                replica.Corruption.OnMessageWhileClosed(message);
            foreach (var entry in entries)
                entry.Payload?.Release();
            message.Chunk?.Release();
        }
    }

    private sealed class AckableOperation(LogIndex lastIndex, Term term, long logGeneration) : ReplicaOperation
    {
        internal override void Execute(RaftReplica replica) => replica.EntriesAckable(lastIndex, term, logGeneration);

        internal override void Abandon(RaftReplica replica) { }
    }

    private sealed class StallOperation(DiskException? cause) : ReplicaOperation
    {
        internal override void Execute(RaftReplica replica)
        {
            if (replica.Health > ReplicaHealth.DiskFull)
                return;
            replica.Backlog.SetStallCause(cause);
            replica.Health = cause is null ? ReplicaHealth.Healthy : ReplicaHealth.DiskFull;
            if (cause is null)
                return;
            if (replica.Node.IsLoneVoter())
                replica.Commands.Fail(CommandOutcome.StorageError);
            replica._listener.DiskFilled();
        }

        internal override void Abandon(RaftReplica replica) { }
    }

    private sealed class FailedOperation(StorageFailedException failure) : ReplicaOperation
    {
        internal override void Execute(RaftReplica replica)
        {
            if (
                failure.InnerException is LogCorruptException { Corruption: { Kind: CorruptionKind.Diverged } diverged }
            )
            {
                replica.Corruption.StopAndRefill(diverged);
                return;
            }

            Log.StorageFailed(replica._services.Logger, replica.Name, failure);
            replica.Stop(ReplicaHealth.Failed);

            // Reopen only after a disk error. A journal failure is broker-wide and permanent, and inconsistent state
            // must not be reused.
            if (failure.InnerException is DiskException)
                replica.Defer(new ReopenRequest(replica));
        }

        internal override void Abandon(RaftReplica replica) { }
    }

    private sealed class ReopenRequest(RaftReplica replica) : IDeferred
    {
        public void Deliver() => replica._services.ReopenLater(replica);
    }
}
