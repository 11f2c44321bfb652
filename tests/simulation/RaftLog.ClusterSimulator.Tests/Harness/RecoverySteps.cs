using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Records;
using RaftLog.Server.Cluster.Recovery;

namespace RaftLog.ClusterSimulator.Tests.Harness;

/// <summary>The operator's steps in docs/operating/lost-majority.md, for a cluster of three seeds.</summary>
internal static class RecoverySteps
{
    internal static void MoveToNewDisk(this ScenarioCluster cluster, int id) =>
        cluster.Mount(id, cluster.DiskOf(id).Copy());

    internal static MetadataCopy Inspect(this ScenarioCluster cluster, int id) =>
        MetadataRecovery.Inspect(cluster.DiskOf(id), $"node-{id}");

    internal static Term Recover(this ScenarioCluster cluster, int id) =>
        MetadataRecovery.Recover(cluster.DiskOf(id), $"node-{id}", Clock.GetUtcNow(), SeededRandom);

    internal static IReadOnlyList<string> Quarantined(this ScenarioCluster cluster, int id) =>
        cluster.DiskOf(id).ListDirectories("quarantine");

    /// <summary>
    /// Acts as the host of a running broker: waits until the broker asks for a restart, and restarts it.
    /// </summary>
    internal static async Task RestartWhenSupersededAsync(this ScenarioCluster cluster, int id)
    {
        await Assert.ThrowsAsync<MetadataSupersededException>(() => cluster[id].Completion.WithTimeoutAsync());
        Assert.False(cluster[id].Member.Metadata.IsController);
        cluster.Kill(id);
        await cluster.StartAllAsync(id);
    }

    /// <summary>Waits until every broker is in the recovered history, and sees the three seeds as voters.</summary>
    internal static Task AllSeedsVoteAsync(this ScenarioCluster cluster, Term recovered) =>
        EventuallyAsync(() =>
            cluster.Brokers.All(broker =>
                broker.Member.Metadata.Status is { ChangesVoters: false } status
                && status.Term > recovered
                && !recovered.IsInOtherHistoryThan(status.Term)
                && status.Configuration.Voters.Select(static voter => voter.Node.Value).Order().SequenceEqual([1, 2, 3])
            )
        );

    /// <summary>Repeats the unclean election of partition 0 until the partition has a leader.</summary>
    internal static Task ElectUncleanAsync(this ScenarioCluster cluster, string topic) =>
        EventuallyAsync(async () =>
        {
            var request = UncleanElectionOf(topic);
            using var client = cluster.Brokers.First().Connect();
            var response = await client.RoundTripAsync<ElectLeadersRequest, ElectLeadersResponse>(request, 2);
            return response.ReplicaElectionResults
                is [{ PartitionResult: [{ ErrorCode: ErrorCode.None or ErrorCode.ElectionNotNeeded }] }];
        });

    /// <summary>Appends one record to partition 0, as a new idempotent producer, and returns its offset.</summary>
    internal static async Task<long> ProduceAsync(this ScenarioCluster cluster, string topic, string value = "value")
    {
        var batch = BatchOf(
            new RecordBatchOptions
            {
                ProducerId = cluster.NewProducerId(),
                ProducerEpoch = 0,
                BaseSequence = 0,
            },
            value
        );
        var offset = -1L;
        await EventuallyAsync(async () =>
        {
            if (cluster.LeaderOf(topic) is not { } leader)
                return false;
            using var client = leader.Connect();
            var response = await client.ProduceAsync(topic, batch);
            offset = response.BaseOffset;
            return response.ErrorCode == ErrorCode.None;
        });
        return offset;
    }

    /// <summary>The running broker that leads partition 0, if there is one.</summary>
    internal static ScenarioBroker? LeaderOf(this ScenarioCluster cluster, string topic) =>
        cluster.Brokers.FirstOrDefault(broker =>
            broker.Node.Host.TryGet(new TopicPartition(topic, 0), out var replica) && replica.Status.IsLeader
        );

    internal static ElectLeadersRequest UncleanElectionOf(string topic) =>
        new()
        {
            ElectionType = 1,
            TopicPartitions = [new() { Topic = topic, Partitions = [0] }],
            TimeoutMs = 20_000,
        };

    internal static async Task MoveAsync(this ScenarioCluster cluster, TopicPartition name, params int[] brokers)
    {
        var moved = await cluster.DecideAsync(m =>
            m.DecideReassign([new(name.Topic, name.Partition, [.. brokers])], true)
        );
        Assert.Equal(ErrorCode.None, moved[0].Error);
        await EventuallyAsync(() =>
            cluster.Image(2).TopicsByName[name.Topic].Partitions[name.Partition] is { HasTarget: false } partition
            && partition.Assignment.Select(static r => r.Node.Value).SequenceEqual(brokers)
        );
    }

    /// <summary>Kills brokers, and waits until the controller has noticed.</summary>
    internal static async Task LoseAsync(this ScenarioCluster cluster, params int[] brokers)
    {
        cluster.Kill(brokers);
        await EventuallyAsync(() =>
            cluster.Brokers.All(b => brokers.All(id => b.Member.Metadata.Image.Brokers[id].IsFenced))
        );
    }
}
