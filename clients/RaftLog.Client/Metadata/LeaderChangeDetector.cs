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

    public TimeSpan CheckInterval => Interval;

    public TimeSpan InitialDelay { get; } = waitMax + Interval;

    /// <summary>
    /// Returns true if another broker leads one of the partitions. Also starts a metadata refresh for the next check.
    /// </summary>
    public bool HasLeaderChanged()
    {
        _ = metadata.RefreshAsync();
        var view = metadata.View;
        return partitions.Any(p => view.TryGetLeader(p, out var now) && now != leader);
    }
}
