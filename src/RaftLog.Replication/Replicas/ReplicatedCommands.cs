using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Partitions;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Runs decisions against a group's state machine, and answers each when what it wrote, or else what it read, is committed. For the pump only, unless
/// a member says otherwise.
/// </summary>
internal sealed class ReplicatedCommands(RaftReplica replica, ReplicatedLog log)
{
    private readonly Queue<ParkedDecision> _parked = new();

    /// <summary>True when nobody waits.</summary>
    internal bool MayRest => _parked.Count == 0;

    /// <summary>Has a decision made; any thread.</summary>
    internal void Submit(ReplicatedCommand decision) => replica.Post(new DecisionOperation(this, decision));

    /// <summary>More is committed than before.</summary>
    internal void Complete()
    {
        while (_parked.TryPeek(out var parked) && parked.Index <= log.CommitIndex)
        {
            Answer(parked.Decision, CommandOutcome.Committed);
            _parked.Dequeue();
        }
    }

    /// <summary>What was decided and not committed will not be by this leader.</summary>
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

        // Without a command the answer still depends on what was read, which may not be committed yet.
        if (log.ReplayedIndex <= log.CommitIndex) Answer(decision, CommandOutcome.Committed);
        else _parked.Enqueue(new ParkedDecision(log.ReplayedIndex, decision));
    }

    private void Answer(ReplicatedCommand decision, CommandOutcome outcome) => replica.Defer(new DecisionAnswer(decision, outcome));

    private readonly record struct ParkedDecision(LogIndex Index, ReplicatedCommand Decision);

    private sealed class DecisionAnswer(ReplicatedCommand decision, CommandOutcome outcome) : IDeferred
    {
        public void Deliver() => decision.Completed(outcome);
    }

    private sealed class DecisionOperation(ReplicatedCommands decisions, ReplicatedCommand decision) : ReplicaOperation
    {
        internal override void Execute(RaftReplica replica) => decisions.Run(decision);

        internal override void Abandon(RaftReplica replica) =>
            decisions.Answer(decision, replica.Health == PartitionHealth.Closed ? CommandOutcome.Closed : CommandOutcome.StorageError);

        // Only deciding and proposing throw, and both come before any answer.
        internal override void Threw(RaftReplica replica) => Abandon(replica);
    }
}
