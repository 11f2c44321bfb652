using RaftLog.Coordination;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Server.Cluster;
using RaftLog.Server.CoordinatorRuntime.Groups;

namespace RaftLog.Server.Mirroring.Calls;

/// <summary>Stores a source's group offsets through the groups' coordinators.</summary>
internal sealed class OffsetWriter(GroupCoordinator coordinator, MirrorServices services)
{
    private const int GroupsPerCall = 200;

    private readonly Leadership _leadership = new(services.Cluster, services.Partitions);

    /// <summary>Sends each group's offsets to its coordinator's broker. Returns a result for every group.</summary>
    internal async Task<Dictionary<string, MirroredOffsetsResult>> SendAsync(
        MirrorCalls calls,
        Dictionary<string, List<MirroredOffset>> groups,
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
                all.AddRange(await SendChunkAsync(calls, led.Key, chunk.ToDictionary(), ct));
            return all;
        }
    }

    /// <summary>Stores the offsets of groups whose coordinator is this broker.</summary>
    internal async Task<Dictionary<string, MirroredOffsetsResult>> WriteAsync(
        IReadOnlyDictionary<string, List<MirroredOffset>> groups
    )
    {
        var results = await Task.WhenAll(
            groups.Select(group =>
            {
                var call = new CopyCall(group.Key, group.Value, services.Cluster);
                coordinator.Post(group.Key, call);
                return call.Result;
            })
        );
        return groups.Keys.Zip(results).ToDictionary();
    }

    /// <summary>Lists the copied offsets of the groups whose coordinator is this broker.</summary>
    internal async Task<MirrorResponse> ListAsync()
    {
        var results = await Task.WhenAll(
            coordinator.LeaderShards.Select(static shard =>
            {
                var call = new ListCall();
                shard.Post(call);
                return call.Result;
            })
        );
        return results.OfType<ErrorCode>().ToList() is [var error, ..]
            ? new(Problem: Problems.OffsetsNotCopied(error.DefaultMessage()))
            : new(
                CopiedOffsets: results
                    .OfType<Dictionary<string, List<TopicPartition>>>()
                    .SelectMany(static each => each)
                    .ToDictionary()
            );
    }

    private static async Task<IReadOnlyDictionary<string, MirroredOffsetsResult>> SendChunkAsync(
        MirrorCalls calls,
        NodeId broker,
        Dictionary<string, List<MirroredOffset>> groups,
        CancellationToken ct
    )
    {
        try
        {
            var response = broker.IsNone
                ? null
                : await calls.CallAsync(broker, new MirrorRequest(Offsets: groups), MirrorCalls.BrokerTimeout, ct);
            return response?.Offsets ?? Failed(groups.Keys, ErrorCode.CoordinatorNotAvailable.DefaultMessage());
        }
        catch (MirrorException e)
        {
            return Failed(groups.Keys, e.Message);
        }
    }

    private static Dictionary<string, MirroredOffsetsResult> Failed(IEnumerable<string> groups, string error) =>
        groups.ToDictionary(static id => id, _ => new MirroredOffsetsResult(Error: error));

    private sealed class ListCall : GroupCall
    {
        private readonly TaskCompletionSource<object> _result = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal Task<object> Result => _result.Task;

        internal override GroupDecision Decide(GroupMachine machine, in DecisionTime now) =>
            machine.DecideListMirroredOffsets(this);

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
