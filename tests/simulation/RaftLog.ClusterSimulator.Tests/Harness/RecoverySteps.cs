using System.Collections.Concurrent;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Records;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Recovery;
using RaftLog.Server.Tests.KafkaApi.Handlers.Admin;
using RaftLog.Simulation;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Integration;

/// <summary>
/// A cluster of three seeds whose disks can be copied, and the operator's steps in docs/operating/lost-majority.md.
/// </summary>
internal sealed class RecoveryScenario : IAsyncDisposable
{
    private readonly ConcurrentDictionary<int, SimulatedDisk> _disks = [];
    private long _lastProducerId;

    /// <summary>Starts no broker.</summary>
    internal RecoveryScenario(string? clusterId = null) =>
        Cluster = new BrokerCluster(3) { OwnDisk = Disk, ClusterId = clusterId };

    internal BrokerCluster Cluster { get; }

    internal static async Task<RecoveryScenario> StartAsync(params int[] nonVoters)
    {
        var scene = new RecoveryScenario();
        await scene.Cluster.StartAllAsync([1, 2, 3, .. nonVoters]);
        return scene;
    }

    internal SimulatedDisk Disk(int id) => _disks.GetOrAdd(id, static id => new SimulatedDisk((ulong)id));

    internal void Wipe(int id) => _disks.TryRemove(id, out _);

    internal void Mount(int id, SimulatedDisk disk) => _disks[id] = disk;

    internal void MoveToNewDisk(int id) => _disks[id] = _disks[id].Copy();

    internal MetadataCopy Inspect(int id) => MetadataRecovery.Inspect(Disk(id), $"node-{id}");

    internal Term Recover(int id) =>
        MetadataRecovery.Recover(Disk(id), $"node-{id}", TimeProvider.System.GetUtcNow(), RandomSource.System);

    internal IReadOnlyList<string> Quarantined(int id) => Disk(id).ListDirectories("quarantine");

    internal async Task KillAsync(params int[] ids)
    {
        foreach (var id in ids)
            await Cluster.KillAsync(id);
    }

    /// <summary>
    /// Acts as the host of a running broker: waits until the broker asks for a restart, and restarts it.
    /// </summary>
    internal async Task RestartWhenSupersededAsync(int id)
    {
        await Assert.ThrowsAsync<MetadataSupersededException>(() =>
            Cluster[id].Completion.WaitAsync(BrokerCluster.WaitTimeout)
        );
        Assert.False(Cluster[id].Member.Metadata.IsController);
        await Cluster.KillAsync(id);
        await Cluster.StartAllAsync(id);
    }

    /// <summary>Waits until every broker is in the recovered history, and sees the three seeds as voters.</summary>
    internal Task AllSeedsVoteAsync(Term recovered) =>
        BrokerCluster.EventuallyAsync(() =>
            Cluster.Brokers.All(broker =>
                broker.Member.Metadata.Status is { ChangesVoters: false } status
                && status.Term > recovered
                && !recovered.IsInOtherHistoryThan(status.Term)
                && status.Configuration.Voters.Select(static voter => voter.Node.Value).Order().SequenceEqual([1, 2, 3])
            )
        );

    internal Task PartitionAsync(string topic, Func<PartitionImage, bool> holds) =>
        Cluster.EverywhereAsync(topic, holds);

    /// <summary>Repeats the unclean election of partition 0 until the partition has a leader.</summary>
    internal Task ElectUncleanAsync(string topic) =>
        BrokerCluster.EventuallyAsync(async () =>
        {
            var request = AdminRequests.Elect(1, topic, 0);
            request.TimeoutMs = 20_000;
            using var client = await RawClient.ConnectAsync(Cluster.Brokers.First().KafkaEndpoints[0]);
            var response = await client.RoundTripAsync<ElectLeadersRequest, ElectLeadersResponse>(request, 2);
            return response.ReplicaElectionResults
                is [{ PartitionResult: [{ ErrorCode: ErrorCode.None or ErrorCode.ElectionNotNeeded }] }];
        });

    /// <summary>Appends one record to partition 0, as a new idempotent producer, and returns its offset.</summary>
    internal async Task<long> ProduceAsync(string topic)
    {
        var batch = Batches.Of(
            new RecordBatchOptions
            {
                ProducerId = ++_lastProducerId,
                ProducerEpoch = 0,
                BaseSequence = 0,
            },
            ["value"]
        );
        var offset = -1L;
        await BrokerCluster.EventuallyAsync(async () =>
        {
            var leader = Cluster.Brokers.FirstOrDefault(broker =>
                broker.Node.Host.TryGet(new TopicPartition(topic, 0), out var replica) && replica.Status.IsLeader
            );
            if (leader is null)
                return false;
            using var client = await RawClient.ConnectAsync(leader.KafkaEndpoints[0]);
            var response = await client.ProduceAsync(topic, batch);
            offset = response.BaseOffset;
            return response.ErrorCode == ErrorCode.None;
        });
        return offset;
    }

    public ValueTask DisposeAsync() => Cluster.DisposeAsync();
}
