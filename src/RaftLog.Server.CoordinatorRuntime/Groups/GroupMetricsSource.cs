using RaftLog.Coordination;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.Cluster;
using RaftLog.Server.Observability;

namespace RaftLog.Server.CoordinatorRuntime.Groups;

/// <summary>
/// Samples consumer groups for a metrics scrape. Each coordinator shard is queried in turn, through its request queue.
/// </summary>
internal sealed class GroupMetricsSource(GroupCoordinator groups, LeaderOffsetFetcher ends) : IGroupMetricsSource
{
    public async Task<IReadOnlyList<GroupSample>> GroupsAsync(CancellationToken cancellationToken) =>
        await GroupsAsync(static _ => true, withOffsets: true, cancellationToken);

    /// <summary>
    /// Samples the groups that match <c>isWanted</c>. The predicate runs in the coordinator's mailbox loop.
    /// </summary>
    internal async Task<List<GroupSample>> GroupsAsync(
        Func<string, bool> isWanted,
        bool withOffsets,
        CancellationToken cancellationToken
    )
    {
        var samples = new List<GroupSample>();
        foreach (var shard in groups.LeaderShards.Where(static shard => shard.State == ShardState.Active))
        {
            var call = new SampleCall(isWanted, withOffsets);
            shard.Post(call);
            samples.AddRange(await call.Task.WaitAsync(cancellationToken));
        }

        return samples;
    }

    public Task<IReadOnlyDictionary<TopicPartition, long>> EndsAsync(
        IReadOnlyCollection<TopicPartition> partitions,
        CancellationToken cancellationToken
    ) => ends.FindAsync(partitions, cancellationToken);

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
