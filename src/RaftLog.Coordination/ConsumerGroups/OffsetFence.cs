using RaftLog.Coordination.ConsumerGroups.Offsets;
using RaftLog.Coordination.ConsumerGroups.Records;

namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>
/// Rejects a position from before a branch in a commit without a generation (ADR 0044). Removed members, consumers with
/// assigned partitions and admin clients all send such commits. Only a client that knows the new branch may advance an
/// offset that has been moved there.
/// </summary>
/// <remarks>The fence is stored with the offset. The clients that have passed it are known for one term.</remarks>
internal sealed class OffsetFence(GroupContext context)
{
    private const int ReadersMax = 1000;

    /// <summary>
    /// By group with fenced offsets. A null client id stands for a consumer's transactional producer.
    /// </summary>
    private readonly Dictionary<string, HashSet<(string Host, string? ClientId)>> _readers = new(
        StringComparer.Ordinal
    );

    /// <summary>
    /// Fences a moved offset. A group that never had members is spared unless it has read lost records, because some
    /// frameworks commit offsets that they never fetch.
    /// </summary>
    internal CommittedOffset Apply(string groupId, CommittedOffset stored, CommittedOffset moved)
    {
        _readers.GetValueOrDefault(groupId)?.Clear();
        var hadMembers = context.TryFind(groupId, out var group) && group.ProtocolType.Length > 0;
        return moved with { IsFenced = stored.IsFenced || hadMembers || moved.Position < stored.Position };
    }

    internal void Replay(OffsetRecord record)
    {
        if (record.Committed is { IsFenced: true })
            _readers.TryAdd(record.GroupId, []);
    }

    /// <summary>
    /// Notes that a client has fetched the group's offsets, or described the group as admin tools do.
    /// </summary>
    internal void RecordRead(in GroupCaller caller, string groupId, bool isConsumer = false)
    {
        if (!_readers.TryGetValue(groupId, out var readers))
            return;
        if (readers.Count >= ReadersMax)
            readers.Clear();
        readers.Add((caller.ClientHost, caller.ClientId));
        if (isConsumer)
            readers.Add((caller.ClientHost, null));
    }

    /// <summary>Returns the highest position that a non-member may commit; null if there is no limit.</summary>
    internal long? LimitOf(in GroupCaller caller, OffsetKey key, int leaderEpoch, bool isTransactional)
    {
        if (
            !_readers.TryGetValue(key.GroupId, out var readers)
            || context.Offsets.Find(key.GroupId, key.Topic, key.Partition) is not { IsFenced: true } stored
            || !context.Topics.TryGet(key.Topic, out var topic)
            || topic.Id != stored.TopicId
        )
            return null;
        var knowsBranch =
            readers.Contains((caller.ClientHost, isTransactional ? null : caller.ClientId))
            || leaderEpoch >= topic.Partitions.ElementAtOrDefault(key.Partition)?.Survivor?.Epoch.Value
            || context.Find<Group>(key.GroupId) is { MembersCount: > 0, IsRebalancing: false };
        return knowsBranch ? null : stored.Position;
    }
}
