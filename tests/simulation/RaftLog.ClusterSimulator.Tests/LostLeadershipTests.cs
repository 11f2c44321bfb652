using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.ClusterSimulator.Tests;

public sealed class LostLeadershipTests
{
    /// <summary>
    /// Clients follow a leader hint immediately. A former leader that named itself would cause a retry loop without
    /// backoff.
    /// </summary>
    [Fact]
    public Task A_leader_that_lost_its_followers_does_not_redirect_clients_to_itself() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3, hasLongTimeouts: true);
            using var setUp = cluster[1].Connect();
            var create = new CreateTopicsRequest
            {
                Topics =
                [
                    new CreateTopicsRequest.CreatableTopic
                    {
                        Name = "t",
                        NumPartitions = 1,
                        ReplicationFactor = 3,
                    },
                ],
                TimeoutMs = 20_000,
            };
            Assert.Equal(
                ErrorCode.None,
                (await setUp.RoundTripAsync<CreateTopicsRequest, CreateTopicsResponse>(create, 6)).Topics[0].ErrorCode
            );
            var leader = -1;
            await EventuallyAsync(() =>
                cluster.Brokers.All(b =>
                    b.Member.Metadata.Image.TopicsByName.TryGetValue("t", out var topic)
                    && (leader = topic.Partitions[0].State.Leader.Value) > 0
                    && leader == cluster.Image(1).TopicsByName["t"].Partitions[0].State.Leader.Value
                )
            );
            var group = cluster.Image(leader).TopicsByName["t"].GroupOf(0);
            Assert.True(cluster[leader].Node.Partitions.TryGet(group, out var replica));

            foreach (var other in (int[])[1, 2, 3])
            {
                if (other != leader)
                    cluster.Kill(other);
            }

            // The group may have quiesced before its followers died. Such a leader keeps its role until a request
            // wakes it.
            Assert.Null(await replica.ConfirmReadAsync());
            await EventuallyAsync(() => !replica.Status.IsLeader);
            using var client = cluster[leader].Connect();
            var produced = await client.RoundTripAsync<ProduceRequest, ProduceResponse>(
                Batches.Produce("t", 0, BatchOf("a")),
                10
            );

            Assert.Equal(
                (ErrorCode.NotLeaderOrFollower, -1, -1),
                (
                    produced.Only().ErrorCode,
                    produced.Only().CurrentLeader.LeaderId,
                    produced.Only().CurrentLeader.LeaderEpoch
                )
            );
            Assert.Empty(produced.NodeEndpoints);
        });

    [Fact]
    public Task A_quiesced_leader_without_followers_steps_down_when_a_consumer_keeps_fetching() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            await cluster.CreateAsync("t", 1, 2, 3);
            var group = cluster.Image(1).TopicsByName["t"].GroupOf(0);
            Assert.True(cluster[1].Node.Partitions.TryGet(group, out var replica));
            await EventuallyAsync(() => replica.Status.IsLeader && cluster[1].Node.Host.QuiescedCount > 0);
            using var client = cluster[1].Connect();

            cluster.Kill(2, 3);

            await EventuallyAsync(async () =>
                (await client.RoundTripAsync<FetchRequest, FetchResponse>(Batches.Fetch("t", 0, 0), 12))
                    .Only()
                    .ErrorCode == ErrorCode.NotLeaderOrFollower
            );
        });

    /// <summary>
    /// After a restart, a trim counts only once the new leader has committed. An earlier offset would be out of range
    /// in the next fetch, and a consumer that has sought to the beginning could then reset to the end.
    /// </summary>
    [Fact]
    public Task A_new_leader_reports_no_earliest_offset_below_an_acknowledged_trim() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            await cluster.CreateAsync("t", 1, 2, 3);
            await cluster.ProduceAsync("t");
            await cluster.ProduceAsync("t");
            await cluster.Operator.TrimAsync(new("t", 0), before: 1);
            cluster.Kill(1, 2, 3);
            await cluster.StartAllAsync(1, 2, 3);
            var request = new ListOffsetsRequest
            {
                ReplicaId = -1,
                Topics = [new() { Name = "t", Partitions = [new() { Timestamp = -2 }] }],
            };

            // Slow disks lengthen the time between the election and the first commit.
            foreach (var id in (int[])[1, 2, 3])
                cluster.MachineOf(id).DiskLatencyMsMax = 100;
            var reported = await Task.WhenAny(cluster.Brokers.Select(FirstReportedAsync)).Unwrap().WithTimeoutAsync();

            Assert.Equal(1, reported);

            async Task<long> FirstReportedAsync(ScenarioBroker broker)
            {
                using var client = broker.Connect();
                while (true)
                {
                    var response = await client.RoundTripAsync<ListOffsetsRequest, ListOffsetsResponse>(request, 7);
                    if (response.Topics[0].Partitions[0] is { ErrorCode: ErrorCode.None } row)
                        return row.Offset;
                }
            }
        });
}
