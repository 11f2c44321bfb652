using RaftLog.Primitives;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Decides for all leaders on a broker which of two followers gets a small append later, in a batch with the appends of
/// other partitions (ADR 0037). The leader and the other follower commit the append. Thread-safe.
/// </summary>
/// <remarks>
/// Lingering delays a commit when one of those two replicas is slow. The policy therefore compares commit latencies
/// with and without lingering, and charges the difference to a budget. A commit that overdraws it pauses lingering.
/// </remarks>
/// <param name="time">Measures latencies.</param>
/// <param name="delayMax">Bounds the budget and each charge: the tick interval, about the longest linger.</param>
internal sealed class LingerPolicy(TimeProvider time, TimeSpan delayMax)
{
    /// <summary>One of this many appends goes to both followers at once, to measure the baseline latency.</summary>
    private const int BaselineInterval = 64;

    /// <summary>A pause lasts this many times as long as the delay that caused it.</summary>
    private const int PauseFactor = 50;

    /// <summary>The mean latency that lingering may add without being paused.</summary>
    private static readonly TimeSpan Allowance = TimeSpan.FromMicroseconds(200);

    /// <summary>
    /// Once a follower has waited this long, it gets the next append at once, with its lingering ones.
    /// </summary>
    private static readonly TimeSpan BatchInterval = TimeSpan.FromMilliseconds(5);

    /// <summary>With longer pauses between the appends to a follower, there is nothing to batch.</summary>
    private static readonly TimeSpan IdleInterval = 4 * BatchInterval;

    private const int BaselineSmoothing = 16;

    private readonly Lock _gate = new();
    private readonly Dictionary<NodeId, TimeSpan> _sentAt = [];
    private readonly long _origin = time.GetTimestamp();
    private TimeSpan _baseline;
    private TimeSpan _budget;
    private TimeSpan _pausedUntil;
    private uint _appends;

    /// <summary>Monotonic time since an arbitrary origin.</summary>
    internal TimeSpan Now => time.GetElapsedTime(_origin);

    /// <summary>Returns null if lingering is switched off.</summary>
    internal static LingerPolicy? Of(ReplicationOptions options, TimeProvider time) =>
        options.LingersAppends ? new(time, options.TickInterval) : null;

    /// <summary>Returns the follower whose append should linger, or <see cref="NodeId.None"/>.</summary>
    internal NodeId Choose(NodeId first, NodeId second)
    {
        lock (_gate)
        {
            var now = Now;
            var (firstWait, secondWait) = (TimeSinceSend(first, now), TimeSinceSend(second, now));
            var (recent, waiting, wait) =
                firstWait <= secondWait ? (first, second, secondWait) : (second, first, firstWait);
            if (++_appends % BaselineInterval == 0 || now < _pausedUntil || wait > IdleInterval)
            {
                _sentAt[first] = _sentAt[second] = now;
                return NodeId.None;
            }

            var (immediate, lingering) = wait < BatchInterval ? (recent, waiting) : (waiting, recent);
            _sentAt[immediate] = now;
            return lingering;
        }
    }

    /// <summary>Records the commit latency of an append for which <see cref="Choose"/> was called.</summary>
    internal void RecordCommit(TimeSpan latency, bool hasLingered)
    {
        lock (_gate)
        {
            var excess = Clamp(latency - _baseline, -delayMax, delayMax);
            if (!hasLingered)
            {
                _baseline += excess / BaselineSmoothing;
                return;
            }

            var budget = _budget + Allowance - excess;
            if (budget < TimeSpan.Zero)
                _pausedUntil = Clamp(Now + (PauseFactor * excess), _pausedUntil, TimeSpan.MaxValue);
            _budget = Clamp(budget, TimeSpan.Zero, delayMax);
        }
    }

    private static TimeSpan Clamp(TimeSpan value, TimeSpan min, TimeSpan max) =>
        new(Math.Clamp(value.Ticks, min.Ticks, max.Ticks));

    private TimeSpan TimeSinceSend(NodeId follower, TimeSpan now) =>
        _sentAt.TryGetValue(follower, out var sentAt) ? now - sentAt : TimeSpan.MaxValue;
}
