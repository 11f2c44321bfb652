using RaftLog.Cli.Tests.Explaining;
using RaftLog.Cli.Tests.Operating;
using RaftLog.Primitives;

namespace RaftLog.Cli.Tests;

/// <summary><c>raftlog queue</c>, and the group verbs on a share group.</summary>
public class QueueTests(LiveCluster live)
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Dead_letters_are_sent_back_once(bool copiesRecords)
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await PrepareAsync(scene);
        await scene.DoAsync($"group config set mailers errors.deadletterqueue.copy.record.enable={copiesRecords}");
        await WorkAsync(scene, until: static row => row.Contains("LAG 0"));

        await scene.DoAsync("queue redrive mailers --yes");

        Assert.Contains(
            "0 dead letters",
            (await scene.DoAsync("queue redrive mailers --yes")).ToString(),
            StringComparison.Ordinal
        );
        await using var consumer = ConsumerOf(scene);
        var record = (await consumer.ReadAsync(Ct).FirstAsync(Ct)).Record;
        Assert.Equal((1, "k4", "order 4"), (record.Partition, record.Key, record.Value));
        await using var reader = live.Client.CreateReader<string, string>(scene.Orders);
        var original = await reader
            .ReadAsync(Position.Earliest, ct: Ct)
            .FirstAsync(static each => each.Key == "k4", Ct);
        Assert.Equal("raftlog-origin", Assert.Single(record.Headers).Key);
        Assert.Equal(
            $"1@{original.Offset}@{original.Timestamp.ToUnixTimeMilliseconds()}",
            record.Headers.GetText("raftlog-origin")
        );
    }

    [Theory]
    [InlineData("")]
    [InlineData("--dry-run")]
    public async Task Consume_says_that_a_queue_is_no_consumer_group(string option)
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await scene.DoAsync("queue create mailers orders");

        var outcome = await scene.RunAsync($"consume orders -g mailers --until end {option}");

        outcome.Fails(ExitCode.Conflict, "is a queue", "raftlog queue describe");
    }

    [Theory]
    [InlineData(true, "delete")]
    [InlineData(false, "delete")]
    [InlineData(true, "compact")]
    public async Task Dead_letters_are_counted_until_the_admin_API_sends_them_back(bool copiesRecords, string policy)
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await PrepareAsync(scene);
        await scene.DoAsync($"topic config set orders cleanup.policy={policy} --yes");
        await scene.DoAsync($"group config set mailers errors.deadletterqueue.copy.record.enable={copiesRecords}");
        await WorkAsync(
            scene,
            until: static rows => rows.Contains("LAG 0") && rows.Contains("DEAD-LETTERS 6"),
            static job => job.RejectAsync()
        );

        Assert.Equal(6, await RedriveAsync(new { dryRun = true }));
        Assert.Equal(0, await RedriveAsync(new { reason = "no such reason" }));
        Assert.Equal(1, await RedriveAsync(new { count = 1, discard = true }));
        Assert.Equal(2, await RedriveAsync(new { count = 2 }));
        Assert.Contains("DEAD-LETTERS 3", (await scene.DoAsync("queue describe mailers")).Rows);
        await scene.DoAsync("queue redrive mailers --yes");

        Assert.Equal(0, await RedriveAsync(new { }));
        var rows = (await scene.DoAsync("queue describe mailers")).Rows;
        Assert.Contains("DEAD-LETTERS 0", rows);
        Assert.Contains("LAG 5", rows);
        var sent = (await scene.DoAsync(@"consume orders --from @2 --until end -f %p,%k,%v,%h\n")).Rows;
        var originals = Enumerable
            .Range(0, 6)
            .Select(static i =>
                $"{i % 3},k{i},order {i},raftlog-origin={i % 3}@{i / 3}@{CliScenario.Dawn.AddHours(i).ToUnixTimeMilliseconds()}"
            );
        Assert.Equal(5, sent.Intersect(originals).Count());

        async Task<int> RedriveAsync(object body) =>
            (await live.PostAsync(scene.Own("groups/mailers/redrive"), body)).GetProperty("letters").GetInt32();
    }

    [Fact]
    public async Task The_letters_in_a_shared_topic_are_only_bounded()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await PrepareAsync(scene);
        await scene.DoAsync("group config set billing errors.deadletterqueue.topic.name=dlq.mailers");

        await WorkAsync(scene, until: static rows => rows.Contains("LAG 0"));

        Assert.Contains("DEAD-LETTERS 0..1", (await scene.DoAsync("queue describe mailers")).Rows);
    }

    [Fact]
    public async Task Unused_queues_are_listed_by_the_time_without_members()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await scene.DoAsync("queue create mailers orders");
        await scene.DoAsync("produce orders", "job\n");

        Assert.True(await IsListedAsync("1ms"));
        Assert.False(await IsListedAsync("1h"));
        await using var consumer = ConsumerOf(scene);
        await consumer.ReadAsync(Ct).FirstAsync(Ct);
        Assert.False(await IsListedAsync("1ms"));

        async Task<bool> IsListedAsync(string time) =>
            (await scene.DoAsync($"queue list --unused-for {time}")).Rows.Any(row =>
                row.StartsWith(scene.Own("mailers "), StringComparison.Ordinal)
            );
    }

    [Fact]
    public async Task Group_verbs_reset_and_delete_a_queue_and_creating_it_again_keeps_its_progress()
    {
        var scene = await CliScenario.SetAsync(live);
        await PrepareAsync(scene);

        await scene.DoAsync("group seek mailers --by 1 --yes");
        await scene.DoAsync("queue create mailers orders --attempts 3");

        Assert.Contains("LAG 3", (await scene.DoAsync("queue describe mailers")).Rows);
        (await scene.RunAsync("queue create billing orders")).Fails(ExitCode.Conflict, "consumer group");
        (await scene.RunAsync("group remove-member mailers worker-1 --yes")).Fails(ExitCode.Conflict, "share group");
        (await scene.RunAsync("queue create mailers orders --attempts 99")).Fails(ExitCode.Failed, "group config get");
        await scene.DoAsync("group delete mailers --yes");
        (await scene.RunAsync("queue describe mailers")).Fails(ExitCode.NotFound);
    }

    [Theory]
    [InlineData("topic delete dlq.mailers --yes")]
    [InlineData("topic config set dlq.mailers cleanup.policy=compact --yes")]
    public async Task Explain_names_missing_workers_and_blocked_dead_letters(string cause)
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await PrepareAsync(scene);
        await ExplainOutput.ByAsync(scene.Shell, scene.Own("group mailers"), "noMembers");

        await scene.DoAsync(cause);
        await WorkAsync(scene, until: static rows =>
            rows.Contains("LAG 1") && rows.Any(static row => row.EndsWith("-DEAD-LETTERS 1", StringComparison.Ordinal))
        );

        await ExplainOutput.ByAsync(scene.Shell, scene.Own("group mailers"), "deadLettersBlocked");
    }

    [Fact]
    public async Task Creating_a_queue_again_reports_a_dead_letter_topic_that_accepts_no_letters()
    {
        var scene = new CliScenario(live);
        await PrepareAsync(scene);
        await scene.DoAsync("topic config unset dlq.mailers errors.deadletterqueue.group.enable");
        await scene.SettleAsync();

        var outcome = await scene.DoAsync("queue create mailers orders");

        Assert.Contains("does not accept dead letters", outcome.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Scheduling_stays_on_until_it_is_turned_off()
    {
        var scene = new CliScenario(live);
        (string, string)[] steps = [(" --scheduling", "true"), ("", "true"), (" --scheduling false", "false")];
        foreach (var (option, expected) in steps)
        {
            await scene.DoAsync($"queue create mailers orders{option}");
            await scene.SettleAsync();

            var configs = await live.Client.Admin.DescribeTopicConfigAsync(scene.Orders, Ct);
            Assert.Equal(expected, configs["raftlog.share.scheduling.enable"].Value);
        }
    }

    [Fact]
    public async Task A_queue_that_has_lost_its_position_starts_at_the_first_record()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await PrepareAsync(scene);

        await live.Client.Admin.DeleteShareOffsetsAsync(scene.Own("mailers"), scene.Orders, Ct);
        await WorkAsync(scene, until: static rows => rows.Contains("LAG 0"));

        Assert.Contains("order 4", (await scene.DoAsync("consume dlq.mailers --until end")).Rows);
    }

    [Fact]
    public async Task An_added_partition_has_a_lag_and_keeps_its_records_until_every_queue_has_them()
    {
        var scene = new CliScenario(live);
        await scene.DoAsync("queue create mailers orders");
        await scene.DoAsync("queue create billing orders");
        await scene.DoAsync("topic partitions orders --total 2 --yes");
        await scene.SettleAsync();
        await scene.DoAsync("produce orders -p 1", "a\nb\n");
        await scene.DoAsync("topic config set orders retention.ms=0 --yes");
        await scene.SettleAsync();

        await WorkAsync(scene, until: static rows => rows.Contains("LAG 0"));
        Assert.Equal(0, await StartAfterRetentionAsync());
        Assert.Contains("LAG 2", (await scene.DoAsync("queue describe billing")).Rows);

        await scene.DoAsync("group delete billing --yes");
        await Waiting.UntilAsync(async () => await StartAfterRetentionAsync() == 2);

        async Task<long> StartAfterRetentionAsync()
        {
            await Task.WhenAll(live.Cluster.Brokers.Select(static broker => broker.Server!.CatchUpWithCalendarAsync()));
            return (await live.Client.Admin.ListOffsetsAsync(scene.Orders, Position.Earliest, Ct))[1];
        }
    }

    [Fact]
    public async Task A_new_dead_letter_topic_keeps_its_letters_and_a_limit_of_an_existing_topic_is_reported()
    {
        var scene = new CliScenario(live);
        await scene.DoAsync("topic create dlq.alice -c retention.ms=5000");

        await scene.DoAsync("queue create mailers payments");
        var existing = await scene.DoAsync("queue create mailers payments --dead-letters dlq.alice");

        var configs = await live.Client.Admin.DescribeTopicConfigAsync(scene.Own("dlq.mailers"), Ct);
        Assert.Equal(("-1", "-1"), (configs["retention.ms"].Value, configs["retention.bytes"].Value));
        Assert.Contains("retention.ms=5000", existing.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("topic config unset payments share.retention.policy --yes", "", "deletes unfinished records")]
    [InlineData("topic config set payments cleanup.policy=compact --yes", "", "is compacted")]
    [InlineData("queue describe mailers", "--from end", "keeps its position")]
    public async Task Repeating_create_reports_what_it_leaves_unchanged(string change, string options, string report)
    {
        var scene = new CliScenario(live);
        await scene.DoAsync("queue create mailers payments");
        await scene.DoAsync(change);

        var outcome = await scene.DoAsync($"queue create mailers payments {options}".TrimEnd());

        Assert.Contains(report, outcome.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("topic config set orders share.retention.policy=delete", "retention.ms=1h")]
    [InlineData("topic config unset orders share.retention.policy", "retention.bytes=1")]
    [InlineData("queue create mailers orders --retention-policy delete", "retention.ms=1h")]
    [InlineData("queue create mailers orders --retention-policy delete --scheduling", "retention.ms=7d")]
    public async Task A_retention_that_stops_waiting_for_a_backlog_needs_confirmation(string change, string limit)
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await PrepareAsync(scene);
        await scene.DoAsync($"topic config set orders {limit} --yes");

        scene.Shell.IsTerminal = true;
        (await scene.RunAsync(change, "n\n")).Fails(ExitCode.Failed, "may delete records", "--yes");
        scene.Shell.IsTerminal = false;
        (await scene.RunAsync(change)).Fails(ExitCode.UsageError, "may delete records", "--yes");

        Assert.Equal("wait", await PolicyAsync());
        await scene.DoAsync($"{change} --yes");
        Assert.Equal("delete", await PolicyAsync());

        async Task<string?> PolicyAsync() =>
            (await live.Client.Admin.DescribeTopicConfigAsync(scene.Orders, Ct))["share.retention.policy"].Value;
    }

    [Theory]
    [InlineData("delete", "retention.ms=7d")]
    [InlineData("delete", "retention.ms=-1")]
    [InlineData("delete", "retention.ms=1h cleanup.policy=compact")]
    [InlineData("dead-letter", "retention.ms=1h")]
    public async Task A_retention_policy_that_deletes_nothing_needs_no_confirmation(string policy, string configs)
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await PrepareAsync(scene);
        await scene.DoAsync($"topic config set orders {configs} --yes");

        scene.Shell.IsTerminal = true;
        await scene.DoAsync($"topic config set orders share.retention.policy={policy}", "n\n");
    }

    [Fact]
    public async Task Create_reports_that_a_group_with_an_earlier_position_may_have_skipped_records()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await live.Client.Admin.AlterShareOffsetsAsync(
            scene.Own("mailers"),
            new Dictionary<TopicPartition, long> { [new(scene.Orders, 0)] = 1 },
            Ct
        );

        var outcome = await scene.DoAsync("queue create mailers orders");

        Assert.Contains(scene.Own("group seek mailers -t orders --to start"), outcome.Error, StringComparison.Ordinal);
        await scene.DoAsync("group seek mailers -t orders --to start --yes");
    }

    [Fact]
    public async Task A_queue_that_started_at_the_end_reads_a_recreated_topic_from_its_first_record()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await scene.DoAsync("queue create mailers orders --from end");
        await scene.DoAsync("topic delete orders --yes");
        await scene.CreateAsync(scene.Orders);
        await scene.DoAsync("produce orders", "job\n");
        await scene.SettleAsync();

        var configs = await live.Client.Admin.DescribeGroupConfigAsync(scene.Own("mailers"), Ct);
        Assert.Equal("earliest", configs["share.auto.offset.reset"].Value);
        await using var consumer = ConsumerOf(scene);
        Assert.Equal(0, (await consumer.ReadAsync(Ct).FirstAsync(Ct)).Record.Offset);
    }

    [Theory]
    [InlineData("", "", "earliest", null)]
    [InlineData("latest", "", "latest", "will skip the older records")]
    [InlineData("earliest", " --from end", "earliest", "will receive all records")]
    public async Task A_running_queue_starts_a_second_topic_at_its_first_record_or_warns(
        string reset,
        string options,
        string expected,
        string? warning
    )
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await scene.DoAsync("queue create mailers orders --from end");
        await scene.DoAsync(
            reset.Length > 0
                ? $"group config set mailers share.auto.offset.reset={reset}"
                : "group config unset mailers share.auto.offset.reset"
        );
        await scene.DoAsync("produce orders", "job\n");
        await using var consumer = ConsumerOf(scene);
        await consumer.ReadAsync(Ct).FirstAsync(Ct);

        var outcome = await scene.DoAsync($"queue create mailers payments --quiet{options}");

        await scene.SettleAsync();
        var configs = await live.Client.Admin.DescribeGroupConfigAsync(scene.Own("mailers"), Ct);
        Assert.Equal(expected, configs["share.auto.offset.reset"].Value);
        Assert.Equal("read_committed", configs["share.isolation.level"].Value);
        if (warning is null)
            Assert.Empty(outcome.Error);
        else
            Assert.Contains(warning, outcome.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Retention_waits_for_a_running_queue_in_an_existing_topic_that_is_added()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await scene.DoAsync("queue create mailers orders");
        await scene.DoAsync("topic create payments");
        await using var consumer = ConsumerOf(scene);
        await consumer.ReadAsync(Ct).FirstAsync(Ct);

        await scene.DoAsync("queue create mailers payments");

        await scene.SettleAsync();
        var configs = await live.Client.Admin.DescribeTopicConfigAsync(scene.Payments, Ct);
        Assert.Equal("wait", configs["share.retention.policy"].Value);
    }

    [Theory]
    [InlineData("")]
    [InlineData(" -t orders")]
    public async Task Deleting_a_queue_counts_its_unfinished_records_before_it_asks(string options)
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await PrepareAsync(scene);

        scene.Shell.IsTerminal = true;
        var outcome = await scene.RunAsync($"group delete mailers{options}", "n\n");

        Assert.Contains("abandoning 6 unfinished records", outcome.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Seeking_a_new_group_reports_that_it_will_be_no_queue()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);

        var outcome = await scene.DoAsync("group seek mailers -t orders --to end --dry-run");

        Assert.Contains("raftlog queue create", outcome.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_backoff_that_adds_up_to_more_than_the_retention_is_refused_unless_retention_waits()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);

        await scene.DoAsync("queue create mailers orders --attempts 4 --backoff 1s,3d --retention-policy delete");

        (await scene.RunAsync("queue create mailers orders --attempts 5")).Fails(
            ExitCode.Conflict,
            "777601000 ms",
            "retention.ms"
        );
        await scene.DoAsync("queue create mailers orders --attempts 5 --retention-policy wait");
    }

    [Theory]
    [InlineData("")]
    [InlineData("compact")]
    public async Task A_backoff_may_exceed_a_retention_that_the_cleanup_policy_does_not_apply(string policy)
    {
        var scene = new CliScenario(live);
        await scene.DoAsync($"topic create payments -c cleanup.policy={policy}");
        await scene.SettleAsync();

        await scene.DoAsync("queue create mailers payments --backoff 20d --retention-policy delete");
    }

    [Theory]
    [InlineData("--attempts 11")]
    [InlineData("--lock 5m")]
    [InlineData("--dead-letters no-prefix")]
    [InlineData("--retention-policy never")]
    [InlineData("--backoff 20d --retention-policy delete")]
    [InlineData("--dead-letters dlq.alice")]
    public async Task A_queue_that_is_refused_changes_nothing(string options)
    {
        var scene = new CliScenario(live);
        await scene.DoAsync("topic create dlq.alice -c cleanup.policy=compact");

        var outcome = await scene.RunAsync($"queue create mailers payments {options}");

        Assert.NotEqual(ExitCode.Success, outcome.ExitCode);
        await scene.SettleAsync();
        var topics = await live.Client.Admin.ListTopicsAsync(Ct).Select(static t => t.Name).ToListAsync(Ct);
        Assert.DoesNotContain(topics, name => name == scene.Payments || name == scene.Own("dlq.mailers"));
        var configs = await live.Client.Admin.DescribeGroupConfigAsync(scene.Own("mailers"), Ct);
        Assert.DoesNotContain(configs.Values, static config => config.IsOverridden);
    }

    [Theory]
    [InlineData("group config set mailers errors.deadletterqueue.copy.record.enable=false")]
    [InlineData("group config unset mailers errors.deadletterqueue.copy.record.enable")]
    [InlineData("group config unset mailers errors.deadletterqueue.topic.name")]
    [InlineData("group config unset mailers share.auto.offset.reset")]
    [InlineData("topic config unset payments share.retention.policy --yes")]
    public async Task Repeating_create_changes_only_the_named_options(string change)
    {
        var scene = new CliScenario(live);
        await scene.DoAsync("queue create mailers payments");
        Assert.Contains("share.retention.policy=wait", await ConfigsAsync());
        await scene.DoAsync(change);
        var before = await ConfigsAsync();

        await scene.DoAsync("queue create mailers payments --attempts 3");

        Assert.Equal(["share.delivery.count.limit=3"], (await ConfigsAsync()).Except(before));

        async Task<List<string>> ConfigsAsync() =>
            [
                .. (await live.Client.Admin.DescribeGroupConfigAsync(scene.Own("mailers"), Ct))
                    .Concat(await live.Client.Admin.DescribeTopicConfigAsync(scene.Payments, Ct))
                    .Select(static config => $"{config.Key}={config.Value.Value}"),
            ];
    }

    [Theory]
    [InlineData("start", 0, 5)]
    [InlineData("end", 1, 0)]
    public async Task Seek_and_lag_count_the_finished_records_above_the_start_offset(
        string to,
        int skipped,
        int repeated
    )
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await scene.DoAsync("queue create mailers orders --backoff 1h");
        await WorkAsync(
            scene,
            until: static rows => rows.Contains("LAG 1") && rows.Contains("WAITING 1"),
            static job => job.Record.Key == "k0" ? job.ReleaseAsync() : job.AcceptAsync()
        );

        var preview = (await scene.DoAsync($"group seek mailers --to {to} --dry-run -o json")).Items[0];
        var lags = (await scene.DoAsync("group lag mailers -o json")).Items;

        Assert.Equal(
            (skipped, repeated),
            (preview.GetProperty("skipped").GetInt32(), preview.GetProperty("repeated").GetInt32())
        );
        Assert.Equal(1, lags.Sum(static row => row.GetProperty("lag").GetInt32()));

        // Offset 1 lies between the waiting record and a finished one.
        var reset = new
        {
            topic = scene.Orders,
            to = "offset",
            value = 1,
            dryRun = true,
        };
        var effect = await live.PostAsync($"groups/{scene.Own("mailers")}/offsets", reset);
        Assert.Equal(
            ["0 False", "0 False", "1 True"],
            effect
                .GetProperty("partitions")
                .EnumerateArray()
                .Select(static p => $"{p.GetProperty("lagBefore")} {p.GetProperty("isUpperBound")}")
                .Order()
        );
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task An_offline_partition_is_named_and_the_others_are_shown_and_left_unchanged()
    {
        await using var own = await LiveCluster.StartAsync(3);
        var scene = new CliScenario(own);
        await scene.DoAsync("topic create orders -p 3 -r 1");
        await PrepareAsync(scene);
        var partitions = (await own.Client.Admin.DescribeTopicAsync(scene.Orders, Ct)).Partitions;
        var offline = $"{scene.Orders}-{partitions.ToList().FindIndex(static p => p.Leader == 3)} is offline";
        await OperatorScenario.StopAsync(scene, 3);

        var described = await scene.Shell.UntilAsync(scene.Own("queue describe mailers -o json"), outcome =>
            outcome.Error.Split("is offline").Length == 2
        );

        Assert.Contains(offline, described.Error, StringComparison.Ordinal);
        Assert.Equal(
            2,
            described
                .Item.GetProperty("partitions")
                .EnumerateArray()
                .Count(static p => p.GetProperty("lag").ToString() == "0")
        );
        (await scene.RunAsync("group delete mailers --yes")).Fails(ExitCode.Failed, "Nothing was changed", offline);
        (await scene.RunAsync("group seek mailers --to end --yes")).Fails(
            ExitCode.Failed,
            "Nothing was changed",
            offline
        );
    }

    internal static async Task<IAsyncDisposable?> PrepareAsync(CliScenario scene)
    {
        await scene.DoAsync("queue create mailers orders");
        return null;
    }

    private ShareConsumer<string, string> ConsumerOf(CliScenario scene) =>
        live.Client.CreateShareConsumer<string, string>(
            new() { GroupId = scene.Own("mailers"), Topics = [scene.Orders] }
        );

    /// <summary>By default, rejects one record and accepts the others.</summary>
    private async Task WorkAsync(
        CliScenario scene,
        Func<string[], bool> until,
        Func<ShareDelivery<string, string>, Task>? handle = null
    )
    {
        var consumer = ConsumerOf(scene);
        handle ??= static job => job.Record.Key == "k4" ? job.RejectAsync() : job.AcceptAsync();
        var running = consumer.RunAsync((job, _) => new(handle(job)), Ct);
        await using (consumer)
            await scene.Shell.UntilAsync(scene.Own("queue describe mailers"), outcome => until(outcome.Rows));
        await running;
    }
}
