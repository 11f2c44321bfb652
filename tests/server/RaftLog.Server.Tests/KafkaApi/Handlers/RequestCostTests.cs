using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Security.Authorization;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.KafkaApi.Handlers;

/// <summary>
/// CPU time, allocated memory and response size of each API's largest requests. It runs alone, because it measures the
/// whole process.
/// </summary>
[Collection(nameof(RequestCostTests))]
[CollectionDefinition(nameof(RequestCostTests), DisableParallelization = true)]
public sealed class RequestCostTests
{
    /// <summary>Lower than the default, and high enough to expose quadratic work.</summary>
    private const int ElementsMax = 25_000;

    private const int Partitions = 20;

    /// <summary>Several times the highest measured cost.</summary>
    private static readonly TimeSpan CpuTimeMax = ElementsMax * TimeSpan.FromMicroseconds(100);

    /// <summary>Limits in bytes per element.</summary>
    private static readonly Dictionary<ApiKey, (int Allocated, int Response)> Limits = new()
    {
        [ApiKey.Produce] = (2000, 150),
        [ApiKey.Fetch] = (1500, 50),
        [ApiKey.ListOffsets] = (1500, 100),
        [ApiKey.Metadata] = (2000, 100),
        [ApiKey.OffsetCommit] = (2000, 100),
        [ApiKey.OffsetFetch] = (3000, 100),
        [ApiKey.FindCoordinator] = (2000, 150),
        [ApiKey.JoinGroup] = (1500, 10),
        [ApiKey.Heartbeat] = (100, 10),
        [ApiKey.LeaveGroup] = (1000, 50),
        [ApiKey.SyncGroup] = (1000, 10),
        [ApiKey.DescribeGroups] = (2500, 200),
        [ApiKey.ListGroups] = (1000, 10),
        [ApiKey.SaslHandshake] = (100, 10),
        [ApiKey.ApiVersions] = (100, 10),
        [ApiKey.CreateTopics] = (2500, 200),
        [ApiKey.DeleteTopics] = (3000, 150),
        [ApiKey.DeleteRecords] = (1500, 100),
        [ApiKey.InitProducerId] = (100, 10),
        [ApiKey.OffsetForLeaderEpoch] = (1500, 100),
        [ApiKey.AddPartitionsToTxn] = (3000, 100),
        [ApiKey.AddOffsetsToTxn] = (100, 10),
        [ApiKey.EndTxn] = (100, 10),
        [ApiKey.WriteTxnMarkers] = (2000, 100),
        [ApiKey.TxnOffsetCommit] = (2000, 100),
        [ApiKey.DescribeAcls] = (100, 10),
        [ApiKey.CreateAcls] = (2000, 50),
        [ApiKey.DeleteAcls] = (2000, 50),
        [ApiKey.DescribeConfigs] = (2000, 150),
        [ApiKey.AlterConfigs] = (2500, 200),
        [ApiKey.AlterReplicaLogDirs] = (1500, 100),
        [ApiKey.DescribeLogDirs] = (1500, 10),
        [ApiKey.SaslAuthenticate] = (100, 10),
        [ApiKey.CreatePartitions] = (2000, 150),
        [ApiKey.DeleteGroups] = (2000, 100),
        [ApiKey.ElectLeaders] = (1500, 300),
        [ApiKey.IncrementalAlterConfigs] = (2500, 200),
        [ApiKey.AlterPartitionReassignments] = (1500, 300),
        [ApiKey.ListPartitionReassignments] = (1500, 10),
        [ApiKey.OffsetDelete] = (2000, 100),
        [ApiKey.DescribeClientQuotas] = (1500, 10),
        [ApiKey.AlterClientQuotas] = (1500, 150),
        [ApiKey.DescribeUserScramCredentials] = (2000, 200),
        [ApiKey.AlterUserScramCredentials] = (2000, 100),
        [ApiKey.DescribeQuorum] = (1500, 100),
        [ApiKey.UpdateFeatures] = (1500, 10),
        [ApiKey.DescribeCluster] = (100, 10),
        [ApiKey.DescribeProducers] = (1500, 100),
        [ApiKey.UnregisterBroker] = (100, 10),
        [ApiKey.DescribeTransactions] = (2500, 100),
        [ApiKey.ListTransactions] = (1500, 100),
        [ApiKey.ConsumerGroupHeartbeat] = (2000, 10),
        [ApiKey.ConsumerGroupDescribe] = (2500, 200),
        [ApiKey.ListConfigResources] = (100, 10),
        [ApiKey.DescribeTopicPartitions] = (3000, 100),
        [ApiKey.ShareGroupHeartbeat] = (2000, 10),
        [ApiKey.ShareGroupDescribe] = (2500, 200),
        [ApiKey.ShareFetch] = (2500, 100),
        [ApiKey.ShareAcknowledge] = (2500, 100),
        [ApiKey.AddRaftVoter] = (1500, 10),
        [ApiKey.RemoveRaftVoter] = (100, 10),
        [ApiKey.DescribeShareGroupOffsets] = (5000, 200),
        [ApiKey.AlterShareGroupOffsets] = (3000, 200),
        [ApiKey.DeleteShareGroupOffsets] = (3000, 200),
    };

    public static TheoryData<ApiKey> Rows => [.. Limits.Keys];

    [Fact]
    public async Task Every_served_api_has_a_row()
    {
        await using var broker = await TestBroker.StartAsync();

        Assert.Equal(broker.Connections.Apis.All.Select(static api => api.Key), Limits.Keys.Order());
    }

    [Theory]
    [MemberData(nameof(Rows))]
    [Slow(SlowBecause.Exhaustive)]
    public async Task The_largest_requests_stay_within_the_limits(ApiKey api)
    {
        await using var denying = await StartAsync(isAuthorized: false);
        List<Cost> costs = [];
        var versions = MessageTable.Get(api).Versions;
        foreach (var version in new[] { versions.Lowest, versions.Highest }.Distinct())
        {
            await using var broker = await StartAsync(isAuthorized: true);
            foreach (
                var (shape, frame) in new LargestRequests(
                    api,
                    version,
                    broker.Cluster.Image.TopicsByName[LargestRequests.Name].Id,
                    ElementsMax
                ).All()
            )
            {
                costs.Add(await MeasureAsync(broker, shape, frame));
                costs.Add(await MeasureAsync(denying, $"{shape} denied", frame));
            }
        }

        foreach (var cost in costs)
            TestContext.Current.TestOutputHelper?.WriteLine(cost.ToString());
        Assert.DoesNotContain(costs, cost =>
            cost.Allocated > Limits[api].Allocated || cost.Response > Limits[api].Response || cost.CpuTime > CpuTimeMax
        );
    }

    private static async Task<Cost> MeasureAsync(TestBroker broker, string shape, ReadOnlyMemory<byte> frame)
    {
        using var client = await broker.ConnectAsync();
        var (allocated, cpuTime) = (GC.GetTotalAllocatedBytes(precise: true), Environment.CpuUsage.TotalTime);
        await client.SendRawAsync(frame);
        var responseBytes = (await client.ReadFrameAsync())?.Length ?? 0;
        allocated = GC.GetTotalAllocatedBytes(precise: true) - allocated - responseBytes; // the client's buffer
        cpuTime = Environment.CpuUsage.TotalTime - cpuTime;

        // The decoder rejects a request whose objects are more than 16 times its size.
        Assert.True(
            responseBytes > 0 || RequestDecoder.TryDecode(frame[sizeof(int)..], out _, out _) == DecodeStatus.Malformed,
            $"{shape} got no response."
        );
        return new Cost(shape, allocated / ElementsMax, responseBytes / ElementsMax, cpuTime);
    }

    /// <summary>An authorized client finds a topic with a record, and a group with large offset metadata.</summary>
    private static async Task<TestBroker> StartAsync(bool isAuthorized)
    {
        var broker = await TestBroker.StartAsync(
            new TestBrokerOptions
            {
                Connections = static limits => limits with { RequestElementsMax = ElementsMax },
                // The limits exclude the audit log, which formats a line for each changed resource.
                Handlers = static services => services with { Audit = null },
                Authorizer = new AclAuthorizer(
                    static () => Coordination.Metadata.MetadataImage.Empty.Acls,
                    isAuthorized ? ["User:ANONYMOUS"] : []
                ),
                Alter = static options =>
                {
                    options.AutoCreateTopics = false;
                    options.Groups["offsets.topic.num.partitions"] = "1";
                    options.Transactions["transaction.state.log.num.partitions"] = "1";
                },
            }
        );
        if (!isAuthorized)
            return broker;
        var name = LargestRequests.Name;
        using var client = await broker.ConnectAsync();
        await client.CreateTopicAsync(name, Partitions);
        await client.ProduceAsync(name, Batches.Of("x"));
        await client.RoundTripAsync(ApiKey.FindCoordinator, new FindCoordinatorRequest { Key = name }, 3);
        await client.RoundTripAsync(ApiKey.FindCoordinator, new FindCoordinatorRequest { Key = name, KeyType = 1 }, 3);
        var offsets = Enumerable
            .Range(0, Partitions)
            .Select(static index => new OffsetCommitRequest.Partition
            {
                PartitionIndex = index,
                CommittedMetadata = new('m', 1000),
            });
        var committed = await client.RoundTripAsync<OffsetCommitRequest, OffsetCommitResponse>(
            new() { GroupId = name, Topics = [new() { Name = name, Partitions = [.. offsets] }] },
            8
        );
        Assert.Equal(ErrorCode.None, committed.Topics[0].Partitions[0].ErrorCode);
        return broker;
    }

    private sealed record Cost(string Shape, long Allocated, long Response, TimeSpan CpuTime);
}
