using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Server.CoordinatorRuntime.Groups;

/// <summary>
/// Holds a commit that advances a fenced offset while the partitions' high watermarks are read (ADR 0044). The group's
/// later commits wait behind it. Not thread-safe; only the shard's drain loop calls it.
/// </summary>
internal sealed class FencedCommits(
    CoordinatorShard shard,
    HostedGroups groups,
    GroupMachine machine,
    CoordinatorServices services
)
{
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(2);

    private readonly Dictionary<string, Queue<ShardCall>> _waiting = new(StringComparer.Ordinal);
    private ShardCall? _released;

    /// <summary>Returns true if the call must wait. It is then passed to the shard again later.</summary>
    internal bool TryHold(ShardCall call, OffsetCommitRequest commit)
    {
        if (call == _released)
            return false;
        if (_waiting.TryGetValue(commit.GroupId, out var calls))
        {
            calls.Enqueue(call);
            return true;
        }

        if (machine.ListEndsNeeded(commit) is not [_, ..] partitions)
            return false;
        _waiting.Add(commit.GroupId, new([call]));
        _ = ReadEndsAsync(commit.GroupId, partitions);
        return true;
    }

    internal void FailAll(ErrorCode error)
    {
        foreach (var call in _waiting.Values.SelectMany(static calls => calls))
            call.Fail(error);
    }

    private async Task ReadEndsAsync(string groupId, IReadOnlyList<TopicPartition> partitions)
    {
        using var timeout = new CancellationTokenSource(LookupTimeout, services.Time);
        var ends = await services.HighWatermarks.FindAsync(partitions, timeout.Token);
        shard.Post(groups, () =>
        {
            machine.RecordEnds(groupId, ends);
            var calls = _waiting[groupId];
            _waiting.Remove(groupId);
            _released = calls.Peek();
            foreach (var call in calls)
                shard.Serve(call);
            _released = null;
        });
    }
}
