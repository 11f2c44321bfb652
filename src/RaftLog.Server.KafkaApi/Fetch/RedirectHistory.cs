using RaftLog.Primitives;

namespace RaftLog.Server.KafkaApi.Fetch;

/// <summary>
/// Detects a redirect loop on one connection. A consumer that cannot use its follower, for example behind a firewall,
/// returns to the leader with an unchanged offset. The leader then serves that consumer for a while. Thread-safe.
/// </summary>
internal sealed class RedirectHistory(TimeProvider time)
{
    /// <summary>At this size the history starts over, which only delays the detection of a loop.</summary>
    private const int PartitionsMax = 4096;

    /// <summary>The time for which a consumer with unread records may be redirected without making progress.</summary>
    internal static readonly TimeSpan StallMax = TimeSpan.FromSeconds(3);

    /// <summary>The time for which the leader then serves the consumer.</summary>
    internal static readonly TimeSpan Suspension = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly Dictionary<RaftGroupId, (Offset Offset, long Since, bool IsSuspended)> _partitions = [];

    /// <summary>Records a redirect. Returns false if the leader must serve the fetch instead.</summary>
    internal bool TryRedirect(RaftGroupId partition, Offset offset, bool hasBacklog)
    {
        var now = time.GetTimestamp();
        lock (_lock)
        {
            if (_partitions.TryGetValue(partition, out var last))
            {
                var elapsed = time.GetElapsedTime(last.Since, now);
                if (last.IsSuspended && elapsed < Suspension)
                    return false;
                if (!last.IsSuspended && last.Offset == offset && hasBacklog)
                {
                    if (elapsed >= StallMax)
                        _partitions[partition] = (offset, now, IsSuspended: true);
                    return elapsed < StallMax;
                }
            }
            else if (_partitions.Count == PartitionsMax)
            {
                _partitions.Clear();
            }

            _partitions[partition] = (offset, now, IsSuspended: false);
            return true;
        }
    }
}
