namespace RaftLog.Replication.Time;

/// <summary>
/// An operation with a timeout. It may be queued in only one <see cref="DeadlineWheel"/>, and only once at a time.
/// </summary>
public abstract class Deadline
{
    internal long DueTick { get; set; }

    internal Deadline? Next { get; set; }

    internal Deadline? Previous { get; set; }

    internal bool IsQueued { get; set; }

    /// <summary>Called once when the deadline expires, on the wheel's timer thread; must not block.</summary>
    protected internal abstract void Expired();
}
