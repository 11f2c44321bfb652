using System.Text.Json;
using RaftLog.Admin;
using RaftLog.Admin.Models;
using RaftLog.ClusterSimulator.Clients;
using RaftLog.Configs;
using RaftLog.Primitives;
using RaftLog.Server.Configuration;

namespace RaftLog.ClusterSimulator.Tests;

/// <summary>A standby that has faults of its own when its primary is lost.</summary>
public sealed class StandbyTests
{
    private const string Group = "billing";
    private const string Force = """{"force":true}""";
    private const string Subjects = """["orders-value"]""";
    private const long LogStart = 3;

    private static readonly TopicPartition Orders = new("orders", 0);

    [Fact]
    public Task A_restarted_controller_knows_the_last_checkpoint_of_a_lost_source() =>
        SimulateAsync(async () =>
        {
            var (primary, standby) = await StartMirrorAsync();
            var first = await ReadCheckpointAsync(standby);
            await EventuallyAsync(async () => await ReadCheckpointAsync(standby) > first);
            primary.Kill(1);
            await CurrentWorld.DelayAsync(TimeSpan.FromMinutes(1));
            var last = await ReadCheckpointAsync(standby);

            standby.Kill(1, 2, 3);
            await standby.StartAllAsync(1, 2, 3);

            Assert.True(last > first);
            Assert.Equal(last, await ReadCheckpointAsync(standby));
        });

    [Theory]
    [InlineData(null)]
    [InlineData("q1Sh-9_ISia_zwGINzRvyQ")]
    public Task An_empty_cluster_at_the_address_of_the_primary_deletes_no_subject(string? clusterId) =>
        SimulateAsync(async () =>
        {
            var (primary, standby) = await StartWithRegistryAsync(clusterId);
            await EventuallyAsync(async () =>
                (await SendAsync(primary, new("PUT", "/config", """{"compatibility":"FULL"}""")))?.Contains(
                    "FULL",
                    StringComparison.Ordinal
                ) == true
            );
            await RegisterAsync(primary, standby);

            primary.Kill(1);
            primary.Wipe(1);
            await primary.StartAsync(1, WithRegistry);
            await CurrentWorld.DelayAsync(TimeSpan.FromSeconds(70));

            Assert.Equal(("[]", Subjects), (await ListSubjectsAsync(primary), await ListSubjectsAsync(standby)));
            Assert.Contains("FULL", await SendAsync(standby, new("GET", "/config")), StringComparison.Ordinal);
        });

    [Fact]
    public Task After_a_rollback_of_the_primary_only_the_deletions_that_the_mirror_sees_are_followed() =>
        SimulateAsync(async () =>
        {
            var (primary, standby) = await StartWithRegistryAsync();
            await primary.StopAsync(1);
            var copy = primary.DiskOf(1).Copy();
            await primary.StartAsync(1, WithRegistry);
            await RegisterAsync(primary, standby);

            await primary.StopAsync(1);
            primary.Mount(1, copy);
            await primary.StartAsync(1, WithRegistry);
            await CurrentWorld.DelayAsync(TimeSpan.FromSeconds(70));

            Assert.Equal(("[]", Subjects), (await ListSubjectsAsync(primary), await ListSubjectsAsync(standby)));
            var mirrors = await standby.Operator.Api.GetAsync<MirrorList>("mirrors");
            Assert.Contains(mirrors?.Items[0].Problems ?? [], static each => each.Code == "schemasOnlyHere");

            await RegisterAsync(primary, standby);
            await CurrentWorld.DelayAsync(TimeSpan.FromSeconds(70));
            await SendAsync(primary, new("DELETE", "/subjects/orders-value"));
            await SendAsync(primary, new("DELETE", "/subjects/orders-value?permanent=true"));
            await CurrentWorld.DelayAsync(TimeSpan.FromSeconds(70));

            Assert.Equal("[]", await ListSubjectsAsync(standby));
        });

    [Fact]
    public Task A_registry_does_not_follow_one_that_follows_it() =>
        SimulateAsync(async () =>
        {
            const string ClusterId = "q1Sh-9_ISia_zwGINzRvyQ";
            var (primary, standby) = await StartWithRegistryAsync(ClusterId);
            await RegisterAsync(primary, standby);

            // It stands for the primary, which cannot name a source that is created after it.
            var reverse = new ScenarioCluster(1, source: standby) { ClusterId = ClusterId };
            await reverse.StartAsync(1, WithRegistry);
            var (_, text, _) = await reverse[1]
                .SendAsync(HttpMethod.Post, $"{AdminContract.ApiPrefix}mirrors/primary/start", "{}");

            Assert.Contains("registryCycle", text, StringComparison.Ordinal);
            Assert.Empty(reverse.Image(1).Mirrors);
        });

    [Fact]
    public Task A_version_that_the_standby_had_before_the_mirror_is_reported() =>
        SimulateAsync(async () =>
        {
            var (primary, standby) = await StartWithRegistryAsync();
            foreach (var type in (string[])["int", "long"])
            {
                var body = $$"""{"schema":"\"{{type}}\""}""";
                await EventuallyAsync(async () =>
                    (await SendAsync(standby, new("POST", "/subjects/orders-value/versions", body)))?.Contains(
                        "\"id\"",
                        StringComparison.Ordinal
                    ) == true
                );
            }

            await RegisterAsync(primary, standby);
            await CurrentWorld.DelayAsync(TimeSpan.FromSeconds(70));

            Assert.Equal("[1,2]", await SendAsync(standby, new("GET", "/subjects/orders-value/versions")));
            var mirrors = await standby.Operator.Api.GetAsync<MirrorList>("mirrors");
            Assert.Contains(mirrors?.Items[0].Problems ?? [], static each => each.Code == "schemasOnlyHere");
        });

    [Fact]
    public Task The_mirror_creates_no_topic_in_an_empty_primary_that_awaits_its_restore() =>
        SimulateAsync(async () =>
        {
            var (primary, _) = await StartMirrorAsync(clusterId: "q1Sh-9_ISia_zwGINzRvyQ");

            primary.Kill(1);
            primary.Wipe(1);
            await primary.StartAsync(1);
            await CurrentWorld.DelayAsync(TimeSpan.FromSeconds(70));

            Assert.Empty(primary.Image(1).TopicsByName);
        });

    [Fact]
    public Task A_version_without_a_new_id_does_not_wait_for_a_scan() =>
        SimulateAsync(async () =>
        {
            const string Versions = "/subjects/other/versions";
            var (primary, standby) = await StartWithRegistryAsync();
            await RegisterAsync(primary, standby);
            foreach (var (schema, expected) in new[] { ("null", "[1]"), ("int", "[1,2]") })
            {
                await SendAsync(primary, new("PUT", "/config/other", """{"compatibility":"NONE"}"""));
                await SendAsync(primary, new("POST", Versions, $$"""{"schema":"\"{{schema}}\""}"""));

                await CurrentWorld.DelayAsync(TimeSpan.FromSeconds(12));

                Assert.Equal(expected, await SendAsync(standby, new("GET", Versions)));
            }
        });

    [Fact]
    public Task A_deletion_just_before_the_hourly_read_of_all_schemas_is_followed() =>
        SimulateAsync(
            async () =>
            {
                var (primary, standby) = await StartWithRegistryAsync();
                await RegisterAsync(primary, standby);
                await CurrentWorld.DelayAsync(TimeSpan.FromSeconds(3598));

                await SendAsync(primary, new("DELETE", "/subjects/orders-value"));
                await SendAsync(primary, new("DELETE", "/subjects/orders-value?permanent=true"));

                await EventuallyAsync(async () => await ListSubjectsAsync(standby) == "[]");
            },
            TimeSpan.FromHours(2)
        );

    [Theory]
    [InlineData(60, 0)] // The source repeats its leader epoch.
    [InlineData(0, 1)] // No round of the mirror fails.
    public Task An_offset_that_the_primary_has_lost_is_kept_and_reported(int downSeconds, int restarts) =>
        SimulateAsync(async () =>
        {
            var (primary, standby) = await StartMirrorAsync();
            await primary.StopAsync(1);
            var copy = primary.DiskOf(1).Clone();
            await primary.StartAsync(1);
            await primary.Operator.CommitAsync("newer", Orders, 1);
            await CurrentWorld.DelayAsync(TimeSpan.FromSeconds(30));

            await primary.StopAsync(1);
            await CurrentWorld.DelayAsync(TimeSpan.FromSeconds(downSeconds));
            primary.Mount(1, copy);
            await primary.StartAsync(1);
            for (var i = 0; i < restarts; i++)
            {
                await primary.StopAsync(1);
                await primary.StartAsync(1);
            }

            await CurrentWorld.DelayAsync(TimeSpan.FromSeconds(70));

            Assert.Equal(1, await standby.Operator.ListOffsetAsync("newer", Orders));
            var mirrors = await standby.Operator.Api.GetAsync<MirrorList>("mirrors");
            Assert.Contains(mirrors?.Items[0].Problems ?? [], static each => each.Code == "offsetsOnlyHere");
        });

    [Theory]
    [InlineData("", "3600000")]
    [InlineData("cut off", "3600000")]
    [InlineData("stopped", "60000")]
    public Task A_forced_promotion_disables_a_retention_that_would_delete_the_last_copy(
        string source,
        string retention
    ) =>
        SimulateAsync(async () =>
        {
            var (primary, standby) = await StartMirrorAsync();
            await primary.Operator.SetConfigAsync(
                ConfigResourceType.Topic,
                Orders.Topic,
                TopicConfigs.RetentionMs,
                retention
            );
            await EventuallyAsync(() =>
                standby.Image(1).TopicsByName[Orders.Topic].Configs.ContainsKey(TopicConfigs.RetentionMs)
            );
            await primary.Operator.TryDeleteTopicAsync(Orders.Topic);
            await CurrentWorld.DelayAsync(TimeSpan.FromSeconds(30));
            if (source == "cut off")
                primary.Kill(1);
            if (source == "stopped")
                await ApplyAsync(standby, "stop", "{}");
            await CurrentWorld.DelayAsync(TimeSpan.FromSeconds(40));

            var problems = await ApplyAsync(standby, "promote", Force);

            Assert.Contains("retentionDisabled", problems);
            await EventuallyAsync(() =>
                standby.Image(1).TopicsByName[Orders.Topic].Configs.GetValueOrDefault(TopicConfigs.RetentionMs) == "-1"
            );
        });

    [Theory]
    [InlineData("orders")]
    [InlineData("__consumer_offsets")]
    public Task A_forced_promotion_waits_for_a_leader_to_raise_the_offsets(string leaderless) =>
        SimulateAsync(async () =>
        {
            var standby = await TrimEarlyAndKillLeaderAsync(leaderless);

            var promotion = ApplyAsync(standby, "promote", Force);
            await CurrentWorld.DelayAsync(TimeSpan.FromSeconds(2));
            await standby.StartAsync(4);

            var problems = await promotion;
            Assert.Equal(LogStart, await standby.Operator.ListOffsetAsync(Group, Orders));
            Assert.DoesNotContain("offsetsNotRaised", problems);
        });

    [Theory]
    [InlineData("orders")]
    [InlineData("__consumer_offsets")]
    public Task A_forced_promotion_warns_of_an_offline_partition_although_all_brokers_respond(string leaderless) =>
        SimulateAsync(async () =>
        {
            var standby = await TrimEarlyAndKillLeaderAsync(leaderless);
            standby.Wipe(4);
            await standby.StartAsync(4);

            Assert.Contains("offsetsNotRaised", await ApplyAsync(standby, "promote", Force));
        });

    [Theory]
    [InlineData("orders")]
    [InlineData("__consumer_offsets")]
    public Task A_repeated_promotion_raises_the_offsets_that_the_first_could_not(string leaderless) =>
        SimulateAsync(async () =>
        {
            var standby = await TrimEarlyAndKillLeaderAsync(leaderless);
            Assert.Contains("offsetsNotRaised", await ApplyAsync(standby, "promote", Force));
            await standby.StartAsync(4);

            Assert.Empty(await ApplyAsync(standby, "promote", Force));

            Assert.Equal(LogStart, await standby.Operator.ListOffsetAsync(Group, Orders));
        });

    [Fact]
    public Task After_a_promotion_a_copied_offset_follows_a_trim_and_so_does_a_seek() =>
        SimulateAsync(async () =>
        {
            var (primary, standby) = await StartMirrorAsync();
            primary.Kill(1);
            await ApplyAsync(standby, "promote", Force);
            var end = await standby.ProduceAsync(Orders.Topic);
            await standby.Operator.TrimAsync(Orders, end);

            Assert.Equal(end, (await standby.Operator.FetchOffsetAsync(Group, Orders)).CommittedOffset);

            await standby.Operator.CommitAsync(Group, Orders, 0);
            Assert.Equal(end, (await standby.Operator.FetchOffsetAsync(Group, Orders)).CommittedOffset);
        });

    [Fact]
    public Task A_planned_promotion_waits_for_the_minimum_ISR_of_the_source() =>
        SimulateAsync(async () =>
        {
            var primary = new ScenarioCluster(3);
            await primary.StartAllAsync(1, 2, 3);
            await primary.CreateAsync(Orders.Topic, [1, 2, 3]);
            await primary.Operator.SetConfigAsync(
                ConfigResourceType.Topic,
                Orders.Topic,
                TopicConfigs.MinInsyncReplicas,
                "3"
            );
            var standby = new ScenarioCluster(1, source: primary);
            await standby.StartAsync(1);
            await ApplyAsync(standby, "start", "{}");
            await primary.StopAsync(3);
            await CurrentWorld.DelayAsync(TimeSpan.FromMinutes(1));

            var (_, text, _) = await standby[1]
                .SendAsync(HttpMethod.Post, $"{AdminContract.ApiPrefix}mirrors/primary/promote", "{}");

            Assert.Contains("belowMinIsr", text, StringComparison.Ordinal);
            Assert.True(standby.Image(1).TopicsByName[Orders.Topic].IsMirrored);
        });

    [Fact]
    public Task A_forced_promotion_gives_a_group_an_offset_in_a_partition_in_which_it_had_never_committed() =>
        SimulateAsync(async () =>
        {
            var (primary, standby) = await StartMirrorAsync(partitions: 2);
            primary.Kill(1);

            await ApplyAsync(standby, "promote", Force);

            Assert.Equal(0, (await standby.Operator.FetchOffsetAsync(Group, Orders)).CommittedOffset);
        });

    private static async Task<(ScenarioCluster Primary, ScenarioCluster Standby)> StartWithRegistryAsync(
        string? clusterId = null
    )
    {
        var primary = new ScenarioCluster(1) { ClusterId = clusterId };
        await primary.StartAsync(1, WithRegistry);
        var standby = new ScenarioCluster(1, source: primary);
        await standby.StartAsync(1, WithRegistry);
        return (primary, standby);
    }

    private static void WithRegistry(BrokerOptions options)
    {
        options.SchemaRegistry.Port = 8081;
        foreach (var source in options.MirrorSources)
            source.SchemaRegistry.Url = "http://primary.invalid";
    }

    /// <summary>Registers a subject, and starts a mirror that copies it.</summary>
    private static async Task RegisterAsync(ScenarioCluster primary, ScenarioCluster standby)
    {
        var registration = new HttpCall("POST", "/subjects/orders-value/versions", """{"schema":"\"int\""}""");
        await EventuallyAsync(async () =>
            await SendAsync(primary, registration) is not null && await ListSubjectsAsync(primary) == Subjects
        );
        await ApplyAsync(standby, "start", "{}");
        await EventuallyAsync(async () => await ListSubjectsAsync(standby) == Subjects);
    }

    private static Task<string?> ListSubjectsAsync(ScenarioCluster cluster) =>
        SendAsync(cluster, new("GET", "/subjects"));

    private static async Task<string?> SendAsync(ScenarioCluster cluster, HttpCall call)
    {
        var client = cluster.NewClient("registry");
        return (await call.SendAsync(client.Cluster, client.Time))?.Body;
    }

    /// <summary>Lets the source's log start overtake the copy, and kills a topic's only replica, broker 4.</summary>
    private static async Task<ScenarioCluster> TrimEarlyAndKillLeaderAsync(string topic)
    {
        var (primary, standby) = await StartMirrorAsync();
        await ApplyAsync(standby, "stop", "{}");
        await standby.StartAsync(4);
        await standby.Operator.TryReassignAsync(new(topic, 0), [4]);
        await EventuallyAsync(async () => await standby.Operator.ReplicasOfAsync(new(topic, 0)) is [4]);
        for (var i = 0; i < LogStart; i++)
            await primary.ProduceAsync(Orders.Topic);
        await primary.Operator.TrimAsync(Orders, LogStart);
        await ApplyAsync(standby, "start", """{"settings":{"groups":[]}}""");
        await EventuallyAsync(() =>
            standby.Brokers.Any(static broker =>
                broker.Node.Host.TryGet(Orders, out var copy) && copy.Status.LogStartOffset.Value == LogStart
            )
        );
        await ApplyAsync(standby, "stop", "{}");
        standby.Kill(4);
        return standby;
    }

    /// <summary>Completes at the first checkpoint, which has one record, and offset 0 in the last partition.</summary>
    private static async Task<(ScenarioCluster Primary, ScenarioCluster Standby)> StartMirrorAsync(
        int partitions = 1,
        string? clusterId = null
    )
    {
        var primary = new ScenarioCluster(1) { ClusterId = clusterId };
        await primary.StartAsync(1);
        await primary.Operator.CreateTopicAsync(Orders.Topic, partitions, replicas: 1);
        await primary.ProduceAsync(Orders.Topic);
        await primary.Operator.CommitAsync(Group, new(Orders.Topic, partitions - 1), 0);
        var standby = new ScenarioCluster(3, source: primary);
        await Task.WhenAll(
            Enumerable
                .Range(1, 3)
                .Select(id =>
                    standby.StartAsync(id, static options =>
                        options.Groups[BrokerConfigs.OffsetsTopicNumPartitions] = "1"
                    )
                )
        );
        await ApplyAsync(standby, "start", "{}");
        await EventuallyAsync(async () => await ReadCheckpointAsync(standby) is not null);
        return (primary, standby);
    }

    private static async Task<long?> ReadCheckpointAsync(ScenarioCluster standby) =>
        (await standby.Operator.Api.GetAsync<MirrorList>("mirrors"))?.Items[0].CheckpointAt;

    /// <summary>Returns the codes of the problems.</summary>
    private static async Task<List<string>> ApplyAsync(ScenarioCluster standby, string verb, string json)
    {
        var (_, text, _) = await standby[1]
            .SendAsync(HttpMethod.Post, $"{AdminContract.ApiPrefix}mirrors/primary/{verb}", json);
        var receipt = JsonSerializer.Deserialize(text, ApiJson.Default.MirrorReceipt);
        Assert.True(receipt is { IsApplied: true }, text);
        return [.. receipt.Problems.Select(static each => each.Code)];
    }
}
