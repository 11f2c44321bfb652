using System.Net;
using RaftLog.Testing;

namespace RaftLog.Cli.Tests.Operating;

/// <summary>
/// In each outage, the CLI, the admin API, the metrics and <c>explain</c> must report the same facts.
/// </summary>
[Slow(SlowBecause.RealTime)]
public class OutageStatusTests
{
    private static readonly Outage OneDown = new(
        cluster => cluster[3].CrashAsync(),
        "degraded",
        "brokerDown underReplicated"
    )
    {
        Down = 1,
        UnderReplicated = 3,
        InSync = 6,
    };

    private static readonly Outage TwoDown = new(
        cluster => Task.WhenAll(cluster[2].CrashAsync(), cluster[3].CrashAsync()),
        "critical",
        "brokerDown noController leaderless"
    )
    {
        Down = 2,
        Leaderless = 3,
        InSync = 3,
    };

    private static readonly Dictionary<string, Outage> Outages = new()
    {
        ["no outage"] = new(static _ => Task.CompletedTask, "healthy", ""),
        ["one of three crashes"] = OneDown,
        ["one of three stops"] = OneDown with { Begin = static cluster => cluster[3].StopAsync() },
        ["one of three is cut off"] = OneDown with { Begin = static cluster => Task.Run(() => cluster.Isolate(3)) },
        ["two of three crash"] = TwoDown,
        ["two of three crash in turn"] = TwoDown with { Begin = CrashInTurnAsync },
        ["an only replica is lost"] = OneDown with
        {
            Health = "critical",
            Problems = "brokerDown leaderless",
            Replicas = 1,
            Leaderless = 1,
            UnderReplicated = 0,
            InSync = 2,
        },
        ["a partition outlives the controller"] = TwoDown with { Replicas = 1, Leaderless = 2, InSync = 1 },
        ["every disk is full"] = new(
            static cluster => Task.WhenAll(cluster.Brokers.Select(static each => each.Faults.FillDiskAsync())),
            "critical",
            "diskFull"
        )
        {
            FullDisks = 3,
        },
    };

    public static TheoryData<string> Names => [.. Outages.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public async Task Every_surface_reports_the_true_status(string name)
    {
        var outage = Outages[name];
        await using var live = await LiveCluster.StartAsync(3);
        var scene = new CliScenario(live);
        await scene.DoAsync($"topic create orders -p 3 -r {outage.Replicas}");
        await scene.DoAsync("cluster health --wait");
        using var surfaces = new StatusSurfaces(scene);

        // A quiesced leader does not notice by itself that its followers are gone.
        await Waiting.UntilAsync(() => outage.Replicas == 1 || live.Cluster[1].Server!.Node.Host.QuiescedCount >= 3);
        await outage.Begin(live.Cluster);
        await Waiting.UntilAsync(() => live.Cluster[1].Server!.Node.Host.Peers.Alive.Count == 2 - outage.Down);

        List<string> wrong = [];
        var failure = await Xunit.Record.ExceptionAsync(() =>
            Waiting.UntilAsync(async () =>
            {
                wrong =
                [
                    .. from seen in await surfaces.ReadAsync()
                    where $"{seen.Value}" != $"{outage.Expect(seen.Fact)}"
                    select $"{seen.Surface}: {seen.Fact} is {seen.Value}, not {outage.Expect(seen.Fact)}",
                ];
                return wrong.Count == 0;
            })
        );
        Assert.True(failure is null, $"{string.Join('\n', wrong)}\n{failure}");

        foreach (
            var problem in (await scene.RunAsync("cluster health -o json"))
                .Item.GetProperty("problems")
                .EnumerateArray()
        )
        {
            if (problem.GetProperty("try").GetString()!.Split("raftlog ") is [_, var advised])
                await scene.Shell.DoAsync($"{advised} --dry-run");
        }
    }

    [Fact]
    public async Task A_broker_that_is_cut_off_marks_its_view_as_stale_and_the_CLI_asks_another()
    {
        await using var live = await LiveCluster.StartAsync(3);
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        using var surfaces = new StatusSurfaces(scene);
        scene.Shell.Variables["RAFTLOG_BOOTSTRAP_SERVERS"] = live.LoginServers.Split(',')[0];

        live.Cluster.Isolate(1);

        await Waiting.UntilAsync(async () =>
            (await surfaces.GetAsync("topics")).GetProperty("items")[0].GetProperty("isStale").GetBoolean()
        );
        await scene.Shell.UntilAsync("topic list", static list =>
            list.Out.Contains("under-replicated", StringComparison.Ordinal) && list.Error.Length == 0
        );
    }

    [Fact]
    public async Task A_command_for_one_partition_works_while_another_partition_is_offline()
    {
        await using var live = await LiveCluster.StartAsync(3);
        var scene = new CliScenario(live);
        await scene.DoAsync("topic create orders -p 3 -r 1");
        var topic = await live.Client.Admin.DescribeTopicAsync(scene.Orders, TestContext.Current.CancellationToken);
        var online = topic.Partitions.Index().First(static each => each.Item.Replicas is [1]).Index;
        await scene.DoAsync($"produce orders -p {online}", "a\nb\nc\n");
        await scene.DoAsync("group seek billing -t orders --to start --yes");

        await live.Cluster[3].StopAsync();

        await scene.DoAsync($"topic trim orders -p {online} --before @1 --yes");
        Assert.Equal("b\nc\n", (await scene.DoAsync($"consume orders -p {online} --until end")).Out);
        Assert.Equal("b\n", (await scene.DoAsync($"consume orders -p {online} --until @{online}:2")).Out);
        var seek = await scene.DoAsync($"group seek billing -p {online} --to end --yes -o json");
        Assert.Equal(2, Assert.Single(seek.Items).GetProperty("skipped").GetInt32());
    }

    [Fact]
    public async Task Users_are_not_read_from_a_broker_that_is_cut_off()
    {
        await using var live = await LiveCluster.StartAsync(3);
        var scene = new CliScenario(live);
        var servers = live.LoginServers.Split(',');
        scene.Shell.Variables["RAFTLOG_BOOTSTRAP_SERVERS"] = servers[1];
        live.Cluster.Isolate(1);
        await Waiting.UntilAsync(() =>
            live.Cluster[1].Server!.Member.Metadata.IsStale
            && live.Cluster.Brokers.Skip(1)
                .All(static broker => broker.Server!.Member.Metadata.Image.Brokers[1].IsFenced)
        );
        await scene.Shell.DoAsync("user add late", "secret\n");
        await Waiting.UntilAsync(() =>
            live
                .Cluster.Brokers.Skip(1)
                .All(static broker => broker.Server!.Member.Metadata.Image.Users.ContainsKey("late"))
        );

        // Each read goes to a random broker.
        scene.Shell.Variables["RAFTLOG_BOOTSTRAP_SERVERS"] = servers[0];
        for (var i = 0; i < 5; i++)
        {
            foreach (var line in (string[])["user list", "cluster export --only users", "user remove late --dry-run"])
                Assert.Contains("late", (await scene.Shell.DoAsync(line)).Out, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Without_a_controller_an_unknown_resource_deleted_through_the_API_gets_503_and_not_404()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var live = await LiveCluster.StartAsync(3);
        using var http = live.CreateAdminApiClient();

        live.Cluster.Isolate(1);
        await Waiting.UntilAsync(() => live.Cluster[1].Server!.Member.Metadata.IsStale);

        foreach (var path in (string[])["users/late", "topics/late"])
        {
            using var response = await http.DeleteAsync(path, ct);
            Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
        }
    }

    [Fact]
    public async Task Without_a_controller_an_export_is_marked_as_incomplete_and_apply_reports_no_match()
    {
        await using var live = await LiveCluster.StartAsync(3);
        var scene = new CliScenario(live);
        scene.Shell.Write("f.yaml", "acls: []");

        await TwoDown.Begin(live.Cluster);
        await Waiting.UntilAsync(() => live.Cluster[1].Server!.Member.Metadata.IsStale);

        // Both commands wait 10 s for a controller.
        var (apply, export) = (scene.RunAsync("cluster apply f.yaml --prune --yes"), scene.RunAsync("cluster export"));

        (await apply).Fails(ExitCode.Conflict, "may be stale");
        Assert.Contains("topicsIncomplete: true", (await export).Expect(ExitCode.Success).Lines);
    }

    [Fact]
    public async Task A_quiet_list_still_warns_that_it_may_be_stale()
    {
        await using var live = await LiveCluster.StartAsync(3);
        var scene = new CliScenario(live);

        await TwoDown.Begin(live.Cluster);
        await Waiting.UntilAsync(() => live.Cluster[1].Server!.Member.Metadata.IsStale);

        foreach (var line in (string[])["user list -q", "topic list -q -o json"])
            Assert.Contains("may be stale", (await scene.Shell.DoAsync(line)).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task After_an_orderly_stop_of_the_majority_the_groups_are_not_listed_as_none()
    {
        await using var live = await LiveCluster.StartAsync(3);
        var scene = await CliScenario.SetAsync(live);

        await live.Cluster[3].StopAsync();
        await live.Cluster[2].StopAsync();

        foreach (var line in (string[])["group list -q", "group lag -o json", "txn list"])
            (await scene.Shell.RunAsync(line)).Fails(ExitCode.Failed, "a majority of the metadata voters is down");
    }

    [Fact]
    public async Task The_health_covers_the_topics_that_the_user_cannot_describe()
    {
        await using var live = await LiveCluster.StartAsync(3);
        var scene = new CliScenario(live);
        var alice = await OperatorScenario.AliceAsync(scene);
        await scene.DoAsync("acl add --user alice --operation describe --cluster");
        await scene.DoAsync("topic create orders -p 3 -r 1");
        await scene.DoAsync("cluster health --wait");

        await OperatorScenario.StopAsync(scene, 3);

        var health = (await alice.RunAsync("cluster health")).Expect(ExitCode.Failed);
        Assert.Contains($"cannot be written or read: {scene.Orders}-", health.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_user_without_access_to_the_cluster_sees_the_true_state_of_only_their_topics()
    {
        await using var live = await LiveCluster.StartAsync(3);
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await scene.CreateAsync(scene.Payments);
        var alice = await OperatorScenario.AliceAsync(scene, "secret");
        await scene.DoAsync("acl add --user alice --operation describe --topic orders");
        await using var client = new RaftLogClient(
            new RaftLogClientOptions
            {
                BootstrapServers = live.LoginServers,
                Sasl = new SaslOptions { Username = scene.Own("alice"), Password = "secret" },
            }
        );

        await TwoDown.Begin(live.Cluster);

        await alice.UntilAsync("topic list", static list => list.Out.Contains("offline", StringComparison.Ordinal));
        var status = await Status.LiveStatus.ReadAsync(
            client.Admin,
            new(Brokers: true),
            TestContext.Current.CancellationToken
        );
        Assert.Equal([scene.Orders], status!.Topics.Keys);
        Assert.Empty(status.Brokers);
    }

    [Fact]
    public async Task Queries_that_need_a_majority_name_the_outage()
    {
        await using var live = await LiveCluster.StartAsync(3);
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await TwoDown.Begin(live.Cluster);
        await Waiting.UntilAsync(() => live.Cluster[1].Server!.Member.Metadata.IsStale);
        string[] lines =
        [
            "cluster raft",
            "cluster reassignments list",
            "group list",
            "group lag",
            "group describe billing",
            "topic create payments",
            "queue list",
            "txn list",
        ];

        var outcomes = await Task.WhenAll(
            lines.Select(line =>
                live.Administrator().UntilAsync(line, static outcome => outcome.ExitCode == ExitCode.Failed)
            )
        );

        Assert.All(outcomes, static outcome =>
            Assert.Contains("a majority of the metadata voters is down", outcome.Error, StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task The_group_list_warns_while_a_coordinator_is_offline()
    {
        await using var live = await LiveCluster.StartAsync(3);
        var scene = await CliScenario.SetAsync(live);
        await OperatorScenario.ChangeAsync(scene, "partition reassign __consumer_offsets-0 --to 3 --yes");

        await live.Cluster[3].StopAsync();

        await scene.Shell.UntilAsync("group list", static list =>
            list.Error.Contains("__consumer_offsets has 1 offline partition", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Following_the_advice_for_a_lost_broker_makes_the_cluster_healthy()
    {
        await using var live = await LiveCluster.StartAsync(4);
        var scene = await CliScenario.SetAsync(live);
        await OperatorScenario.ChangeAsync(scene, "cluster rebalance --topic orders --yes");
        await OperatorScenario.StopAsync(scene, 4);

        // __consumer_offsets sorts before the user's topic, and is under-replicated too.
        await scene.Shell.UntilAsync("cluster health", health =>
            health.Out.Contains($"(under-replicated): {scene.Orders}-", StringComparison.Ordinal)
        );
        foreach (var step in (string[])["cluster node drain 4", "cluster node remove 4"])
        {
            await scene.Shell.UntilAsync("cluster health", health =>
                health.Out.Contains($"raftlog {step}\n", StringComparison.Ordinal)
            );
            await OperatorScenario.ChangeAsync(scene, $"{step} --yes");
        }

        await scene.DoAsync("cluster health --wait");
    }

    [Fact]
    public async Task A_rejected_drain_advises_only_steps_that_work()
    {
        await using var live = await LiveCluster.StartAsync(3);
        var scene = await CliScenario.SetAsync(live, hasGroup: false);

        var running = await RejectedAsync("cluster node drain 3", "too few running brokers");
        await OperatorScenario.ChangeAsync(scene, running.Split("raftlog ")[1]);
        await OperatorScenario.ChangeAsync(scene, "cluster maintenance disable 3");
        await OperatorScenario.StopAsync(scene, 3);

        Assert.DoesNotContain(
            "raftlog",
            await RejectedAsync("cluster node drain 3", "too few running brokers"),
            StringComparison.Ordinal
        );
        Assert.DoesNotContain(
            "raftlog",
            await RejectedAsync("cluster rebalance", "Broker 3 is down"),
            StringComparison.Ordinal
        );
        await OperatorScenario.ChangeAsync(scene, "cluster rebalance --topic orders --replicas 2 --yes");
        await OperatorScenario.ChangeAsync(scene, "cluster node drain 3 --yes");

        async Task<string> RejectedAsync(string line, string reason) =>
            (
                await scene.Shell.UntilAsync($"{line} --dry-run", outcome =>
                    outcome.Error.Contains(reason, StringComparison.Ordinal)
                )
            ).Error.Trim();
    }

    private static async Task CrashInTurnAsync(TestCluster cluster)
    {
        await cluster[3].CrashAsync();
        await Waiting.UntilAsync(() => cluster[1].Server!.Member.Metadata.Image.Brokers[3].IsFenced);
        await cluster[2].CrashAsync();
    }

    /// <summary>
    /// A fault of three brokers with one topic of three partitions, and the facts that follow from it.
    /// </summary>
    private sealed record Outage(Func<TestCluster, Task> Begin, string Health, string Problems)
    {
        internal int Replicas { get; init; } = 3;
        internal int Down { get; init; }
        internal int Leaderless { get; init; }
        internal int UnderReplicated { get; init; }
        internal int InSync { get; init; } = 9;
        internal int FullDisks { get; init; }

        internal object Expect(string fact) =>
            fact switch
            {
                "health" => Health,
                "problems" => Problems,
                "passes" => Problems.Length == 0,
                "partitions" => 3,
                "up" => 3 - Down,
                "down" => Down,
                "stale" => Down == 2,
                "state" => Leaderless > 0 ? "offline"
                : UnderReplicated > 0 ? "under-replicated"
                : "ok",
                "leaderless" => Leaderless,
                "localLeaderless" => Replicas == 3 && Down != 2 ? Leaderless : 0,
                "localLeaderUnknown" => Replicas == 3 && Down == 2 ? Leaderless : 0,
                "underReplicated" => UnderReplicated,
                "inSync" => InSync,
                "fullDisks" => FullDisks,
                _ => throw new ArgumentOutOfRangeException(nameof(fact), fact, "Unknown fact."),
            };
    }
}
