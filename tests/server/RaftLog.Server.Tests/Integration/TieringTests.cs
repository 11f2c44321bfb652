using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Configuration;
using RaftLog.Server.Tests.AdminApi;
using RaftLog.Storage.Objects;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Integration;

/// <summary>Tiered storage in a directory, as Kafka clients and operators see it.</summary>
public sealed class TieringTests : IDisposable
{
    private const int Partitions = 3;

    private readonly DirectoryInfo _store = Directory.CreateTempSubdirectory("raftlog store ");

    public void Dispose() => _store.Delete(recursive: true);

    [Fact]
    public async Task Evicted_partitions_serve_every_offset_query_and_share_one_fetch()
    {
        await using var broker = await StartEvictedAsync();
        using var client = await RawClient.ConnectAsync(broker.KafkaEndpoints[0]);

        // By time, latest, earliest, largest timestamp, earliest local, latest tiered, earliest pending upload.
        foreach (var (timestamp, offset) in new[] { (0, 0), (-1, 1), (-2, 0), (-3, 0), (-4, 1), (-5, 0), (-6, 1) })
        {
            var query = new ListOffsetsRequest
            {
                Topics = [new() { Name = "t", Partitions = [new() { Timestamp = timestamp }] }],
            };
            var row = (await client.RoundTripAsync<ListOffsetsRequest, ListOffsetsResponse>(query, 11))
                .Topics[0]
                .Partitions[0];
            Assert.Equal((timestamp, ErrorCode.None, offset), (timestamp, row.ErrorCode, (int)row.Offset));
        }

        await Waiting.UntilAsync(async () =>
            await FetchAsync(client) is [{ Records.Length: > 0 }, { Records.Length: > 0 }, { Records.Length: > 0 }]
        );
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_fetch_that_the_store_outlasts_omits_its_partitions()
    {
        var store = new MemoryObjectStore();
        await using var broker = await StartEvictedAsync(new BrokerDependencies { ObjectStore = store });
        using var client = await RawClient.ConnectAsync(broker.KafkaEndpoints[0]);
        var recovery = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        store.Intercept = async (_, effect, cancellationToken) =>
        {
            await recovery.Task.WaitAsync(cancellationToken);
            effect();
        };
        using var api = new ApiClient(broker);

        var stalled = await FetchAsync(client);
        var browsed = await api.SendAsync("topics/t/records?partition=0");
        recovery.SetResult();

        Assert.Empty(stalled);
        browsed.AssertProblem(503, "object store is overloaded");
        await Waiting.UntilAsync(async () => await FetchAsync(client) is [{ Records.Length: > 0 }, _, _]);
    }

    [Fact]
    public async Task A_missing_object_is_a_retriable_error_of_its_own_partition()
    {
        await using var broker = await StartEvictedAsync();
        using var client = await RawClient.ConnectAsync(broker.KafkaEndpoints[0]);

        _store
            .GetFiles("*.log", SearchOption.AllDirectories)
            .Single(static file => file.Directory?.Name == "0")
            .Delete();

        await Waiting.UntilAsync(async () =>
            await FetchAsync(client)
                is [{ ErrorCode: ErrorCode.KafkaStorageError }, { Records.Length: > 0 }, { Records.Length: > 0 }]
        );
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_follower_serves_evicted_records_and_evicts_nothing_that_its_store_lacks()
    {
        await using var cluster = new BrokerCluster(3) { IsSteady = true };
        int[] ids = [1, 2, 3];
        await Task.WhenAll(ids.Select(id => cluster.StartAsync(id, options =>
                {
                    options.Node.Rack = $"r{id}";
                    options.TopicDefaults["local.retention.ms"] = "0";
                    options.Tiering.Url = new Uri(
                        Path.Combine(_store.FullName, id == 3 ? "wrong" : "right")
                    ).AbsoluteUri;
                    options.Tiering.UploadInterval = TimeSpan.FromSeconds(1);
                })));
        await cluster.CreateAsync("t", ids);
        await cluster.EverywhereAsync("t", static each => each is { Leader.Value: 1, State.InSync.Length: 3 });
        using var producer = await RawClient.ConnectAsync(cluster[1].KafkaEndpoints[0]);
        await producer.ProduceAsync("t", Batches.Of("a"));
        await Waiting.UntilAsync(() => cluster[2].Node.Host.Partitions.Single().Tiering.HasEvictedRecords);
        var misconfigured = cluster[3].Node.Host.Partitions.Single().Tiering;
        await Waiting.UntilAsync(() => misconfigured.Status.Problem is not null);

        Assert.False(misconfigured.HasEvictedRecords);
        await Waiting.UntilAsync(async () => (await FetchInRackAsync(3)).Values() is ["a"]);

        // A follower that loses an object after the eviction sends the consumer to the leader.
        var path = _store.GetFiles("*.log", SearchOption.AllDirectories).Single().FullName;
        File.Move(path, path + ".away");
        Assert.Equal(ErrorCode.NotLeaderOrFollower, (await FetchInRackAsync(2)).ErrorCode);
        File.Move(path + ".away", path);
        await Waiting.UntilAsync(async () => (await FetchInRackAsync(2)).Values() is ["a"]);

        async Task<FetchResponse.PartitionData> FetchInRackAsync(int id)
        {
            using var client = await RawClient.ConnectAsync(cluster[id].KafkaEndpoints[0]);
            var request = Batches.Fetch("t", 0, 0, int.MaxValue);
            request.RackId = $"r{id}";
            return (await client.RoundTripAsync<FetchRequest, FetchResponse>(request, 12)).Only();
        }
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_backup_is_incomplete_if_a_leader_has_another_store_than_the_controller()
    {
        await using var cluster = new BrokerCluster(3) { IsSteady = true };
        int[] ids = [1, 2, 3];
        await Task.WhenAll(ids.Select(id => cluster.StartAsync(id, options => options.Tiering.Url = UrlOf(id))));
        await cluster.CreateAsync("a", [1]);
        await cluster.CreateAsync("b", [2]);
        await cluster.EverywhereAsync("b", static each => each.Leader.Value == 2);
        using var api = new ApiClient(cluster[1]);

        var (_, receipt, _) = await api.SettledAsync("backups", "{}");

        Assert.Contains("the same tiering.url", receipt, StringComparison.Ordinal);

        string UrlOf(int id) => new Uri(Path.Combine(_store.FullName, $"{id}")).AbsoluteUri;
    }

    [Theory]
    [InlineData("https://bucket", null, "s3://bucket/prefix or file:///path")]
    [InlineData("file://relative", null, "s3://bucket/prefix or file:///path")]
    [InlineData("s3://bucket/../other", null, "s3://bucket/prefix or file:///path")]
    [InlineData("s3://bucket/prefix/", null, "needs credentials")]
    [InlineData("s3://bucket", "dummy", "needs credentials")]
    [InlineData(null, "dummy", "must be s3://bucket/prefix")]
    public void An_unusable_store_is_one_configuration_error(string? url, string? accessKey, string expected) =>
        Assert.Contains(
            expected,
            Assert.Single(BrokerOptionsChecks.Of(new() { Tiering = { Url = url, AccessKey = accessKey } })).ToString(),
            StringComparison.Ordinal
        );

    private static async Task<List<FetchResponse.PartitionData>> FetchAsync(RawClient client)
    {
        var partitions = Enumerable
            .Range(0, Partitions)
            .Select(static index => new FetchRequest.FetchPartition { Partition = index, PartitionMaxBytes = 1 << 20 });
        var request = new FetchRequest { Topics = [new() { Topic = "t", Partitions = [.. partitions] }] };
        var response = await client.RoundTripAsync<FetchRequest, FetchResponse>(request, 12);
        return [.. response.Responses.SelectMany(static topic => topic.Partitions)];
    }

    private async Task<BrokerServer> StartEvictedAsync(BrokerDependencies? dependencies = null)
    {
        var options = new BrokerOptions
        {
            Node = { DataDir = NodeOptions.InMemoryDataDir },
            Listeners = [new() { Port = 0 }],
            Admin = { Port = 0 },
            Tiering = { Url = new Uri(_store.FullName).AbsoluteUri, UploadInterval = TimeSpan.FromSeconds(1) },
        };
        var broker = await BrokerServer.StartAsync(options, dependencies, TestContext.Current.CancellationToken);
        using var api = new ApiClient(broker);
        await api.SendAsync(
            "topics",
            $$"""{"name":"t","partitions":{{Partitions}},"configs":{"local.retention.ms":"0"} }"""
        );
        for (var index = 0; index < Partitions; index++)
            await api.SendAsync("topics/t/records", $$"""{"partition":{{index}}}""");
        await Waiting.UntilAsync(() =>
            broker.Node.Host.Partitions.Count(static each => each.Tiering.HasEvictedRecords) == Partitions
        );
        return broker;
    }
}
