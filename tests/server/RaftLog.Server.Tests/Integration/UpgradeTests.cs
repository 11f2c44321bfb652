using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Replication.Partitions;
using RaftLog.Server.Tests.CoordinatorRuntime.Groups;
using RaftLog.Server.Tests.CoordinatorRuntime.Transactions;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Integration;

/// <summary>An upgraded cluster keeps its feature levels until the operator raises them.</summary>
public sealed class UpgradeTests : IAsyncDisposable
{
    private static readonly int[] Ids = [1, 2, 3];

    private readonly TransactionCluster _cluster = new(new BrokerCluster(Ids.Length));

    [Fact]
    public async Task Protocol_v2_begins_with_its_feature_and_offsets_survive_compaction()
    {
        await Task.WhenAll(Ids.Select(_cluster.StartBrokerAsync));
        Assert.Equal(ErrorCode.None, await SetFeatureAsync(0));
        var client = await OffsetProducer.StartAsync(_cluster);
        await client.CommitAsync(7, "early");

        // More than a compacted internal topic's segment size, and far less than this topic's segment.bytes.
        for (var i = 0; i < 22; i++)
            await client.CommitAsync(1, records: 50);

        await EveryReplicaAsync(static replica => replica.Settings.Compaction?.DeleteRetentionMs == 300_000);
        await client.InitAsync();
        await client.SendAsync(2);
        Assert.DoesNotContain(_cluster.Nodes.Brokers, HasProtocolV2);

        // A transaction that began before the feature upgrade ends with its original protocol.
        Assert.Equal(ErrorCode.None, await SetFeatureAsync(2));
        await BrokerCluster.EventuallyAsync(() => _cluster.Nodes.Brokers.All(HasProtocolV2));
        await client.EndAsync(commits: true);
        Assert.Equal(2, await client.StablePositionAsync());

        client.Version = 5;
        await client.SendAsync(3);
        await EveryReplicaAsync(static replica => replica.SizeInBytes < 2 << 20);
        await _cluster.Nodes.KillAsync(Ids.MaxBy(id => OffsetsOn(_cluster.Nodes[id])?.Status.IsLeader));
        Assert.True(await client.IsUnstableAsync());
        await client.EndAsync(commits: true);
        Assert.Equal((3, 7), (await client.StablePositionAsync(), await client.StablePositionAsync("early")));
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    private static bool HasProtocolV2(BrokerServer broker) =>
        broker.Member.Metadata.Image.Features.GetValueOrDefault(ClusterFeatures.TransactionVersion) == 2;

    private static Partition? OffsetsOn(BrokerServer broker) =>
        broker.Node.Host.TryGet(new TopicPartition(TopicNames.ConsumerOffsets, 0), out var partition)
            ? partition
            : null;

    private Task EveryReplicaAsync(Func<Partition, bool> holds) =>
        BrokerCluster.EventuallyAsync(() =>
            _cluster.Nodes.Brokers.All(broker => OffsetsOn(broker) is { } replica && holds(replica))
        );

    private Task<ErrorCode> SetFeatureAsync(short level)
    {
        var request = new UpdateFeaturesRequest
        {
            FeatureUpdates =
            [
                new()
                {
                    Feature = ClusterFeatures.TransactionVersion,
                    MaxVersionLevel = level,
                    UpgradeType = 2,
                },
            ],
        };
        return _cluster.ErrorAsync<UpdateFeaturesResponse>(request, 2);
    }
}
