using RaftLog.Primitives;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// A request to a group's state machine. <c>Decide</c> chooses the entry to append, and replaying that entry changes
/// the state. The command runs on the pump and sees all appended entries. A command completes when its entry is
/// committed. A command that wrote no entry completes when the state it read is committed.
/// </summary>
public abstract class ReplicatedCommand
{
    /// <summary>
    /// True if the command is appended even if it cannot commit yet, because that alone frees disk space.
    /// </summary>
    internal bool FreesSpace { get; init; }

    /// <summary>
    /// Reads the state and returns the command to append, or null for none. The replica takes ownership of one payload
    /// reference. Runs on the pump of a leader that has committed in its term; must not block.
    /// </summary>
    /// <param name="nowMs">
    /// The leader's wall clock in ms since the Unix epoch; it becomes the entry's append time.
    /// </param>
    protected internal abstract Payload? Decide(long nowMs);

    /// <summary>Called once with the outcome, outside the pump; must not block.</summary>
    protected internal abstract void Completed(CommandOutcome outcome);
}
