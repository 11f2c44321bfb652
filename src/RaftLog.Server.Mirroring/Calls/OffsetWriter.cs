using RaftLog.Coordination;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Server.Cluster;
using RaftLog.Server.CoordinatorRuntime;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.CoordinatorRuntime.Shares;

namespace RaftLog.Server.Mirroring.Calls;

/// <summary>Stores a source's group offsets through the groups' coordinators.</summary>
internal sealed class OffsetWriter(GroupCoordinator coordinator, ShareStateService shares, MirrorServices services)
{
    private const int GroupsPerCall = 200;

    private readonly Leadership _leadership = new(services.Cluster, services.Partitions);

    /// <summary>Sends each group's offsets to its coordinator's broker. Returns a result for every group.</summary>
    internal async Task<Dictionary<string, MirroredOffsetsResult>> SendAsync(
        MirrorCalls calls,
        Dictionary<string, List<MirroredOffset>> groups,
        IReadOnlySet<string> shareGroups,
        CancellationToken ct
    )
    {
        // Locating a coordinator creates its topic.
        if (groups.Count == 0)
            return [];
        var (partitions, error) = await coordinator.LocateAsync(groups.Keys).WaitAsync(ct);
        if (error != ErrorCode.None)
            return Failed(groups.Keys, error.DefaultMessage());
        var image = services.Cluster.Image;
        var byBroker = groups
            .Zip(partitions)
            .GroupBy(each => _leadership.Of(image, each.Second).Leader, static each => each.First);
        var results = await Task.WhenAll(byBroker.Select(SendAllAsync));
        return results.SelectMany(static each => each).ToDictionary();

        async Task<List<KeyValuePair<string, MirroredOffsetsResult>>> SendAllAsync(
            IGrouping<NodeId, KeyValuePair<string, List<MirroredOffset>>> led
        )
        {
            List<KeyValuePair<string, MirroredOffsetsResult>> all = [];
            foreach (var chunk in led.Chunk(GroupsPerCall))
                all.AddRange(await SendChunkAsync(calls, led.Key, chunk.ToDictionary(), shareGroups, ct));
            return all;
        }
    }

    /// <summary>Stores the offsets of groups whose coordinator is this broker.</summary>
    internal async Task<Dictionary<string, MirroredOffsetsResult>> WriteAsync(
        IReadOnlyDictionary<string, List<MirroredOffset>> groups,
        IReadOnlyList<string> shareGroups
    )
    {
        var results = await Task.WhenAll(
            groups.Select(group =>
            {
                if (shareGroups.Contains(group.Key))
                    return WriteStartsAsync(group.Key, group.Value);
                var call = new CopyCall(group.Key, group.Value, services.Cluster);
                coordinator.Post(group.Key, call);
                return call.Result;
            })
        );
        return groups.Keys.Zip(results).ToDictionary();
    }

    /// <summary>Lists the copied offsets and the idle share groups of this broker's coordinators.</summary>
    internal async Task<MirrorResponse> ListAsync()
    {
        var results = await DecideInAllShardsAsync(
            static (machine, handle) => machine.DecideListMirroredOffsets(handle)
        );
        var idle = await DecideInAllShardsAsync(static (machine, handle) => machine.DecideListIdleShareGroups(handle));
        return ProblemOf(results) is { } problem
            ? new(Problem: problem)
            : new(CopiedOffsets: Merge<TopicPartition>(results), IdleShareGroups: Merge<Guid>(idle));

        static Dictionary<string, List<T>> Merge<T>(object[] shards) =>
            shards.OfType<Dictionary<string, List<T>>>().SelectMany(static each => each).ToDictionary();
    }

    /// <summary>
    /// Raises this broker's copied offsets to the log start offsets, and names the shards that have done so.
    /// </summary>
    /// <param name="starts">The log start offsets.</param>
    /// <param name="newPartitions">Those of the partitions in which a missing offset is added.</param>
    internal async Task<MirrorResponse> RaiseAsync(
        IReadOnlyList<MirroredOffset> starts,
        IReadOnlyList<MirroredOffset> newPartitions
    )
    {
        var shards = coordinator.LeaderShards.ToList();
        var problem = ProblemOf([
            .. await DecideInAsync(shards, (machine, handle) => machine.DecideRaiseMirroredOffsets(handle, starts)),
            .. await DecideInAsync(shards, (machine, handle) =>
                machine.DecideFillMirroredOffsets(handle, newPartitions, services.NowMs)
            ),
        ]);
        return problem is null
            ? new(RaisedShards: shards.ConvertAll(static shard => shard.Partition.Id.Partition))
            : new(Problem: problem);
    }

    private static MirrorProblem? ProblemOf(object[] results) =>
        results.OfType<ErrorCode>().ToList() is [var error, ..]
            ? Problems.OffsetsNotCopied(error.DefaultMessage())
            : null;

    private Task<object[]> DecideInAllShardsAsync(Func<GroupMachine, IRequestHandle, GroupDecision> decide) =>
        DecideInAsync(coordinator.LeaderShards, decide);

    private static Task<object[]> DecideInAsync(
        IEnumerable<CoordinatorShard> shards,
        Func<GroupMachine, IRequestHandle, GroupDecision> decide
    ) =>
        Task.WhenAll(
            shards.Select(shard =>
            {
                var call = new MachineCall(decide);
                shard.Post(call);
                return call.Result;
            })
        );

    /// <summary>Until the promotion, a share group without members follows the source, whatever it did here.</summary>
    private async Task<MirroredOffsetsResult> WriteStartsAsync(string groupId, List<MirroredOffset> offsets)
    {
        var image = services.Cluster.Image;
        var wanted = offsets
            .Where(static each => each.Offset != MirroredOffset.Removed)
            .Where(each => image.TryGetTopic(each.TopicId, out var topic) && topic.IsMirrored)
            .ToDictionary(static each => new RaftGroupId(each.TopicId, each.Partition), static each => each.Offset);
        var group = await coordinator.DecideAsync(groupId, (machine, caller) => machine.DecideView(caller, groupId));
        if (group.HasMembers)
            return new(IsLocal: true);
        var known = wanted.Keys.Where(id => group.Topics.ContainsKey(id.TopicId)).ToList();
        foreach (var (id, state) in known.Zip(await shares.DescribeAsync(groupId, group, known)))
        {
            if (state is { ErrorCode: ErrorCode.None, Details.StateEpoch: > 0 } && state.StartOffset == wanted[id])
                wanted.Remove(id);
        }

        if (wanted.Count == 0)
            return new();
        var deletion = new MachineCall((machine, handle) => machine.DecideDeleteMirrored(handle, groupId));
        coordinator.Post(groupId, deletion);
        await deletion.Result;
        List<TopicImage> topics = [.. wanted.Keys.Select(id => image.TopicsById[id.TopicId])];
        group = await coordinator.DecideAsync(groupId, (machine, caller) =>
            machine.DecideReset(caller, groupId, topics)
        );

        // A consumer group of this cluster has the id.
        if (group.Error == ErrorCode.GroupIdNotFound)
            return new(IsLocal: true, Differs: true);
        var error =
            group.Error != ErrorCode.None
                ? group.Error
                : (await shares.ResetAsync(groupId, wanted.Select(static each => (each.Key, each.Value))))
                    .Select(static row => row.ErrorCode)
                    .FirstOrDefault(static code => code != ErrorCode.None);
        return new(Error: error == ErrorCode.None ? null : group.Message ?? error.DefaultMessage());
    }

    private static async Task<IReadOnlyDictionary<string, MirroredOffsetsResult>> SendChunkAsync(
        MirrorCalls calls,
        NodeId broker,
        Dictionary<string, List<MirroredOffset>> groups,
        IReadOnlySet<string> shareGroups,
        CancellationToken ct
    )
    {
        try
        {
            var response = broker.IsNone
                ? null
                : await calls.CallAsync(
                    broker,
                    new MirrorRequest(Offsets: groups, ShareGroups: [.. groups.Keys.Where(shareGroups.Contains)]),
                    MirrorCalls.BrokerTimeout,
                    ct
                );
            return response?.Offsets ?? Failed(groups.Keys, ErrorCode.CoordinatorNotAvailable.DefaultMessage());
        }
        catch (MirrorException e)
        {
            return Failed(groups.Keys, e.Message);
        }
    }

    private static Dictionary<string, MirroredOffsetsResult> Failed(IEnumerable<string> groups, string error) =>
        groups.ToDictionary(static id => id, _ => new MirroredOffsetsResult(Error: error));

    private sealed class MachineCall(Func<GroupMachine, IRequestHandle, GroupDecision> decide) : GroupCall
    {
        private readonly TaskCompletionSource<object> _result = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal Task<object> Result => _result.Task;

        internal override GroupDecision Decide(GroupMachine machine, in DecisionTime now) => decide(machine, this);

        internal override void Respond(object response) => _result.TrySetResult(response);

        internal override void Fail(ErrorCode error) => _result.TrySetResult(error);
    }

    private sealed class CopyCall(string groupId, List<MirroredOffset> offsets, IClusterMetadata cluster) : GroupCall
    {
        private readonly TaskCompletionSource<MirroredOffsetsResult> _result = new(
            TaskCreationOptions.RunContinuationsAsynchronously
        );

        internal Task<MirroredOffsetsResult> Result => _result.Task;

        /// <summary>A delayed call must not overwrite what a consumer has committed since the promotion.</summary>
        internal override GroupDecision Decide(GroupMachine machine, in DecisionTime now) =>
            machine.DecideMirroredOffsets(
                this,
                groupId,
                offsets.FindAll(each => !cluster.Image.TryGetTopic(each.TopicId, out var topic) || topic.IsMirrored),
                now
            );

        internal override void Respond(object response) => _result.TrySetResult((MirroredOffsetsResult)response);

        internal override void Fail(ErrorCode error) => _result.TrySetResult(new(Error: error.DefaultMessage()));
    }
}
