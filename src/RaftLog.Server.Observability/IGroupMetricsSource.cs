using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Primitives;

namespace RaftLog.Server.Observability;

/// <summary>The group coordinator state read by a scrape.</summary>
public interface IGroupMetricsSource
{
    /// <summary>Returns the groups that this broker coordinates, sampling one coordinator at a time.</summary>
    Task<IReadOnlyList<GroupSample>> GroupsAsync(CancellationToken cancellationToken);

    /// <summary>
    /// Returns the partitions' high watermarks from their leaders. A partition is omitted if it has no leader or its
    /// leader does not respond.
    /// </summary>
    Task<IReadOnlyDictionary<TopicPartition, long>> EndsAsync(
        IReadOnlyCollection<TopicPartition> partitions,
        CancellationToken cancellationToken
    );
}
