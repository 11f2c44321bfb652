using System.Collections.Concurrent;
using RaftLog.Primitives;

namespace RaftLog.Replication.Partitions;

/// <summary>
/// Each follower broker's lag in entries, summed over the partitions that this broker leads. Thread-safe.
/// </summary>
internal sealed class FollowerLags
{
    private readonly ConcurrentDictionary<NodeId, Sum> _sums = new();

    internal void Add(NodeId follower, long change) =>
        Interlocked.Add(ref _sums.GetOrAdd(follower, static _ => new Sum()).Entries, change);

    internal IReadOnlyList<(NodeId Follower, long Entries)> List() =>
        [
            .. _sums
                .Select(static sum => (sum.Key, Math.Max(0, Volatile.Read(ref sum.Value.Entries))))
                .OrderBy(static sum => sum.Key.Value),
        ];

    private sealed class Sum
    {
        internal long Entries;
    }
}
