using System.Text.Json;
using RaftLog.Client;
using RaftLog.Client.SchemaRegistry;
using RaftLog.Testing;

namespace RaftLog.Server.Tests.SchemaRegistry;

public class ClusterTests
{
    [Fact]
    public async Task Exactly_one_of_concurrent_incompatible_versions_is_accepted_and_survives_a_failover()
    {
        await using var cluster = await TestCluster.StartAsync(3, cancellationToken: Cancel);
        using var registry = new SchemaRegistryClient(cluster.SchemaRegistryUrl);
        for (var round = 1; round <= 5; round++)
        {
            var responses = await Task.WhenAll(
                cluster.Brokers.Select(
                    (broker, i) =>
                        new Rest(broker.SchemaRegistryUrl).SendAsync(
                            $"POST /subjects/s{round}/versions",
                            new { schema = RecordOf($"f{round}_{i}") }
                        )
                )
            );
            Assert.Equal(["error 409", "error 409", $"id {round} v1"], responses.Select(Rest.Summarize).Order());
        }

        await cluster[await cluster.LeaderOfAsync("__raftlog_schemas", cancellationToken: Cancel)].CrashAsync();

        Assert.Equal(6, await registry.RegisterAsync("s5", new(SchemaFormat.Avro, RecordOf()), ct: Cancel));
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task Validated_records_keep_their_order_through_an_outage_of_the_registry()
    {
        using var logs = new RecordingLogs();
        await using var cluster = await TestCluster.StartAsync(
            3,
            new() { LoggerFactory = logs, TopicDefaults = { ["default.replication.factor"] = "1" } },
            Cancel
        );
        await new Rest(cluster[1].SchemaRegistryUrl).RegisterAsync("t-value", Quoted("'bytes'"), "id 1 v1");
        await cluster.CreateTopicAsync("t", 1, ValidationTests.Validated, Cancel);
        var leader = await cluster.LeaderOfAsync("t", cancellationToken: Cancel);
        await using var client = new RaftLogClient(cluster[leader].BootstrapServers);
        await using var producer = client.CreateProducer<string, byte[]?>();
        await producer.SendAsync("t", "tombstone", null, ct: Cancel);

        cluster.Isolate(leader);
        var sends = Enumerable
            .Range(0, 5)
            .Select(i => producer.SendAsync("t", "k", [0, 0, 0, 0, 1, .. new byte[600_000]], ct: Cancel).AsTask())
            .ToList();
        await Waiting.UntilAsync(() => logs.Lines.Any(static line => line.Event == 6602));
        cluster.Heal();

        Assert.Equal([1, 2, 3, 4, 5], (await Task.WhenAll(sends)).Select(static sent => sent.Offset));
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_broker_without_a_quorum_returns_the_ids_that_it_has_cached()
    {
        await using var cluster = await TestCluster.StartAsync(3, cancellationToken: Cancel);
        var brokers = cluster.Brokers.Select(static broker => new Rest(broker.SchemaRegistryUrl)).ToList();
        await brokers[0].RegisterAsync("a", RecordOf(), "id 1 v1");
        var expected = await LookUpAsync("");
        await brokers[0].ExpectAsync("DELETE /subjects/other?permanent=true", "error 40401");
        await cluster.Time.AdvanceAsync(TimeSpan.FromSeconds(6));

        cluster.Isolate(1);
        cluster.Isolate(2);
        await Task.WhenAll(brokers.Select(static broker => broker.SendAsync("DELETE /subjects/other?permanent=true")));

        Assert.All(expected, static response => Assert.Contains("schema", response, StringComparison.Ordinal));
        Assert.Equal(expected, await LookUpAsync("?subject=a"));

        async Task<List<string>> LookUpAsync(string query) =>
            [
                .. (
                    await Task.WhenAll(brokers.Select(broker => broker.SendAsync("GET /schemas/ids/1" + query)))
                ).Select(Rest.Summarize),
            ];
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task No_broker_returns_a_deleted_schema_for_an_imported_id_during_an_outage()
    {
        await using var cluster = await TestCluster.StartAsync(3, cancellationToken: Cancel);
        var brokers = cluster.Brokers.Select(static broker => new Rest(broker.SchemaRegistryUrl)).ToList();
        var (id, deleted) = await CacheAndDeleteAsync();
        await brokers[0].SendAsync("PUT /mode", new { mode = "IMPORT" });
        await brokers[0].ExpectAsync("POST /subjects/b/versions", $"id {id} v1", new { schema = "\"int\"", id });
        await cluster.Time.AdvanceAsync(TimeSpan.FromSeconds(6));

        cluster.Isolate(1);
        cluster.Isolate(2);

        Assert.DoesNotContain(deleted, await LookUpAsync(id));

        // An election can leave a deletion unacknowledged, and only an acknowledged one clears the caches.
        async Task<(int Id, string Lookup)> CacheAndDeleteAsync()
        {
            var registered = await brokers[0].SendAsync("POST /subjects/a/versions", new { schema = RecordOf() });
            var id = registered.GetProperty("id").GetInt32();
            var lookup = (await LookUpAsync(id))[0];
            foreach (var line in (string[])["DELETE /subjects/a", "DELETE /subjects/a?permanent=true"])
            {
                var response = await brokers[0].SendAsync(line);
                if (Rest.Summarize(response) == "error 50002")
                    return await CacheAndDeleteAsync();
                Assert.True(response.ValueKind == JsonValueKind.Array, $"{line} returned {response}");
            }

            return (id, lookup);
        }

        Task<string[]> LookUpAsync(int id) =>
            Task.WhenAll(brokers.Select(async broker => $"{await broker.SendAsync($"GET /schemas/ids/{id}")}"));
    }
}
