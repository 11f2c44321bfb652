using System.Text;
using RaftLog.Primitives;

namespace RaftLog.Cli.Tests.Operating;

/// <summary><c>raftlog cluster export</c> and <c>apply</c>.</summary>
public class ResourceFileTests(LiveCluster shared)
{
    private const string Everything = """
        brokerDefaults:
          log.retention.ms: 3d
        topics:
          orders:
            partitions: 3
            configs: { cleanup.policy: [compact, delete], max.message.bytes: 2MiB }
          "007": {}
          "no": { partitions: 2 }
        groups:
          "mailers: #1 ü": { configs: { share.record.lock.duration.ms: 43210 } }
        users:
          alice: { passwordVariable: ALICE }
          bob: { mechanisms: [SCRAM-SHA-256], passwordFile: secrets/bob }
        acls:
          - { principal: "User:alice", operation: read, resource: topic, name: orders }
          - { principal: "User:CN=a, O=b", operation: describe-configs, resource: topic, name: "*", permission: deny, host: 10.0.0.1 }
          - { principal: "User:*", operation: describe, resource: cluster }
        quotas:
          - { user: alice, limits: { producer_byte_rate: 1MiB, consumer_byte_rate: 9223372036854775807 } }
          - { user: { default: true }, clientId: "true", limits: { request_percentage: 12.5 } }
        """;

    [Fact]
    public async Task An_export_creates_an_equal_cluster_and_a_second_apply_changes_nothing()
    {
        await using var first = await LiveCluster.StartAsync(1);
        await using var second = await LiveCluster.StartAsync(1);
        var shell = await ApplyEverythingAsync(first);
        var exported = (await shell.DoAsync("cluster export")).Out;
        var other = second.Administrator();
        other.Write("cluster.yaml", exported);

        (await other.RunAsync("cluster apply cluster.yaml --yes")).Fails(
            ExitCode.Conflict,
            "RAFTLOG_PASSWORD_ALICE",
            "RAFTLOG_PASSWORD_BOB"
        );
        Assert.Empty((await other.DoAsync("topic list -o json")).Items);
        other.Variables["RAFTLOG_PASSWORD_ALICE"] = other.Variables["RAFTLOG_PASSWORD_BOB"] = "open sesame";
        await other.DoAsync("cluster apply cluster.yaml --yes");

        Assert.Equal(exported, (await other.DoAsync("cluster export")).Out);
        Assert.DoesNotContain("sesame", exported, StringComparison.Ordinal);
        foreach (var each in (Shell[])[shell, other])
            Assert.Empty((await each.DoAsync("cluster apply cluster.yaml -o json")).Items);
        Assert.Contains(
            "Existing passwords are neither compared nor changed",
            (await other.DoAsync("cluster apply cluster.yaml")).Error,
            StringComparison.Ordinal
        );
        (other.Variables["RAFTLOG_SASL_USER"], other.Variables["RAFTLOG_SASL_PASSWORD"]) = ("alice", "open sesame");
        await other.DoAsync("consume orders --until end");
    }

    [Fact]
    public async Task Only_prune_deletes_and_only_in_the_sections_of_the_file()
    {
        await using var live = await LiveCluster.StartAsync(1);
        var shell = await ApplyEverythingAsync(live);
        var before = (await shell.DoAsync("cluster export")).Out;
        shell.Write("less.yaml", "topics:\n  orders: {}\nquotas: []\n");

        Assert.Contains(
            "--prune would",
            (await shell.DoAsync("cluster apply less.yaml --yes")).Error,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "with all its records",
            (await shell.DoAsync("cluster apply less.yaml --prune --dry-run")).Out,
            StringComparison.Ordinal
        );
        Assert.Contains(
            (await shell.DoAsync("cluster apply less.yaml -o json")).Json.GetProperty("withheld").EnumerateArray(),
            static each => each.GetProperty("name").GetString() == "007"
        );
        Assert.NotEqual(ExitCode.Success, (await shell.RunAsync("cluster apply less.yaml --prune")).ExitCode);
        Assert.Equal(before, (await shell.DoAsync("cluster export")).Out);

        await shell.DoAsync("cluster apply less.yaml --prune --ignore 0* --yes");
        await shell.DoAsync("topic describe 007");
        await shell.DoAsync("cluster apply less.yaml --prune --yes");
        Assert.Equal(
            "topics:\n  orders:\n    partitions: 3\n    replicationFactor: 1\nquotas: []\n",
            (await shell.DoAsync("cluster export --only topics,quotas")).Out
        );
        Assert.Equal(3, (await shell.DoAsync("acl list -o json")).Items.Length);
    }

    [Fact]
    public async Task A_selected_section_that_the_file_lacks_causes_a_warning()
    {
        var scene = new CliScenario(shared);
        scene.Shell.Write("f.yaml", scene.Own("topics:\n  payments: {}\ngroups: {}\n"));

        var absent = await scene.DoAsync("cluster apply f.yaml --only acls,groups");
        var present = await scene.DoAsync("cluster apply f.yaml --only groups");

        Assert.Contains("selects acls, but f.yaml has only topics and groups.", absent.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("Warning", present.Error, StringComparison.Ordinal);
        (await scene.RunAsync("topic describe payments")).Expect(ExitCode.NotFound);
    }

    [Theory]
    [InlineData("topics:\n  payments: { partitons: 3 }", "f.yaml:2", "did you mean partitions?")]
    [InlineData("topics:\n  payments: { configs: { retention.bytes: 10GB } }", "f.yaml:2", "such as 10GiB")]
    [InlineData(
        "topics:\n  payments: { configs: { retention.ms: 600.000 } }",
        "f.yaml:2",
        "whole number of milliseconds"
    )]
    [InlineData("topics:\n  payments: { partitions: 0 }", "f.yaml:2", "must be")]
    [InlineData("topics:\n  payments: {}\n  payments: {}", "f.yaml:3", "")]
    [InlineData("topics:\n", "f.yaml:1", "is empty")]
    [InlineData("", "f.yaml", "no sections")]
    [InlineData("topics: [", "f.yaml:", "")]
    [InlineData("topics:\n  __consumer_offsets: {}", "f.yaml:2", "belong to the brokers")]
    [InlineData("users:\n  alice: { password: hunter2 }", "f.yaml:2", "must not be in this file")]
    [InlineData("users:\n  alice: { password:hunter2 }", "f.yaml:2", "unknown key")]
    [InlineData("acls:\n  - { principal: alice, operation: read, resource: topic, name: a }", "f.yaml:2", "User:alice")]
    [InlineData("acls:\n  - { principal: 'User:a', operation: any, resource: topic, name: a }", "f.yaml:2", "one of")]
    [InlineData(
        "acls:\n  - { principal: 'User:a', operation: alter, resource: cluster, name: prod }",
        "f.yaml:2",
        "kafka-cluster"
    )]
    [InlineData("quotas:\n  - { limits: { producer_byte_rate: 1 } }", "f.yaml:2", "needs either")]
    public async Task An_invalid_file_is_rejected_with_its_line_before_connecting(
        string text,
        string place,
        string problem
    )
    {
        var shell = shared.WithoutBroker();
        shell.Write("f.yaml", text);

        var outcome = (await shell.RunAsync("cluster apply f.yaml --prune --yes")).Fails(
            ExitCode.UsageError,
            place,
            problem
        );

        Assert.DoesNotContain("hunter2", outcome.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("orders: { partitions: 2 }", "cannot shrink")]
    [InlineData("orders: { replicationFactor: 1 }", "replication factor of 3")]
    [InlineData("orders: { configs: { retention.mss: 1 } }", "retention.mss")]
    [InlineData("mailers: { replicationFactor: 9 }", "9")]
    [InlineData("a.b: {}\n  a_b: {}", "collide")]
    [InlineData("orders: { partitions: 2000000000 }", "topic ")]
    [InlineData("orders: {}\nquotas: [{ user: alice, limits: { connection_creation_rate: 1 } }]", "quotas of user ")]
    public async Task A_difference_that_cannot_be_applied_prevents_all_changes(string topic, string problem)
    {
        var scene = await CliScenario.SetAsync(shared, hasGroup: false);
        scene.Shell.Write("f.yaml", scene.Own($"topics:\n  payments: {{}}\n  {topic}\n"));

        (await scene.RunAsync("cluster apply f.yaml --yes")).Fails(ExitCode.Conflict, problem);

        (await scene.RunAsync("topic describe payments")).Fails(ExitCode.NotFound);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_export_omits_a_topic_without_configs_only_if_it_was_deleted(bool isDeleted)
    {
        await using var live = await LiveCluster.StartAsync(1, isSteady: true);
        var (scene, faults) = (new CliScenario(live), live.Cluster[1].Faults);
        await scene.DoAsync("topic create orders");
        var failures = isDeleted ? 100 : 1;
        faults.FailNext("DescribeConfigs", "UNKNOWN_TOPIC_OR_PARTITION", failures);

        var export = scene.DoAsync("cluster export --only topics");
        await Waiting.UntilAsync(() => faults.CountLeft("DescribeConfigs") < failures);
        if (isDeleted)
            await live.Client.Admin.DeleteTopicAsync(scene.Orders, TestContext.Current.CancellationToken);

        Assert.Equal(!isDeleted, (await export).Out.Contains(scene.Orders, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("utf-8", "\r\n")]
    [InlineData("utf-16", "\r\n")]
    [InlineData("utf-16BE", "\n")]
    public async Task A_file_from_another_product_and_editor_is_applied_without_its_foreign_configs(
        string encoding,
        string newline
    )
    {
        var scene = new CliScenario(shared);
        var text = scene.Own(
            "topics:\n  orders:\n    configs:\n      confluent.tier.enable: true\n      retention.ms: 1000\n"
        );
        scene.Shell.Write("f.yaml", text.ReplaceLineEndings(newline), Encoding.GetEncoding(encoding));

        var outcome = await scene.DoAsync("cluster apply f.yaml --yes -o json");

        Assert.Single(outcome.Json.GetProperty("skippedConfigs").EnumerateArray());
        Assert.Contains("skipping confluent.tier.enable=true", outcome.Error, StringComparison.Ordinal);
        Assert.Equal(
            "1000",
            (await shared.Client.Admin.DescribeTopicConfigAsync(scene.Orders, TestContext.Current.CancellationToken))[
                "retention.ms"
            ].Value
        );
    }

    [Fact]
    public async Task A_failed_override_keeps_the_default_retention_and_prunes_nothing()
    {
        await using var live = await LiveCluster.StartAsync(1);
        var shell = await ApplyEverythingAsync(live);
        var before = (await shell.DoAsync("cluster export")).Out;
        shell.Write(
            "f.yaml",
            "brokerDefaults: { log.retention.ms: 1 }\ntopics:\n  orders: { partitions: 4, configs: { retention.ms: -1 } }\n"
        );
        Assert.Contains(
            "of all brokers, which may delete records",
            (await shell.DoAsync("cluster apply f.yaml --dry-run")).Out,
            StringComparison.Ordinal
        );
        live.Cluster[1].Faults.DelayNext("CreatePartitions", TimeSpan.FromMilliseconds(1)); // the validation
        live.Cluster[1].Faults.FailNext("CreatePartitions", "POLICY_VIOLATION");

        (await shell.RunAsync("cluster apply f.yaml --prune --yes")).Fails(ExitCode.Failed);

        Assert.Equal(before, (await shell.DoAsync("cluster export")).Out);
    }

    [Fact]
    public async Task Only_a_stated_retention_deletes_present_records()
    {
        await using var live = await LiveCluster.StartAsync(1);
        var shell = live.Administrator();
        await shell.DoAsync("topic create orders young -c retention.ms=90d");
        await shell.DoAsync("produce young", "today\n");
        await using var producer = live.Client.CreateProducer<string, string>();
        var old = new RecordOptions { Timestamp = DateTimeOffset.UtcNow.AddDays(-20) };
        await producer.SendAsync("orders", "k", "old", old, TestContext.Current.CancellationToken);
        shell.Write("omitted.yaml", "topics: { orders: {}, young: {} }");
        shell.Write("stated.yaml", "topics: { orders: { configs: { retention.ms: 604800000 } }, young: {} }");

        (await shell.RunAsync("cluster apply omitted.yaml --prune --yes")).Fails(
            ExitCode.Conflict,
            "topic orders: It has records that the default retention.ms=604800000 would delete"
        );
        Assert.Equal(2, (await shell.DoAsync("cluster apply stated.yaml --prune --yes -o json")).Items.Length);

        await shell.DoAsync("topic create prices -c cleanup.policy=compact -c min.compaction.lag.ms=30d");
        await shell.DoAsync("produce prices -k k", "1\n");
        shell.Write("lag.yaml", "topics: { prices: { configs: { cleanup.policy: compact } } }");
        (await shell.RunAsync("cluster apply lag.yaml --prune --yes")).Fails(
            ExitCode.Conflict,
            "min.compaction.lag.ms=0 would delete"
        );
    }

    [Fact]
    public async Task A_topic_gets_its_new_configs_and_loses_its_old_ones_in_one_request()
    {
        await using var live = await LiveCluster.StartAsync(1);
        var shell = live.Administrator();
        await shell.DoAsync("topic create orders -c cleanup.policy=compact -c retention.ms=1");
        shell.Write("f.yaml", "topics:\n  orders: { configs: { cleanup.policy: delete } }\n");

        var change = Assert.Single((await shell.DoAsync("cluster apply f.yaml --prune --yes -o json")).Items);

        Assert.Equal(2, change.GetProperty("details").GetArrayLength());
    }

    [Theory]
    [InlineData("PLAIN")]
    [InlineData("SCRAM-SHA-512")]
    public async Task The_own_credential_is_not_pruned(string mechanism)
    {
        var scene = new CliScenario(shared);
        var alice = await OperatorScenario.AliceAsync(scene);
        await scene.DoAsync("acl add --user alice --operation describe --cluster");
        alice.Write("f.yaml", "users: {}");

        (
            await alice.RunAsync(
                $"cluster apply f.yaml --prune --dry-run --sasl-mechanism {mechanism} --allow-unencrypted-secrets"
            )
        ).Fails(ExitCode.Conflict, "this command uses");
    }

    [Theory]
    [InlineData("--topic orders", null)]
    [InlineData("--topic *", "--topic payments --prefixed")]
    public async Task An_export_that_may_lack_hidden_topics_prunes_none(string allowed, string? denied)
    {
        await using var live = await LiveCluster.StartAsync(1);
        var shell = live.Administrator();
        var scene = new CliScenario(live);
        await scene.DoAsync("topic create orders payments");
        var alice = await OperatorScenario.AliceAsync(scene);
        await scene.DoAsync(
            $"acl add --user alice --operation describe --operation describe-configs {allowed} --cluster"
        );
        if (denied is not null)
            await scene.DoAsync($"acl add --user alice --deny --operation describe {denied} --yes");

        var export = await alice.DoAsync("cluster export --only topics");

        Assert.Contains("topics may be missing", export.Error, StringComparison.Ordinal);
        shell.Write("f.yaml", export.Out);
        (await shell.RunAsync("cluster apply f.yaml --prune --yes")).Fails(
            ExitCode.Conflict,
            "payments",
            "topicsIncomplete"
        );
        await shell.DoAsync("cluster apply f.yaml --yes");
        await scene.DoAsync("topic describe payments");
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task The_replication_factor_excludes_replicas_that_are_being_added()
    {
        await using var live = await LiveCluster.StartAsync(3);
        var shell = live.Administrator();
        await shell.DoAsync("topic create orders -p 1 --replication-factor 1");
        var ct = TestContext.Current.CancellationToken;
        await live.Client.Admin.ReassignPartitionsAsync(
            new Dictionary<TopicPartition, IReadOnlyList<int>> { [new("orders", 0)] = [1] },
            ct
        );
        await Waiting.UntilAsync(async () => (await live.Client.Admin.ListReassignmentsAsync(ct)).Count == 0);
        await live.Cluster[3].StopAsync();
        await live.Client.Admin.ReassignPartitionsAsync(
            new Dictionary<TopicPartition, IReadOnlyList<int>> { [new("orders", 0)] = [3] },
            ct
        );
        await Waiting.UntilAsync(async () =>
            (await live.Client.Admin.DescribeTopicAsync("orders", ct)).Partitions[0].Replicas.Count == 2
        );

        Assert.Contains(
            "replicationFactor: 1",
            (await shell.DoAsync("cluster export --only topics")).Out,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Retention_does_not_stop_waiting_before_its_default_limit_has_changed()
    {
        await using var live = await LiveCluster.StartAsync(1);
        var shell = live.Administrator();
        await shell.DoAsync("topic create orders -c share.retention.policy=wait");
        const string Defaults = "brokerDefaults: { log.retention.ms: 2592000000 }\n";
        shell.Write("policy.yaml", TopicWith("delete"));
        shell.Write("both.yaml", Defaults + TopicWith("delete"));
        shell.Write("safe.yaml", Defaults + TopicWith("dead-letter"));

        (await shell.RunAsync("cluster apply both.yaml --yes")).Fails(ExitCode.Conflict, "separate runs");

        (await shell.RunAsync("cluster apply policy.yaml")).Fails(ExitCode.UsageError, "may delete records");
        await shell.DoAsync("cluster apply safe.yaml --yes");

        static string TopicWith(string policy) =>
            $"topics:\n  orders: {{ configs: {{ share.retention.policy: {policy} }} }}\n";
    }

    [Fact]
    public async Task No_state_between_topic_configs_and_broker_defaults_deletes_records()
    {
        await using var live = await LiveCluster.StartAsync(1);
        var shell = live.Administrator();
        await shell.DoAsync("topic create orders -c cleanup.policy=compact -c retention.ms=1h");
        await shell.DoAsync("cluster config set log.retention.ms=1m --yes");
        shell.Write("both.yaml", "brokerDefaults: {}\ntopics:\n  orders: { configs: { cleanup.policy: delete } }\n");
        shell.Write("none.yaml", "brokerDefaults: {}\ntopics:\n  orders: {}\n");

        (await shell.RunAsync("cluster apply both.yaml --prune --yes")).Fails(ExitCode.Conflict, "separate runs");

        Assert.Equal(
            ["brokerDefaults", "topics"],
            (await shell.DoAsync("cluster apply none.yaml --prune --yes -o json")).Items.Select(static each =>
                each.GetProperty("section").GetString()
            )
        );
    }

    [Theory]
    [InlineData("acls: [{ principal: 'User:Group:a', operation: read, resource: topic, name: t }]", "write Group:a")]
    [InlineData("acls: [{ principal: 'user:nobody', operation: read, resource: topic, name: t }]", "Write User:NAME")]
    [InlineData("quotas: [{ user: 'User:nobody', limits: { request_percentage: 1 } }]", "Omit the prefix")]
    [InlineData("quotas: [{ clientId: '*', limits: { request_percentage: 1 } }]", "not a wildcard")]
    [InlineData("users: { 'User:nobody': { passwordVariable: RAFTLOG_SASL_PASSWORD } }", "Omit the prefix")]
    public async Task A_name_that_matches_no_client_gets_a_warning(string file, string reason)
    {
        var shell = shared.Administrator();
        shell.Write("f.yaml", file);

        var plan = await shell.DoAsync("cluster apply f.yaml --dry-run");

        Assert.Contains(reason, plan.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("operation: read, resource: topic, name: 'orders*'", "prefixed")]
    [InlineData("operation: read, resource: topic, name: orders, host: 10.0.0.0/8", "not an IP address")]
    [InlineData("operation: write, resource: group, name: billing", "does not apply")]
    public async Task An_acl_that_never_matches_gets_a_warning(string acl, string reason)
    {
        var shell = shared.Administrator();
        shell.Write("f.yaml", $"acls:\n  - {{ principal: 'User:nobody', permission: deny, {acl} }}\n");

        Assert.Contains(
            reason,
            (await shell.DoAsync("cluster apply f.yaml --dry-run")).Error,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_file_may_be_as_large_as_the_export_of_a_large_cluster()
    {
        var shell = shared.WithoutBroker();
        shell.Write("f.yaml", $"# {new string('x', 5 << 20)}\ntopcis: {{}}\n");

        (await shell.RunAsync("cluster apply f.yaml")).Fails(ExitCode.UsageError, "f.yaml:2");
    }

    [Theory]
    [InlineData("min.compaction.lag.ms")]
    [InlineData("delete.retention.ms")]
    public async Task A_compaction_limit_stays_until_its_default_has_changed(string config)
    {
        await using var live = await LiveCluster.StartAsync(1);
        var shell = live.Administrator();
        await shell.DoAsync($"topic create orders -c cleanup.policy=compact -c {config}=30d");
        shell.Write(
            "f.yaml",
            $$"""
            brokerDefaults: { log.cleaner.{{config}}: 30d }
            topics:
              orders: { configs: { cleanup.policy: compact, segment.ms: 1d } }
            """
        );

        Assert.Equal(
            ["topics change", "brokerDefaults change", "topics delete"],
            (await shell.DoAsync("cluster apply f.yaml --prune --yes -o json")).Items.Select(static each =>
                $"{each.GetProperty("section")} {each.GetProperty("action")}"
            )
        );
    }

    private static async Task<Shell> ApplyEverythingAsync(LiveCluster live)
    {
        var shell = live.Administrator();
        shell.Write("cluster.yaml", Everything);
        shell.Write("secrets/bob", "open sesame\n");
        shell.Variables["ALICE"] = "open sesame";
        await shell.DoAsync("cluster apply cluster.yaml --yes");
        return shell;
    }
}
