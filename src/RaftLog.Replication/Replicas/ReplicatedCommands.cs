using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Replicas.Disks;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Runs commands against a group's state machine, and completes each when the state it wrote or read is committed. Used
/// only on the pump unless noted.
/// </summary>
internal sealed class ReplicatedCommands(
    ReplicatedLog log,
    ReplicaPump pump,
    ILogAppender appender,
    WriteBacklog backlog,
    DiskAdmission admission,
    PayloadPool payloads
)
{
    private readonly Queue<PendingCommand> _pending = new();

    internal bool MayQuiesce => _pending.Count == 0;

    /// <inheritdoc cref="WriteBacklog.AcceptsCommands"/>
    internal bool AcceptsCommands => backlog.AcceptsCommands;

    internal CommandOutcome StoppedOutcome =>
        log.Health == ReplicaHealth.Closed ? CommandOutcome.Closed : CommandOutcome.StorageError;

    /// <summary>Submits a command. Thread-safe.</summary>
    internal void Submit(ReplicatedCommand decision)
    {
        // Only Decide and Propose throw, and both run before the command is completed.
        pump.Post(() => Run(decision), Abandon, Abandon);

        void Abandon() => Respond(decision, StoppedOutcome);
    }

    /// <summary>Submits a command that is given as functions. Thread-safe.</summary>
    /// <param name="decide">See <see cref="ReplicatedCommand.Decide"/>.</param>
    /// <param name="describe">Converts the outcome, outside the pump.</param>
    /// <param name="freesSpace">See <see cref="ReplicatedCommand.FreesSpace"/>.</param>
    internal Task<T> SubmitAsync<T>(
        Func<long, byte[]?> decide,
        Func<CommandOutcome, T> describe,
        bool freesSpace = false
    )
    {
        var completion = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        Submit(
            new DelegateCommand(payloads, decide, outcome => completion.TrySetResult(describe(outcome)))
            {
                FreesSpace = freesSpace,
            }
        );
        return completion.Task;
    }

    /// <summary>Like the other overload, and returns true if the command was committed.</summary>
    internal Task<bool> SubmitAsync(Func<long, byte[]?> decide) =>
        SubmitAsync(decide, static outcome => outcome == CommandOutcome.Committed);

    /// <summary>
    /// Appends a command whose commit the caller tracks. Returns its index, or null if it is rejected.
    /// </summary>
    internal LogIndex? TryPropose(byte[] command)
    {
        if (
            !AcceptsCommands
            || appender.Propose(EntryKind.Command, 0, log.NowMs, payloads.Copy(command), out var entry)
                != ProposeResult.Accepted
        )
            return null;
        admission.UseSpace(command.Length);
        return entry.Index;
    }

    internal void Complete()
    {
        while (_pending.TryPeek(out var pending) && pending.Index <= log.CommitIndex)
        {
            Respond(pending.Decision, CommandOutcome.Committed);
            _pending.Dequeue();
        }
    }

    /// <summary>Fails all uncommitted commands.</summary>
    internal void Fail(CommandOutcome outcome)
    {
        while (_pending.TryDequeue(out var pending))
            Respond(pending.Decision, outcome);
    }

    private void Run(ReplicatedCommand decision)
    {
        // A new leader may be unable to commit its first entry until a follower has freed space.
        if (!log.CanServe && !(decision.FreesSpace && log.LacksSpaceToCommit))
        {
            Respond(decision, CommandOutcome.NotLeader);
            return;
        }

        if (!AcceptsCommands && !decision.FreesSpace)
        {
            Respond(decision, CommandOutcome.StorageError);
            return;
        }

        var nowMs = log.NowMs;
        var command = decision.Decide(nowMs);
        if (
            command is not null
            && appender.Propose(EntryKind.Command, 0, nowMs, command, out _) != ProposeResult.Accepted
        )
        {
            Respond(decision, CommandOutcome.NotLeader);
            return;
        }

        // Even a read-only result must wait, because the state it read may be uncommitted.
        if (log.ReplayedIndex <= log.CommitIndex)
            Respond(decision, CommandOutcome.Committed);
        else
            _pending.Enqueue(new PendingCommand(log.ReplayedIndex, decision));
    }

    private void Respond(ReplicatedCommand decision, CommandOutcome outcome) =>
        pump.Defer(() => decision.Completed(outcome));

    private readonly record struct PendingCommand(LogIndex Index, ReplicatedCommand Decision);

    private sealed class DelegateCommand(
        PayloadPool payloads,
        Func<long, byte[]?> decide,
        Action<CommandOutcome> completed
    ) : ReplicatedCommand
    {
        protected internal override Payload? Decide(long nowMs) =>
            decide(nowMs) is { } command ? payloads.Copy(command) : null;

        protected internal override void Completed(CommandOutcome outcome) => completed(outcome);
    }
}
