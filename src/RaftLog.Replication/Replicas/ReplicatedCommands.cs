using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Partitions;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Runs commands against a group's state machine, and completes each when the state it wrote or read is committed. Used only on the pump unless
/// noted.
/// </summary>
internal sealed class ReplicatedCommands(RaftReplica replica, ReplicatedLog log)
{
    private readonly Queue<ParkedDecision> _parked = new();

    /// <summary>True if no command is pending.</summary>
    internal bool MayRest => _parked.Count == 0;

    /// <summary>Submits a command. Thread-safe.</summary>
    internal void Submit(ReplicatedCommand decision) => replica.Post(new DecisionOperation(this, decision));

    /// <summary>Completes the commands that are now committed.</summary>
    internal void Complete()
    {
        while (_parked.TryPeek(out var parked) && parked.Index <= log.CommitIndex)
        {
            Answer(parked.Decision, CommandOutcome.Committed);
            _parked.Dequeue();
        }
    }

    /// <summary>Fails all uncommitted commands.</summary>
    internal void Fail(CommandOutcome outcome)
    {
        while (_parked.TryDequeue(out var parked)) Answer(parked.Decision, outcome);
    }

    private void Run(ReplicatedCommand decision)
    {
        if (!replica.Node.IsLeader || !replica.Node.HasCommittedOwnTerm)
        {
            Answer(decision, CommandOutcome.NotLeader);
            return;
        }

        if (!replica.Backlog.AcceptsCommands)
        {
            Answer(decision, CommandOutcome.StorageError);
            return;
        }

        var nowMs = replica.NowMs;
        var command = decision.Decide(nowMs);
        if (command is not null && replica.Propose(EntryKind.Command, 0, nowMs, command, out _) != ProposeResult.Accepted)
        {
            Answer(decision, CommandOutcome.NotLeader);
            return;
        }

        // Even a read-only result must wait, because the state it read may be uncommitted.
        if (log.ReplayedIndex <= log.CommitIndex) Answer(decision, CommandOutcome.Committed);
        else _parked.Enqueue(new ParkedDecision(log.ReplayedIndex, decision));
    }

    private void Answer(ReplicatedCommand decision, CommandOutcome outcome) => replica.Defer(new CommandCompletion(decision, outcome));

    private readonly record struct ParkedDecision(LogIndex Index, ReplicatedCommand Decision);

    private sealed class CommandCompletion(ReplicatedCommand decision, CommandOutcome outcome) : IDeferred
    {
        public void Deliver() => decision.Completed(outcome);
    }

    private sealed class DecisionOperation(ReplicatedCommands decisions, ReplicatedCommand decision) : ReplicaOperation
    {
        internal override void Execute(RaftReplica replica) => decisions.Run(decision);

        internal override void Abandon(RaftReplica replica) =>
            decisions.Answer(decision, replica.Health == PartitionHealth.Closed ? CommandOutcome.Closed : CommandOutcome.StorageError);

        // Only Decide and Propose throw, and both run before the command is completed.
        internal override void Threw(RaftReplica replica) => Abandon(replica);
    }
}
