using RaftLog.Admin.Lag;
using RaftLog.Admin.Planning;
using RaftLog.Coordination;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Lag;
using RaftLog.Server.Observability;

namespace RaftLog.Server.CoordinatorRuntime.Groups;

/// <summary>
/// Samples consumer groups for a metrics scrape. Each coordinator shard is queried in turn, through its request queue.
/// </summary>
internal sealed class GroupMetricsSource(
    GroupCoordinator groups,
    LagReader lags,
    IClusterMetadata cluster,
    TimeProvider calendar
) : ILagSource
{
    public long NowMs => calendar.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>The coordinators on this broker that have loaded their groups.</summary>
    internal IEnumerable<CoordinatorShard> ActiveShards =>
        groups.LeaderShards.Where(static shard => shard.State == ShardState.Active);

    /// <summary>
    /// Samples the groups that match <c>isWanted</c>. The predicate runs in the coordinator's mailbox loop.
    /// </summary>
    public async Task<List<GroupSample>> GroupsAsync(
        Func<string, bool> isWanted,
        bool withOffsets,
        CancellationToken cancellationToken
    )
    {
        var samples = new List<GroupSample>();
        foreach (var shard in ActiveShards)
        {
            var call = new SampleCall(isWanted, withOffsets);
            shard.Post(call);
            samples.AddRange(await call.Task.WaitAsync(cancellationToken));
        }

        return samples;
    }

    public Task<IReadOnlyDictionary<TopicPartition, LogRange>> LogsAsync(
        IReadOnlyCollection<TopicPartition> partitions,
        CancellationToken cancellationToken
    ) => lags.FindLogsAsync(partitions, cancellationToken);

    public Task<IReadOnlyDictionary<UnreadPosition, UnreadRecord>> UnreadAsync(
        IEnumerable<UnreadPosition> positions,
        CancellationToken cancellationToken
    ) => lags.FindUnreadAsync(positions, cancellationToken);

    public IEnumerable<DeadLetterTopic> DeadLetterTopics()
    {
        var active = ActiveShards.Select(static shard => shard.Partition.Id).ToHashSet();
        return DeadLetterTopic
            .ListAll(cluster.Image, cluster.Configs)
            .Where(topic => groups.TryLocate(topic.RedriveGroup, out var shard) && active.Contains(shard));
    }

    private sealed class SampleCall(Func<string, bool> isWanted, bool withOffsets) : GroupCall
    {
        private readonly TaskCompletionSource<List<GroupSample>> _completion = new(
            TaskCreationOptions.RunContinuationsAsynchronously
        );

        internal Task<List<GroupSample>> Task => _completion.Task;

        internal override bool AppendsNothing => true;

        internal override GroupDecision Decide(GroupMachine machine, in DecisionTime now) =>
            machine.DecideSample(new GroupCaller(this, 0, "", ""), isWanted, withOffsets);

        internal override void Respond(object response) => _completion.TrySetResult((List<GroupSample>)response);

        internal override void Fail(ErrorCode error) => _completion.TrySetResult([]);
    }
}
