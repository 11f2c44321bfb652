using System.Net;
using System.Text.Json;
using RaftLog.Admin.Models;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Storage.Objects;

namespace RaftLog.ClusterSimulator.Tests;

/// <summary>Tiered storage with an object store that is slow, or that differs between the brokers.</summary>
public sealed class TieringTests
{
    private const int Partitions = 3;

    [Fact]
    public Task A_fetch_that_the_store_outlasts_omits_its_partitions() =>
        SimulateAsync(async () =>
        {
            var store = new MemoryObjectStore();
            var broker = await StartAsync(new ScenarioCluster(seeds: 0), 1, store);
            using var client = broker.Connect();
            await client.CreateTopicAsync("t", Partitions);
            for (var index = 0; index < Partitions; index++)
                await client.ProduceAsync("t", BatchOf("a"), partition: index);
            await EventuallyAsync(() =>
                broker.Node.Host.Partitions.Count(static each => each.Tiering.HasEvictedRecords) == Partitions
            );
            var recovery = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            store.Intercept = async (_, effect, cancellationToken) =>
            {
                await recovery.Task.WaitAsync(cancellationToken);
                effect();
            };

            var stalled = await FetchAsync(client);
            var browsed = await broker.SendAsync(HttpMethod.Get, "/api/v1/topics/t/records?partition=0");
            recovery.SetResult();

            Assert.Empty(stalled);
            Assert.Equal(
                (HttpStatusCode.ServiceUnavailable, "application/problem+json"),
                (browsed.Status, browsed.ContentType)
            );
            var problem = JsonSerializer.Deserialize(browsed.Text, ApiJson.Default.ProblemAnswer);
            Assert.Equal(503, problem?.Status);
            Assert.Contains("object store is overloaded", problem?.Detail, StringComparison.Ordinal);
            await EventuallyAsync(async () => await FetchAsync(client) is [{ Records.Length: > 0 }, _, _]);
        });

    [Fact]
    public Task The_age_of_an_evicted_unread_record_is_a_lower_bound_that_needs_no_read_of_the_store() =>
        SimulateAsync(async () =>
        {
            var (store, cluster) = (new MemoryObjectStore(), new ScenarioCluster(seeds: 0));
            var broker = await StartAsync(cluster, 1, store);
            await cluster.Operator.CreateTopicAsync("t", partitions: 1, replicas: 1);
            await cluster.ProduceAsync("t");
            await cluster.Operator.CommitAsync("g", new("t", 0), 0);
            await CurrentWorld.DelayAsync(TimeSpan.FromMinutes(2));
            Assert.Contains(broker.Node.Host.Partitions, static each => each.Tiering.HasEvictedRecords);
            store.Intercept = static (_, _, cancellationToken) =>
                new TaskCompletionSource().Task.WaitAsync(cancellationToken);

            var (_, text) = await broker.GetAsync("/metrics");

            Assert.Matches("""raftlog_group_lag_seconds\{group="g",exact="false"\} 12\d""", text);
        });

    [Fact]
    public Task A_follower_serves_evicted_records_and_evicts_nothing_that_its_store_lacks() =>
        SimulateAsync(async () =>
        {
            var cluster = new ScenarioCluster(3);
            int[] ids = [1, 2, 3];
            var store = new MemoryObjectStore();
            await Task.WhenAll(ids.Select(id => StartAsync(cluster, id, id == 3 ? new MemoryObjectStore() : store)));
            await cluster.CreateAsync("t", ids);
            await cluster.EverywhereAsync("t", static each => each is { Leader.Value: 1, State.InSync.Length: 3 });
            using var producer = cluster[1].Connect();
            await producer.ProduceAsync("t", BatchOf("a"));
            await EventuallyAsync(() => cluster[2].Node.Host.Partitions.Single().Tiering.HasEvictedRecords);
            var misconfigured = cluster[3].Node.Host.Partitions.Single().Tiering;
            await EventuallyAsync(() => misconfigured.Status.Problem is not null);

            Assert.False(misconfigured.HasEvictedRecords);
            await EventuallyAsync(async () => (await FetchInRackAsync(3)).Values() is ["a"]);

            // A follower that loses an object after the eviction sends the consumer to the leader.
            var (key, content) = store.Objects.Single(static each =>
                each.Key.EndsWith(".log", StringComparison.Ordinal)
            );
            store.Objects.TryRemove(key, out _);
            Assert.Equal(ErrorCode.NotLeaderOrFollower, (await FetchInRackAsync(2)).ErrorCode);
            store.Objects[key] = content;
            await EventuallyAsync(async () => (await FetchInRackAsync(2)).Values() is ["a"]);

            async Task<FetchResponse.PartitionData> FetchInRackAsync(int id)
            {
                using var client = cluster[id].Connect();
                var request = Batches.Fetch("t", 0, 0, int.MaxValue);
                request.RackId = $"r{id}";
                return (await client.RoundTripAsync<FetchRequest, FetchResponse>(request, 12)).Only();
            }
        });

    [Fact]
    public Task A_backup_is_incomplete_if_a_leader_has_another_store_than_the_controller() =>
        SimulateAsync(async () =>
        {
            var cluster = new ScenarioCluster(3);
            int[] ids = [1, 2, 3];
            await Task.WhenAll(ids.Select(id => StartAsync(cluster, id, new MemoryObjectStore())));
            await cluster.CreateAsync("a", [1]);
            await cluster.CreateAsync("b", [2]);
            await cluster.EverywhereAsync("b", static each => each.Leader.Value == 2);

            var receipt = "";
            await EventuallyAsync(async () =>
            {
                (var status, receipt, _) = await cluster[1].SendAsync(HttpMethod.Post, "/api/v1/backups", "{}");
                return status != HttpStatusCode.ServiceUnavailable;
            });

            Assert.Contains("the same tiering.url", receipt, StringComparison.Ordinal);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_backup_fails_if_the_store_drops_or_corrupts_the_metadata(bool drops) =>
        SimulateAsync(async () =>
        {
            var store = new MemoryObjectStore();
            store.Intercept = (operation, effect, _) =>
            {
                if (!drops || operation != ObjectOperation.Put)
                    effect();
                foreach (var each in store.Objects.Where(static each => Path.GetExtension(each.Key) == ".metadata"))
                    Array.Clear(each.Value);
                return Task.CompletedTask;
            };
            var broker = await StartAsync(new ScenarioCluster(seeds: 0), 1, store);
            using var client = broker.Connect();
            await client.CreateTopicAsync("t", 1);

            var response = await broker.SendAsync(HttpMethod.Post, "/api/v1/backups", "{}");

            Assert.Matches("does not return its bytes.*tiering.endpoint", response.Text);
            Assert.Equal(HttpStatusCode.ServiceUnavailable, response.Status);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_backup_outlasts_a_controller_that_stalls_or_fails(bool stalls) =>
        SimulateAsync(async () =>
        {
            var (cluster, store) = (new ScenarioCluster(3), new MemoryObjectStore());
            int[] ids = [1, 2, 3];
            await Task.WhenAll(ids.Select(id => StartAsync(cluster, id, store)));
            await cluster.CreateAsync("t", ids);
            var controller = await cluster.ControllerAsync();
            var asked = ids.First(id => id != controller);
            if (stalls)
            {
                foreach (var id in ids.Except([asked]))
                    cluster.MachineOf(id).Pause(TimeSpan.FromSeconds(5));
                await EventuallyAsync(() => cluster[asked].Member.Metadata.Controller.IsNone);
            }
            else
            {
                cluster.Kill(controller);
            }

            var response = await cluster[asked].SendAsync(HttpMethod.Post, "/api/v1/backups", "{}");

            Assert.True(response.Status == HttpStatusCode.OK, response.Text);
            Assert.Equal(0, JsonSerializer.Deserialize(response.Text, ApiJson.Default.BackupReceipt)?.Incomplete.Count);
        });

    private static Task<ScenarioBroker> StartAsync(ScenarioCluster cluster, int id, MemoryObjectStore store)
    {
        cluster.MachineOf(id).OwnStore = store;
        return cluster.StartAsync(id, options =>
        {
            options.Node.Rack = $"r{id}";
            options.TopicDefaults["local.retention.ms"] = "0";
            options.Tiering = new() { Url = "file:///store", UploadInterval = TimeSpan.FromSeconds(1) };
        });
    }

    private static async Task<List<FetchResponse.PartitionData>> FetchAsync(RawClient client)
    {
        var partitions = Enumerable
            .Range(0, Partitions)
            .Select(static index => new FetchRequest.FetchPartition { Partition = index, PartitionMaxBytes = 1 << 20 });
        var request = new FetchRequest { Topics = [new() { Topic = "t", Partitions = [.. partitions] }] };
        var response = await client.RoundTripAsync<FetchRequest, FetchResponse>(request, 12);
        return [.. response.Responses.SelectMany(static topic => topic.Partitions)];
    }
}
