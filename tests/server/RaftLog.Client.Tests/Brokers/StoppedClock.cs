namespace RaftLog.Client.Tests.Brokers;

/// <summary>
/// Timers fire in real time, but timestamps advance only when the test sets <see cref="Elapsed"/>. A call therefore
/// always has time to retry, even on a slow machine.
/// </summary>
internal sealed class StoppedClock : TimeProvider
{
    internal TimeSpan Elapsed { get; set; }

    public override long GetTimestamp() => (long)(Elapsed.TotalSeconds * TimestampFrequency);
}
