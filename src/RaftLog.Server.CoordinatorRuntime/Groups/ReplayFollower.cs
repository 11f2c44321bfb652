using RaftLog.Coordination;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication.Partitions;
using RaftLog.Server.Cluster;

namespace RaftLog.Server.CoordinatorRuntime.Groups;

/// <summary>
/// Keeps announcing the offsets of the groups that have resumed after a recovery (ADR 0044), so that retention follows
/// their progress, and replicas that open later learn of them. Thread-safe.
/// </summary>
internal sealed class ReplayFollower(GroupCoordinator groups, ReplayAnnouncer announcer, TimeProvider time)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan OpeningInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, HashSet<TopicPartition>> _followed = [];

    /// <summary>Follows a group until its hold ends, or until this broker is no longer its coordinator.</summary>
    internal void Follow(string groupId, IEnumerable<TopicPartition> partitions)
    {
        lock (_lock)
        {
            if (!_followed.TryAdd(groupId, [.. partitions]))
            {
                _followed[groupId].UnionWith(partitions);
                return;
            }
        }

        _ = RunAsync(groupId);
    }

    private async Task RunAsync(string groupId)
    {
        await Task.Yield(); // The caller may be the coordinator's loop.
        var started = time.GetTimestamp();
        while (time.GetElapsedTime(started) < ReplayHolds.Duration && await ReadOffsetsAsync(groupId) is { } offsets)
        {
            using var timeout = new CancellationTokenSource(Interval, time);
            var areOpen = await announcer.AnnounceAsync(groupId, offsets, timeout.Token);
            await Task.Delay(areOpen ? Interval : OpeningInterval, time);
        }

        lock (_lock)
            _followed.Remove(groupId);
    }

    private Task<Dictionary<TopicPartition, long>?> ReadOffsetsAsync(string groupId)
    {
        OffsetsCall call;
        lock (_lock)
            call = new(groupId, [.. _followed[groupId]]);
        groups.Post(groupId, call);
        return call.Completion.Task;
    }

    private sealed class OffsetsCall(string groupId, List<TopicPartition> partitions) : GroupCall
    {
        internal TaskCompletionSource<Dictionary<TopicPartition, long>?> Completion { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal override GroupDecision Decide(GroupMachine machine, in DecisionTime now) =>
            machine.DecideListPositions(this, groupId, partitions);

        internal override void Respond(object response) =>
            Completion.TrySetResult((Dictionary<TopicPartition, long>)response);

        internal override void Fail(ErrorCode error) => Completion.TrySetResult(null);
    }
}
