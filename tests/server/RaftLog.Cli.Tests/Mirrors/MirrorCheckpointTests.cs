using RaftLog.Primitives;

namespace RaftLog.Cli.Tests.Mirrors;

/// <summary>What a standby's checkpoints hold back, and what a forced promotion leaves.</summary>
[Slow(SlowBecause.RealTime)]
public class MirrorCheckpointTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_trim_waits_for_the_offsets_of_the_groups_that_finished_its_records()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 10);
        await pair.CreateAsync("invoices", records: 0);
        await pair.CommitAtSourceAsync("billing", "orders", 2);
        await pair.MirrorAsync();
        await pair.AwaitGroupOffsetAsync("billing", "orders", 2);
        await using var transaction = await OpenTransaction.BeginAsync(pair.Source, "invoices");

        await pair.CommitAtSourceAsync("billing", "orders", 8);
        await pair.AtSource.DoAsync("topic trim orders --before @8 --yes");
        await pair.WriteAsync("orders", records: 1);

        await Waiting.UntilAsync(async () => (await MirrorPair.ReadAsync(pair.Target, "orders")).Count == 11);
        await pair.AwaitGroupOffsetAsync("billing", "orders", 2);
        await transaction.CommitAsync();
        await pair.AwaitOffsetsAsync("orders");
        var offsets = await pair.Target.Client.Admin.ListGroupOffsetsAsync("billing", Ct);
        Assert.Equal(8, offsets[new TopicPartition("orders", 0)]);
        await pair.AtTarget.UntilAsync("mirror status -o json", static status =>
            status.Items[0].GetProperty("checkpointAt").ToString().Length > 0
        );
    }

    [Fact]
    public async Task A_checkpoint_without_progress_blocks_the_mirror()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("invoices", records: 0);
        await using var transaction = await OpenTransaction.BeginAsync(pair.Source, "invoices");
        await pair.MirrorAsync();

        await Waiting.UntilAsync(async () =>
        {
            await pair.Target.Cluster.Time.AdvanceAsync(TimeSpan.FromSeconds(10));
            var status = await pair.AtTarget.RunAsync("mirror status -o json");
            return status.Items[0].GetProperty("state").GetString() == "blocked";
        });

        Assert.Equal(["invoices-0"], await pair.AwaitProblemAsync("offsetsHeld"));
    }

    [Fact]
    public async Task A_partial_promotion_warns_of_a_group_that_it_splits()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 3);
        await pair.CreateAsync("refunds", records: 3);
        await pair.CommitAtSourceAsync("billing", "orders", 1);
        await pair.CommitAtSourceAsync("billing", "refunds", 1);
        await pair.CommitAtSourceAsync("shipping", "orders", 1);
        await pair.MirrorAsync();

        var promotion = await pair.AtTarget.DoAsync("mirror promote kafka --topics orders --yes -o json");

        var problem = Assert.Single(promotion.Item.GetProperty("problems").EnumerateArray());
        Assert.Equal("splitGroup", problem.GetProperty("code").GetString());
        Assert.Equal("billing", Assert.Single(problem.GetProperty("resources").EnumerateArray()).GetString());
    }

    [Fact]
    public async Task An_excluded_topic_holds_no_checkpoint_back()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 3);
        await pair.CreateAsync("scratch", records: 1);
        await pair.MirrorAsync();
        await pair.RecreateAtSourceAsync("scratch", records: 0);
        await pair.AwaitProblemAsync("recreated");
        await pair.CommitAtSourceAsync("billing", "orders", 2);

        await pair.AtTarget.DoAsync("mirror start kafka --exclude scratch");

        await pair.AwaitGroupOffsetAsync("billing", "orders", 2);
    }

    [Fact]
    public async Task A_partial_promotion_does_not_wait_for_the_transactions_of_other_groups()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 1);
        await pair.CreateAsync("clicks", records: 1);
        await pair.MirrorAsync();
        await using var consumer = pair.Source.Client.CreateConsumer<string, string>(
            new()
            {
                GroupId = "etl",
                Topics = ["clicks"],
                AckMode = AckMode.Transactional,
            }
        );
        await using var producer = pair.Source.Client.CreateProducer<string, string>(
            new() { TransactionalId = "etl", TransactionTimeout = TimeSpan.FromMinutes(10) }
        );
        await using var batches = consumer.ReadBatchesAsync(Ct).GetAsyncEnumerator(Ct);
        await batches.MoveNextAsync();
        await using var transaction = await producer.BeginTransactionAsync(Ct);
        await transaction.SendOffsetsAsync(batches.Current, Ct);

        await pair.AtTarget.DoAsync("mirror promote kafka --topics orders --yes --wait 20s");
    }

    [Fact]
    public async Task A_consumer_group_that_becomes_a_queue_is_replaced()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("jobs", records: 5);
        await pair.CommitAtSourceAsync("workers", "jobs", 2);
        await pair.MirrorAsync();
        await pair.AwaitGroupOffsetAsync("workers", "jobs", 2);

        await pair.AtSource.DoAsync("group delete workers --yes");
        await pair.AtSource.DoAsync("queue create workers jobs --from @3");

        await pair.AtTarget.UntilAsync("queue list", static list =>
            list.Out.Contains("workers", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task A_queue_that_the_source_has_deleted_is_reported()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("jobs", records: 5);
        await pair.AtSource.DoAsync("queue create workers jobs --from @3");
        await pair.MirrorAsync();
        await pair.AtTarget.UntilAsync("queue list", static list =>
            list.Out.Contains("workers", StringComparison.Ordinal)
        );

        await pair.AtSource.DoAsync("group delete workers --yes");

        Assert.Equal(["workers"], await pair.AwaitProblemAsync("shareGroupOnlyHere"));
    }

    [Fact]
    public async Task A_queue_causes_a_warning_only_until_its_configs_are_known_to_be_equal()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("jobs", records: 5);
        await pair.AtSource.DoAsync("queue create workers jobs --from @3");
        var start = await pair.AtTarget.DoAsync("mirror start kafka -o json");
        Assert.Contains("shareGroups", MirrorPair.CodesOf(start.Item));
        Assert.Contains("groupConfigsUnknown", MirrorPair.CodesOf(start.Item));

        await pair.AtSource.DoAsync(
            $"acl add --user {LiveCluster.MirrorUser} --operation describe-configs --group workers --yes"
        );
        Assert.Equal(["workers"], await pair.AwaitProblemAsync("groupConfigsDiffer"));

        pair.AtTarget.Write("groups.yaml", (await pair.AtSource.DoAsync("cluster export --only groups")).Out);
        await pair.AtTarget.DoAsync("cluster apply groups.yaml --yes");
        await pair.AtTarget.UntilAsync("mirror status -o json", static status =>
            MirrorPair.CodesOf(status.Items[0]) is []
        );
    }

    [Fact]
    public async Task A_queue_is_not_promoted_without_its_dead_letter_topic()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("jobs", records: 5);
        await pair.AtSource.DoAsync("queue create workers jobs --from @3");
        await pair.MirrorAsync();
        await pair.Target.Client.Admin.AlterGroupConfigAsync(
            "workers",
            new Dictionary<string, string?> { ["errors.deadletterqueue.topic.name"] = "dlq.workers" },
            ct: Ct
        );

        var promotion = await pair.AtTarget.RunAsync("mirror promote kafka --topics jobs --dry-run -o json");

        Assert.Contains("deadLettersStay", MirrorPair.CodesOf(promotion.Item));
        await pair.AtTarget.DoAsync("mirror promote kafka --topics jobs,dlq.workers --yes");
    }

    [Fact]
    public async Task A_new_exclusion_that_drops_an_earlier_one_is_reported()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 1);
        await pair.CreateAsync("personal", records: 1);
        await pair.MirrorAsync("--exclude personal");

        var check = await pair.AtTarget.DoAsync("mirror start kafka --dry-run --exclude scratch -o json");

        Assert.Contains("noLongerExcluded", MirrorPair.CodesOf(check.Item));
    }

    [Fact]
    public async Task A_restarted_controller_claims_no_checkpoint_if_none_has_completed()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("invoices", records: 0);

        // The open transaction holds the first checkpoint back.
        await using var transaction = await OpenTransaction.BeginAsync(pair.Source, "invoices");
        await pair.MirrorAsync();
        await pair.Source.Cluster[1].CrashAsync();

        await pair.Target.Cluster[1].CrashAsync();
        await pair.Target.Cluster[1].StartAgainAsync(Ct);

        using var http = pair.Target.CreateAdminApiClient();
        await Waiting.UntilAsync(async () =>
            (await http.GetStringAsync(new Uri("/metrics", UriKind.Relative), Ct))
                .Split('\n')
                .Any(static line =>
                    line.StartsWith("raftlog_mirror_checkpoint_age_seconds{", StringComparison.Ordinal)
                    && line.Contains("Inf", StringComparison.Ordinal)
                )
        );
        var promotion = await pair.AtTarget.DoAsync("mirror promote kafka --force --yes");
        Assert.Contains("No complete checkpoint is known", promotion.Error, StringComparison.Ordinal);

        // Disposing the transaction aborts it, which waits for the source.
        await pair.Source.Cluster[1].StartAgainAsync(Ct);
    }

    [Fact]
    public async Task A_forced_promotion_starts_a_group_at_the_beginning_of_a_partition_that_is_newer_than_the_checkpoint()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 4, partitions: 2);
        await pair.CreateAsync("invoices", records: 0);
        await pair.CommitAtSourceAsync("billing", "orders", 1);
        await pair.MirrorAsync();
        await pair.AwaitGroupOffsetAsync("billing", "orders", 1);
        await using var transaction = await OpenTransaction.BeginAsync(pair.Source, "invoices");
        await pair.Source.Client.Admin.CreatePartitionsAsync("orders", 3, Ct);
        await pair.WriteAsync("orders", records: 3, partitions: 3);
        await pair.AwaitOffsetsAsync("orders");

        await pair.AtTarget.DoAsync("mirror promote kafka --force --yes");

        Assert.Equal(
            new Dictionary<TopicPartition, long>
            {
                [new("orders", 0)] = 1,
                [new("orders", 1)] = 0,
                [new("orders", 2)] = 0,
            },
            await pair.Target.Client.Admin.ListGroupOffsetsAsync("billing", Ct)
        );
    }

    [Fact]
    public async Task A_queue_continues_at_its_first_unfinished_record()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("jobs", records: 5);
        await pair.AtSource.DoAsync("queue create workers jobs --from @3");
        await pair.MirrorAsync();
        await pair.AtTarget.UntilAsync("mirror status -o json", static status =>
            status.Items[0].GetProperty("groups").ToString() == "1"
        );

        await pair.AtTarget.DoAsync("mirror promote kafka --force --yes");

        await using var consumer = pair.Target.Client.CreateShareConsumer(
            new ShareConsumerOptions<string, string> { GroupId = "workers", Topics = ["jobs"] }
        );
        Assert.Equal(
            [3, 4],
            await consumer.ReadAsync(Ct).Take(2).Select(static each => each.Record.Offset).ToListAsync(Ct)
        );
    }
}
