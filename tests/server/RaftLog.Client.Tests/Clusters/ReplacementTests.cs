using RaftLog.Primitives;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Client.Tests.Clusters;

/// <summary>Reassignments, leader changes and voter changes on in-process brokers.</summary>
public class ReplacementTests
{
    private static readonly TopicPartition Partition = new("t", 0);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_new_broker_replaces_another_as_replica_and_voter_before_it_is_unregistered()
    {
        await using var cluster = await BrokerCluster.FormedAsync(3);
        await using var client = new RaftLogClient(cluster[1].BootstrapServers);
        var admin = client.Admin;
        await admin.CreateTopicAsync(new("t") { Partitions = 1, ReplicationFactor = 3 }, ct: Ct);
        await cluster.StartAsync(4);

        await admin.ReassignPartitionsAsync(
            new Dictionary<TopicPartition, IReadOnlyList<int>> { [Partition] = [4, 1, 2] },
            Ct
        );
        await Waiting.UntilAsync(async () => (await admin.ListReassignmentsAsync(Ct)).Count == 0);
        await Waiting.UntilAsync(async () =>
        {
            await admin.ElectPreferredLeadersAsync([Partition], Ct);
            return (await admin.DescribeTopicAsync("t", Ct)).Partitions[0] is { Leader: 4, Replicas: [4, 1, 2] };
        });

        var quorum = await admin.DescribeQuorumAsync(Ct);
        await Waiting.UntilAsync(async () => (quorum = await admin.DescribeQuorumAsync(Ct)).Observers.Count == 1);
        await admin.AddVoterAsync(new NewVoter(4, quorum.Observers[0].DirectoryId), Ct);
        await admin.RemoveVoterAsync(3, quorum.Voters[2].DirectoryId, Ct);
        await Waiting.UntilAsync(async () =>
            (await admin.DescribeQuorumAsync(Ct)).Voters is [{ Id: 1 }, { Id: 2 }, { Id: 4 }]
        );

        await cluster.StopAsync(3);
        await Waiting.UntilAsync(async () => (await admin.DescribeClusterAsync(Ct)).Brokers[2].IsFenced);
        await admin.UnregisterBrokerAsync(3, Ct);
        await Waiting.UntilAsync(async () =>
            (await admin.DescribeClusterAsync(Ct)).Brokers is [{ Id: 1 }, { Id: 2 }, { Id: 4 }]
        );
    }

    [Fact]
    public async Task A_reassignment_to_an_offline_broker_is_listed_until_cancelled()
    {
        await using var cluster = await BrokerCluster.FormedAsync(3);
        await using var client = new RaftLogClient(
            string.Join(',', cluster.Brokers.Select(static b => b.BootstrapServers))
        );
        await client.Admin.CreateTopicAsync(new("t") { Partitions = 1, ReplicationFactor = 1 }, ct: Ct);
        var home = (await client.Admin.DescribeTopicAsync("t", Ct)).Partitions[0].Replicas[0];
        var away = (home % 3) + 1;
        await cluster.StopAsync(away);

        await client.Admin.ReassignPartitionsAsync(
            new Dictionary<TopicPartition, IReadOnlyList<int>> { [Partition] = [away] },
            Ct
        );
        var move = (await client.Admin.ListReassignmentsAsync(Ct))[Partition];
        await client.Admin.CancelReassignmentsAsync([Partition], Ct);

        Assert.Equal((away, home), (Assert.Single(move.Adding), Assert.Single(move.Removing)));
        await Waiting.UntilAsync(async () => (await client.Admin.ListReassignmentsAsync(Ct)).Count == 0);
        await Waiting.UntilAsync(async () =>
            (await client.Admin.DescribeTopicAsync("t", Ct)).Partitions[0].Replicas.SequenceEqual([home])
        );
    }
}
