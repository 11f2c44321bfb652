using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Configuration;
using RaftLog.Server.Tests.AdminApi;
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

    private async Task<BrokerServer> StartEvictedAsync()
    {
        var options = new BrokerOptions
        {
            Node = { DataDir = NodeOptions.InMemoryDataDir },
            Listeners = [new() { Port = 0 }],
            Admin = { Port = 0 },
            Tiering = { Url = new Uri(_store.FullName).AbsoluteUri, UploadInterval = TimeSpan.FromSeconds(1) },
        };
        var broker = await BrokerServer.StartAsync(options, dependencies: null, TestContext.Current.CancellationToken);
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
