using RaftLog.Primitives;

namespace RaftLog.Replication.Shares.Delivery;

/// <summary>An <see cref="IShareHost"/> with group coordinators, which know groups that a partition does not.</summary>
public interface IShareReaderLookup
{
    /// <summary>
    /// Returns the groups whose first fetch from a partition would not start at its end, or null if a coordinator is
    /// unavailable.
    /// </summary>
    Task<ILookup<RaftGroupId, string>?> FindReadersAsync(IReadOnlyList<RaftGroupId> partitions);
}
