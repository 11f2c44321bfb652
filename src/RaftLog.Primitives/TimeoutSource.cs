namespace RaftLog.Primitives;

/// <summary>A cancellation source whose timeout can be moved, and always runs on the given clock.</summary>
public sealed class TimeoutSource(TimeSpan timeout, TimeProvider time) : CancellationTokenSource(timeout, time)
{
    /// <summary>Replaces the timeout with one that begins now.</summary>
    public void Restart(TimeSpan delay) => CancelAfter(delay);
}
