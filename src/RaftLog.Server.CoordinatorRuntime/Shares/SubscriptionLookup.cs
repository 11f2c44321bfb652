using RaftLog.Coordination.ConsumerGroups.Share;
using RaftLog.Coordination.Metadata;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.CoordinatorRuntime.Groups;

namespace RaftLog.Server.CoordinatorRuntime.Shares;

/// <summary>
/// Asks all group coordinators which share groups use some partitions, with one call per broker. A partition itself
/// knows only the groups that have fetched from it.
/// </summary>
internal sealed class SubscriptionLookup(
    IClusterMetadata cluster,
    Leadership leadership,
    GroupCoordinator groups,
    IPeerCalls peers,
    TimeProvider time
)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>The request's rows name partitions of <c>__consumer_offsets</c>.</summary>
    internal void Register(PeerCallDispatcher dispatcher) =>
        dispatcher.Register(PeerCallKind.ListShareSubscriptions, async (_, request, _) =>
            WireFormat.TryDecode<ShareStateCall>(request, 0, out var call)
                ? WireFormat.Encode(await ListAsync(call), 0)
                : throw new InvalidDataException("Malformed ListShareSubscriptions request.")
        );

    /// <summary>See <see cref="Replication.Shares.Delivery.IShareReaderLookup"/>.</summary>
    internal async Task<ILookup<RaftGroupId, string>?> FindReadersAsync(IReadOnlyList<RaftGroupId> partitions)
    {
        var image = cluster.Image;
        var shards = image.TryGetTopic(TopicNames.ConsumerOffsets, out var offsets)
            ? offsets.Partitions.Select(p => offsets.GroupOf(p.Index))
            : [];
        var responses = await Task.WhenAll(
            shards.GroupBy(shard => leadership.Of(image, shard).Leader).Select(led => CallAsync(led.Key, led))
        );
        if (!Array.TrueForAll(responses, static response => response.IsComplete))
            return null;
        return partitions
            .Join(
                responses.SelectMany(static response => response.Rows),
                static id => id.TopicId,
                static row => row.TopicId,
                static (id, row) => (Id: id, row.GroupId, IsAdded: id.Partition >= row.InitialCount)
            )
            .Where(pair => pair.IsAdded || cluster.Configs.GroupSettings(image, pair.GroupId).OffsetReset != default)
            .ToLookup(static pair => pair.Id, static pair => pair.GroupId);
    }

    private async Task<ShareSubscriptions> CallAsync(NodeId broker, IEnumerable<RaftGroupId> shards)
    {
        if (broker.IsNone)
            return new();
        var call = new ShareStateCall
        {
            Rows =
            [
                .. shards.Select(static id => new ShareStateCall.Row
                {
                    TopicId = id.TopicId,
                    Partition = id.Partition,
                }),
            ],
        };
        using var timeout = new CancellationTokenSource(Timeout, time);
        try
        {
            if (broker == cluster.SelfId)
                return await ListAsync(call).WaitAsync(timeout.Token);
            var bytes = await peers.CallAsync(
                broker,
                (byte)PeerCallKind.ListShareSubscriptions,
                WireFormat.Encode(call, 0),
                timeout.Token
            );
            return WireFormat.Decode<ShareSubscriptions>(bytes, 0);
        }
        catch (Exception e) when (e is PeerCallException or OperationCanceledException or MalformedMessageException)
        {
            return new();
        }
    }

    private async Task<ShareSubscriptions> ListAsync(ShareStateCall call)
    {
        var shards = await Task.WhenAll(
            call.Rows.Select(row =>
                ShareTasks.DecideAsync<ShareSubscriptions>(
                    list => groups.Post(new RaftGroupId(row.TopicId, row.Partition), list),
                    static (shares, caller, _) => shares.DecideSubscriptions(caller),
                    static _ => new()
                )
            )
        );
        return new()
        {
            IsComplete = Array.TrueForAll(shards, static shard => shard.IsComplete),
            Rows = [.. shards.SelectMany(static shard => shard.Rows)],
        };
    }
}
