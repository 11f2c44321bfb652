using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Primitives;
using RaftLog.Testing;
using static RaftLog.Cli.Tests.Operating.RestoreSteps;

namespace RaftLog.Cli.Tests.Operating;

/// <summary>Restores single topics that were deleted, trimmed or lost into a running cluster.</summary>
public class TopicRestoreTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_deleted_topic_comes_back_although_a_producer_has_created_it_again()
    {
        await using var live = await LiveCluster.StartAsync(1, store: new());
        var scene = await BackedUpAsync(live);
        var id = (await scene.DoAsync("cluster backup -o json")).Items.Single().GetProperty("id").GetString();
        var topicId = (await live.Client.Admin.DescribeTopicAsync(scene.Orders, Ct)).Id.ToKafkaString();
        await scene.DoAsync("topic delete orders --yes");
        await scene.DoAsync("topic create orders");

        (await scene.RunAsync("topic restore orders")).Fails(ExitCode.Conflict, "interrupted restore");
        (await scene.RunAsync("topic restore orders --replace --yes")).Fails(ExitCode.Conflict, "2 topics", topicId);
        (await scene.RunAsync($"topic restore orders --id={topicId}")).Fails(ExitCode.Conflict, "--replace");
        var preview = await scene.DoAsync($"topic restore orders --id={topicId} --replace --dry-run");
        Assert.DoesNotContain("drops the existing records", preview.Error, StringComparison.Ordinal);
        await scene.DoAsync($"topic restore orders --id={topicId} --as payments --from={id}");

        await scene.DoAsync("produce payments --partition 0", "new\n");
        Assert.Equal(FirstPartition + "new\n", (await scene.DoAsync("consume payments -p 0 --until end")).Out);
    }

    [Fact]
    public async Task The_restore_of_a_deleted_topic_says_that_its_rewinds_cannot_be_listed()
    {
        await using var live = await LiveCluster.StartAsync(1, store: new());
        var scene = await BackedUpAsync(live);
        await scene.DoAsync("topic delete orders --yes");

        var restored = await scene.DoAsync("topic restore orders");

        Assert.Contains("rewinds cannot be listed", restored.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_trim_is_undone_in_place_and_the_groups_keep_their_offsets()
    {
        await using var live = await LiveCluster.StartAsync(1, store: new());
        var scene = await BackedUpAsync(live);
        var before = TimeAfter(TimeSpan.Zero);
        await scene.DoAsync("topic trim orders --before end --yes");
        await BackupTests.BackUpAsync(scene);

        (await scene.RunAsync("topic restore orders --replace --yes")).Fails(ExitCode.Failed, "no records");
        await scene.DoAsync($"topic restore orders --replace --before {before} --yes");

        Assert.Equal(FirstPartition, (await scene.DoAsync("consume orders -p 0 --until end")).Out);
        Assert.Equal([1, 1, 1], (await live.Client.Admin.ListGroupOffsetsAsync(scene.Billing, Ct)).Values);
    }

    [Fact]
    public async Task A_time_at_which_uploads_were_paused_does_not_replace_the_only_copy_of_the_records()
    {
        await using var live = await LiveCluster.StartAsync(1, store: new());
        var scene = await BackedUpAsync(live);
        await scene.DoAsync("topic config set orders remote.log.copy.disable=true --yes");
        await BackupTests.BackUpAsync(scene);
        await scene.DoAsync("produce orders --partition 0", "local\n");
        var restore = $"topic restore orders --before {TimeAfter(TimeSpan.Zero)}";

        (await scene.RunAsync($"{restore} --replace --yes")).Fails(
            ExitCode.Failed,
            "disable uploads",
            "only copy",
            "--as NEW"
        );
        var copy = await scene.DoAsync($"{restore} --as payments");

        Assert.Equal(FirstPartition + "local\n", (await scene.DoAsync("consume orders -p 0 --until end")).Out);
        Assert.Contains("may not have been uploaded", copy.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_deleted_topic_comes_back_with_its_offsets()
    {
        await using var live = await LiveCluster.StartAsync(1, store: new());
        var scene = await BackedUpAsync(live);
        await scene.DoAsync("topic delete orders --yes");
        Assert.Empty(await ListCommitsAsync(live, scene));

        await scene.DoAsync("topic restore orders");

        Assert.Equal([(1, ""), (1, ""), (1, "")], await ListCommitsAsync(live, scene));
    }

    [Fact]
    public async Task A_running_consumer_gets_the_new_records_at_the_offsets_that_a_replacement_reuses()
    {
        await using var live = await LiveCluster.StartAsync(1, store: new());
        var scene = await BackedUpAsync(live);
        var before = TimeAfter(TimeSpan.Zero);
        await scene.DoAsync("produce orders --partition 0", "dropped\ndropped\n");
        await using var consumer = live.Client.CreateConsumer<string, string>(
            new() { GroupId = scene.Billing, Topics = [scene.Orders] }
        );
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        deadline.CancelAfter(RunningCommand.WaitTimeout);
        await using var records = consumer.ReadAsync(deadline.Token).GetAsyncEnumerator(deadline.Token);
        while (await records.MoveNextAsync() && records.Current.Offset < 3)
            continue;

        var outcome = await scene.DoAsync($"topic restore orders --replace --before {before} --yes");
        await scene.DoAsync("produce orders --partition 0", "first new\nsecond new\nthird new\n");

        Assert.Contains($"{scene.Orders}-0 at offset 2", outcome.Error, StringComparison.Ordinal);
        while (
            await records.MoveNextAsync() && !(records.Current.Value ?? "").EndsWith("new", StringComparison.Ordinal)
        )
            continue;
        Assert.Equal("first new", records.Current.Value);
    }

    [Fact]
    public async Task A_replacement_reports_the_records_of_a_partition_that_it_lacks()
    {
        await using var live = await LiveCluster.StartAsync(1, store: new());
        var scene = await BackedUpAsync(live);
        await scene.DoAsync("topic create payments -p 4");
        await scene.DoAsync("produce payments --partition 3", "dropped\n");

        var preview = await scene.DoAsync("topic restore orders --as payments --replace --dry-run");

        Assert.Contains($"{scene.Payments}-3 at offset 0", preview.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_replacement_lists_the_groups_that_it_rewinds()
    {
        await using var live = await LiveCluster.StartAsync(1, store: new());
        var scene = await BackedUpAsync(live);
        var before = TimeAfter(TimeSpan.Zero);
        await scene.DoAsync("produce orders --partition 0", "dropped\n");
        await scene.DoAsync("group seek billing -t orders --to end --yes");

        var outcome = await scene.DoAsync($"topic restore orders --replace --before {before} --yes -o json");

        var rewind = Assert.Single(outcome.Items.Single().GetProperty("rewinds").EnumerateArray());
        Assert.Equal(
            $"{scene.Billing} 3 2",
            $"{rewind.GetProperty("group")} {rewind.GetProperty("from")} {rewind.GetProperty("to")}"
        );
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_letters_of_a_replaced_topic_can_be_redriven(bool copies)
    {
        await using var live = await LiveCluster.StartAsync(1, store: new());
        var scene = await BackedUpAsync(live, hasGroup: false);
        await scene.DoAsync("queue create mailers orders");
        await scene.DoAsync($"group config set mailers errors.deadletterqueue.copy.record.enable={copies}");
        await TakeAsync(live, scene, static job => job.RejectAsync());
        await scene.DoAsync("consume dlq.mailers -n 6");
        await scene.DoAsync("topic restore orders --replace --yes");

        await scene.DoAsync("queue redrive mailers --yes");

        Assert.Equal(FirstPartition + FirstPartition, (await scene.DoAsync("consume orders -p 0 --until end")).Out);
    }

    [Fact]
    public async Task An_interrupted_replacement_keeps_the_offsets()
    {
        var store = new TestObjectStore();
        await using var live = await LiveCluster.StartAsync(1, store: store);
        var scene = await BackedUpAsync(live);
        var replaced = (await live.Client.Admin.DescribeTopicAsync(scene.Orders, Ct)).Id;
        TaskCompletionSource interrupted = new(TaskCreationOptions.RunContinuationsAsynchronously);
        var planned = HoldAfterPlanAsync(store, interrupted.Task);
        var restore = scene.Shell.Start(scene.Own("topic restore orders --replace --yes"));
        await planned;

        var stopped = await restore.InterruptAsync();
        interrupted.SetResult();

        stopped.Expect(ExitCode.Interrupted);
        Assert.Contains("may still take effect", stopped.Error, StringComparison.Ordinal);
        await scene.Shell.UntilAsync(scene.Own("topic describe orders -o json"), outcome =>
            outcome.ExitCode == ExitCode.Success
            && !outcome.Out.Contains(replaced.ToKafkaString(), StringComparison.Ordinal)
        );
        Assert.Equal([(1, ""), (1, ""), (1, "")], await ListCommitsAsync(live, scene));
    }

    [Fact]
    public async Task A_queue_starts_at_the_first_record_of_a_copy_that_replaces_its_topic()
    {
        await using var live = await LiveCluster.StartAsync(1, store: new());
        var scene = await BackedUpAsync(live, hasGroup: false);
        await scene.DoAsync("topic restore orders --as payments");
        await scene.DoAsync("queue create mailers orders --from end");

        await scene.DoAsync("topic restore payments --as orders --replace --yes");

        await TakeAsync(live, scene, static job => job.AcceptAsync());
    }

    [Theory]
    [InlineData("")]
    [InlineData("new\nnew\nnew\n")]
    public async Task A_redrive_notices_that_a_replacement_has_dropped_its_records(string laterRecords)
    {
        const string Redrive = "queue redrive mailers --yes";
        await using var live = await LiveCluster.StartAsync(1, store: new());
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await scene.DoAsync("queue create mailers orders");
        await TakeAsync(live, scene, static job => job.RejectAsync());
        await scene.DoAsync("consume dlq.mailers -n 6");
        await BackupTests.BackUpAsync(scene);
        var before = TimeAfter(TimeSpan.Zero);
        await scene.DoAsync(Redrive);
        await scene.DoAsync(Redrive);

        await scene.DoAsync($"topic restore orders --replace --before {before} --yes");
        for (var partition = 0; partition < 3; partition++)
            await scene.DoAsync($"produce orders --partition {partition}", laterRecords);

        (await scene.RunAsync(Redrive)).Fails(ExitCode.Conflict, "has lost records", "group seek");
    }

    [Fact]
    public async Task The_retention_that_would_delete_restored_records_again_must_be_replaced()
    {
        await using var live = await LiveCluster.StartAsync(1, store: new());
        var scene = await BackedUpAsync(live);
        var before = TimeAfter(TimeSpan.Zero);
        await scene.DoAsync("produce orders --partition 0", "recent\n");
        await scene.DoAsync("topic config set orders retention.ms=1h --yes");
        await BackupTests.BackUpAsync(scene);
        await scene.DoAsync("topic delete orders --yes");

        (await scene.RunAsync("topic restore orders")).Fails(ExitCode.Conflict, "--config retention.ms=-1");
        await scene.DoAsync($"topic restore orders --before {before} --config retention.ms=-1");

        Assert.Equal(FirstPartition, (await scene.DoAsync("consume orders -p 0 --until end")).Out);
    }

    [Fact]
    public async Task A_size_limit_rejects_a_restore_only_if_it_deletes_an_object()
    {
        await using var live = await LiveCluster.StartAsync(1, store: new(), uploadInterval: TimeSpan.FromDays(1));
        var scene = await BackedUpAsync(live);
        await scene.DoAsync("topic config set orders retention.bytes=1 --yes");

        await scene.DoAsync("topic restore orders --as payments --dry-run");

        await scene.DoAsync("produce orders --partition 0", "second object\n");
        (await scene.RunAsync("topic restore orders --as payments")).Fails(ExitCode.Conflict, "retention.bytes");
    }

    [Fact]
    public async Task A_replacement_that_went_back_too_far_is_corrected_with_a_later_time()
    {
        await using var live = await LiveCluster.StartAsync(1, store: new());
        var scene = await BackedUpAsync(live);
        var early = TimeAfter(TimeSpan.Zero);
        await scene.DoAsync("produce orders --partition 0", "later\n");
        await BackupTests.BackUpAsync(scene);
        var late = TimeAfter(TimeSpan.Zero);
        await scene.DoAsync($"topic restore orders --replace --before {early} --yes");

        await scene.DoAsync($"topic restore orders --replace --before {late} --yes");

        Assert.Equal(FirstPartition + "later\n", (await scene.DoAsync("consume orders -p 0 --until end")).Out);
        Assert.Equal([1, 1, 1], (await live.Client.Admin.ListGroupOffsetsAsync(scene.Billing, Ct)).Values);
    }

    [Fact]
    public async Task The_offsets_of_a_topic_that_was_created_again_skip_no_restored_record()
    {
        await using var live = await LiveCluster.StartAsync(1, store: new());
        var scene = await BackedUpAsync(live);
        var topicId = (await live.Client.Admin.DescribeTopicAsync(scene.Orders, Ct)).Id.ToKafkaString();
        await scene.DoAsync("topic delete orders --yes");
        await scene.DoAsync("topic create orders");
        await scene.DoAsync("produce orders", "new\nnew\n");
        await CommitAsync(scene, (2, "of the new topic"));

        await scene.DoAsync($"topic restore orders --id={topicId} --replace --yes");

        // The other two partitions still have the deleted topic's offsets.
        Assert.Equal([(0, ""), (1, ""), (1, "")], await ListCommitsAsync(live, scene));
    }

    [Fact]
    public async Task A_replacement_keeps_the_metadata_that_describes_restored_records()
    {
        await using var live = await LiveCluster.StartAsync(1, store: new());
        var scene = await BackedUpAsync(live);
        var redriven = new FinishedLetters();
        redriven.Add(1, 3);
        await CommitAsync(scene, (1, "kept"), (5, "beyond the end"), redriven.ToCommit());

        await scene.DoAsync("topic restore orders --replace --yes");

        Assert.Equal([(1, "kept"), (2, ""), (0, "")], await ListCommitsAsync(live, scene));
    }

    [Fact]
    public async Task The_offsets_that_a_replacement_has_kept_survive_the_loss_of_the_cluster()
    {
        var (store, lost) = await LoseAsync(static scene => scene.DoAsync("topic restore orders --replace --yes"));
        await using var live = await LiveCluster.StartAsync(1, store: store);

        await live.PlainAdministrator().DoAsync("cluster restore");

        Assert.Equal([1, 1, 1], (await live.Client.Admin.ListGroupOffsetsAsync(lost.Billing, Ct)).Values);
    }

    [Fact]
    public async Task A_replaced_queue_keeps_its_position_and_a_deleted_queue_gets_a_warning()
    {
        await using var live = await LiveCluster.StartAsync(1, store: new());
        var scene = await BackedUpAsync(live, hasGroup: false);
        await scene.DoAsync("queue create mailers orders --from end");

        await scene.DoAsync("topic restore orders --replace --yes");
        await scene.DoAsync("queue create mailers orders");

        var offsets = await live.Client.Admin.ListShareOffsetsAsync(scene.Own("mailers"), Ct);
        Assert.Equal([2, 2, 2], offsets.Values.Select(static each => each.StartOffset));
        var topicId = (await live.Client.Admin.DescribeTopicAsync(scene.Orders, Ct)).Id.ToKafkaString();
        await scene.DoAsync("topic delete orders --yes");
        var preview = await scene.DoAsync($"topic restore orders --id={topicId} --dry-run");
        Assert.Contains(scene.Own("in the backup: mailers"), preview.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_restored_state_of_a_share_group_can_be_described_and_deleted(bool wasGroupDeleted)
    {
        await using var live = await LiveCluster.StartAsync(1, store: new(), uploadInterval: TimeSpan.FromDays(1));
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await scene.DoAsync("queue create mailers orders --from end");
        await BackupTests.BackUpAsync(scene);
        await scene.DoAsync("topic delete orders --yes");
        if (wasGroupDeleted)
            await scene.DoAsync("group delete mailers --yes");

        await scene.DoAsync("topic restore orders");

        var offsets = await live.Client.Admin.ListShareOffsetsAsync(scene.Own("mailers"), Ct);
        Assert.Equal([2, 2, 2], offsets.Values.Select(static each => each.StartOffset));
        await scene.DoAsync("group delete mailers --yes");
        Assert.Empty(live.Cluster[1].Server!.Node.Host.Partitions.SelectMany(static each => each.Shares.Progress));
    }

    [Fact]
    public async Task A_time_whose_manifests_are_swept_does_not_select_a_topic_that_was_deleted_earlier()
    {
        var store = new TestObjectStore();
        await using var live = await LiveCluster.StartAsync(1, store: store, uploadInterval: TimeSpan.FromDays(1));
        var scene = await BackedUpAsync(live);
        await scene.DoAsync("topic delete orders --yes");
        await scene.DoAsync("topic create orders");
        await BackupTests.BackUpAsync(scene);
        var topicId = (await live.Client.Admin.DescribeTopicAsync(scene.Orders, Ct)).Id.ToKafkaString();
        foreach (var key in store.Store.Objects.Keys.Where(key => key.Contains(topicId, StringComparison.Ordinal)))
            store.Store.Objects.TryRemove(key, out _);

        var outcome = await scene.RunAsync(
            $"topic restore orders --as payments --before {TimeAfter(TimeSpan.FromHours(1))}"
        );

        outcome.Fails(ExitCode.Conflict, "2 topics", "--id");
    }

    [Theory]
    [InlineData("cleanup.policy=compact retention.ms=1h", "-c cleanup.policy=delete", "retention.ms", "30d")]
    [InlineData(
        "remote.storage.enable=false remote.log.delete.on.disable=true",
        "",
        "remote.log.delete.on.disable",
        "false"
    )]
    public async Task A_restore_is_rejected_if_the_configs_of_the_new_topic_delete_its_records(
        string stored,
        string option,
        string config,
        string remedy
    )
    {
        await using var live = await LiveCluster.StartAsync(1, store: new());
        var scene = await BackedUpAsync(live);
        await scene.DoAsync($"topic config set orders {stored} --yes");
        await BackupTests.BackUpAsync(scene);
        await scene.DoAsync("topic delete orders --yes");

        (await scene.RunAsync($"topic restore orders {option}")).Fails(ExitCode.Conflict, $"--config {config}=");
        (await scene.RunAsync("topic restore orders -c cleanup.policy=wrong")).Fails(ExitCode.Conflict, "wrong");
        await scene.DoAsync($"topic restore orders {option} --config {config}={remedy}");

        Assert.Equal(FirstPartition, (await scene.DoAsync("consume orders -p 0 --until end")).Out);
    }

    [Fact]
    [Slow(SlowBecause.Exhaustive)]
    public async Task A_topic_is_replaced_only_if_the_operator_accepts_its_leaderless_partition()
    {
        await using var live = await LiveCluster.StartAsync(3, isSteady: true, new());
        var scene = new CliScenario(live);
        await scene.DoAsync("topic create orders --partitions 3 -r 1");
        var topic = await live.Client.Admin.DescribeTopicAsync(scene.Orders, Ct);
        var index = topic.Partitions.ToList().FindIndex(static each => each.Replicas is [3]);
        await scene.DoAsync($"produce orders --partition {index}", "uploaded\n");
        await BackupTests.BackUpAsync(scene);
        await live.Cluster[3].StopAsync();

        await scene.Shell.UntilAsync(scene.Own("topic restore orders --replace --dry-run"), outcome =>
            outcome.ExitCode == ExitCode.Failed
            && outcome.Error.Contains($"{scene.Orders}-{index}: It has no leader", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task A_copy_of_a_finished_queue_delivers_all_records_and_a_replacement_stays_finished()
    {
        await using var live = await LiveCluster.StartAsync(1, store: new());
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await scene.DoAsync("queue create mailers orders");
        await TakeAsync(live, scene, static job => job.AcceptAsync());
        await BackupTests.BackUpAsync(scene);

        await scene.DoAsync("topic restore orders --as payments");
        await scene.DoAsync("topic restore orders --replace --yes");

        await TakeAsync(live, scene, static job => job.AcceptAsync(), "payments");
        await scene.DoAsync("produce orders --format %k=%v", "a=new\nb=new\nc=new\nd=new\ne=new\nf=new\n");
        await TakeAsync(live, scene, static job =>
        {
            Assert.Equal("new", job.Record.Value);
            return job.AcceptAsync();
        });
    }

    /// <summary>A restored producer would cause false duplicates if a local producer had its id.</summary>
    [Fact]
    public async Task A_new_replica_of_a_restored_compacted_topic_has_its_records_but_not_its_producers()
    {
        await using var live = await LiveCluster.StartAsync(2, isSteady: true, new());
        var (scene, admin) = (new CliScenario(live), live.Client.Admin);
        await scene.DoAsync("topic create orders --partitions 1 -r 1 --config cleanup.policy=compact");
        await scene.DoAsync("produce orders --format %k=%v", "a=idempotent\n");
        await using (var producer = live.Client.CreateProducer<string, string>(new() { TransactionalId = "checkout" }))
        {
            var transaction = await producer.BeginTransactionAsync(Ct);
            await transaction.SendAsync(scene.Orders, "b", "committed", ct: Ct);
            await transaction.CommitAsync(Ct);
        }

        await scene.DoAsync("consume orders -n 2");
        await BackupTests.BackUpAsync(scene);
        await scene.DoAsync("topic restore orders --as payments");
        var restoredOn = (await admin.DescribeTopicAsync(scene.Payments, Ct)).Partitions[0].Replicas[0];

        await scene.Shell.DoAsync($"partition reassign {scene.Payments}-0 --to {3 - restoredOn} --yes");

        Assert.Empty((await admin.DescribeProducersAsync(scene.Payments, Ct))[0]);
        Assert.Equal("idempotent\ncommitted\n", (await scene.DoAsync("consume payments --until end")).Out);
    }

    [Fact]
    public async Task A_first_partition_with_fewer_replicas_does_not_lower_the_restored_replication_factor()
    {
        await using var live = await LiveCluster.StartAsync(2, isSteady: true, new());
        var scene = new CliScenario(live);
        await scene.DoAsync("topic create orders --partitions 2 -r 2");
        await scene.DoAsync("produce orders", "order\n");
        await scene.DoAsync("partition reassign orders-0 --to 1 --yes");

        await scene.DoAsync("topic restore orders --as payments");

        var restored = await live.Client.Admin.DescribeTopicAsync(scene.Payments, Ct);
        Assert.Equal([2, 2], restored.Partitions.Select(static each => each.Replicas.Count));
    }

    [Fact]
    public async Task A_first_partition_with_fewer_replicas_does_not_hide_a_lowered_replication_factor()
    {
        var store = new TestObjectStore();
        await using (var source = await LiveCluster.StartAsync(2, isSteady: true, store))
        {
            var scene = new CliScenario(source);
            await scene.DoAsync("topic create orders --partitions 2 -r 2");
            await scene.DoAsync("partition reassign orders-0 --to 1 --yes");
            await BackupTests.BackUpAsync(scene);
        }

        await using var live = await LiveCluster.StartAsync(1, store: store);

        var preview = await live.PlainAdministrator().DoAsync("cluster restore --dry-run");

        Assert.Contains("replication factor of 1 topic is lowered to 1", preview.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_restore_that_is_rejected_although_its_objects_are_intact_reports_no_corruption()
    {
        await using var live = await LiveCluster.StartAsync(1, store: new());
        var scene = await BackedUpAsync(live);
        await scene.DoAsync("topic config set orders remote.log.copy.disable=true --yes");

        var outcome = await scene.RunAsync("topic restore orders --as payments");

        outcome.Fails(ExitCode.Conflict, "disable uploads", "when the cause is gone", $"--accept {scene.Orders}-0");
        Assert.DoesNotContain("corrupt", outcome.Error, StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public async Task A_partition_that_is_accepted_by_its_name_in_the_backup_passes_the_check_under_its_new_name()
    {
        var store = new TestObjectStore();
        await using var live = await LiveCluster.StartAsync(1, store: store);
        var scene = await BackedUpAsync(live);
        await scene.DoAsync("produce orders --partition 0", "intact\n");
        await BackupTests.BackUpAsync(scene);
        await scene.DoAsync("topic delete orders --yes");
        store.Store.Objects.Values.Single(static bytes => bytes.AsSpan().IndexOf("order 0"u8) >= 0)[70] ^= 1;

        await scene.DoAsync("topic restore orders --as payments --accept orders-0");

        Assert.Equal("intact\n", (await scene.DoAsync("consume payments -p 0 --until end")).Out);
    }

    [Fact]
    public async Task A_time_whose_metadata_is_swept_restores_the_partitions_that_an_older_copy_lacks()
    {
        var store = new TestObjectStore();
        await using var live = await LiveCluster.StartAsync(1, store: store, uploadInterval: TimeSpan.FromDays(1));
        var scene = await BackedUpAsync(live);
        var kept = ListCopies();
        await scene.DoAsync("topic partitions orders --total 4 --yes");
        await scene.DoAsync("produce orders --partition 3", "added\n");
        await BackupTests.BackUpAsync(scene);
        var before = TimeAfter(TimeSpan.Zero);
        foreach (var key in ListCopies().Except(kept))
            store.Store.Objects.TryRemove(key, out _);

        await scene.DoAsync($"topic restore orders --as payments --before {before}");

        Assert.Equal("added\n", (await scene.DoAsync("consume payments -p 3 --until end")).Out);

        List<string> ListCopies() =>
            [.. store.Store.Objects.Keys.Where(static key => Path.GetExtension(key) == ".metadata")];
    }

    private static string TimeAfter(TimeSpan span) =>
        (DateTime.UtcNow + span).ToString("O", System.Globalization.CultureInfo.InvariantCulture);
}
