using RaftLog.Client.Connections;

namespace RaftLog.Client.Metadata;

/// <summary>
/// Detects a leader change while a request is in flight. A frozen or unreachable leader is soon replaced, so the
/// request can fail before its timeout.
/// </summary>
/// <param name="metadata">The metadata cache.</param>
/// <param name="leader">The broker that received the request.</param>
/// <param name="partitions">The partitions in the request.</param>
/// <param name="waitMax">The time for which the request allows the broker to delay its response.</param>
internal sealed class LeaderChangeDetector(
    ClusterMetadata metadata,
    BrokerAddress leader,
    IEnumerable<TopicPartition> partitions,
    TimeSpan waitMax = default
) : ILeaderChangeDetector
{
    internal static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>Set for a fetch, whose partitions may be served by followers.</summary>
    internal ReadReplicas? ReadReplicas { get; init; }

    public TimeSpan CheckInterval => Interval;

    public TimeSpan InitialDelay { get; } = waitMax + Interval;

    /// <summary>
    /// Returns true if another broker serves one of the partitions. Also starts a metadata refresh for the next check.
    /// </summary>
    public bool HasLeaderChanged()
    {
        _ = metadata.RefreshAsync();
        var view = metadata.View;
        return partitions.Any(p =>
            (ReadReplicas is null ? view.TryGetLeader(p, out var now) : ReadReplicas.TryGetSource(view, p, out now))
            && now != leader
        );
    }
}
