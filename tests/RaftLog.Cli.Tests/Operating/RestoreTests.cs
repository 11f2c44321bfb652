using RaftLog.Cli.Backups;
using RaftLog.Primitives;
using RaftLog.Testing;

namespace RaftLog.Cli.Tests.Operating;

/// <summary>Restores topics and clusters from backups that are old, corrupt or shared.</summary>
public class RestoreTests
{
    private const string FirstPartition = "order 0\norder 3\n";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_deleted_topic_comes_back_although_a_producer_has_created_it_again()
    {
        await using var live = await LiveCluster.StartAsync(1, store: new());
        var scene = await BackedUpAsync(live);
        var id = (await scene.DoAsync("cluster verify -o json")).Item.GetProperty("id").GetString();
        var topicId = (await live.Client.Admin.DescribeTopicAsync(scene.Orders, Ct)).Id.ToKafkaString();
        await scene.DoAsync("topic delete orders --yes");
        await scene.DoAsync("topic create orders");

        (await scene.RunAsync("topic restore orders")).Fails(ExitCode.Conflict, "2 topics", topicId);
        (await scene.RunAsync($"topic restore orders --id={topicId}")).Fails(ExitCode.Conflict, "--replace");
        var preview = await scene.DoAsync($"topic restore orders --id={topicId} --replace --dry-run");
        Assert.Contains("may refer to other records", preview.Error, StringComparison.Ordinal);
        await scene.DoAsync($"topic restore orders --id={topicId} --as payments --from={id}");

        await scene.DoAsync("produce payments --partition 0", "new\n");
        Assert.Equal(FirstPartition + "new\n", (await scene.DoAsync("consume payments -p 0 --until end")).Out);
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

        Assert.Equal([(0, "")], await ListCommitsAsync(live, scene));
    }

    [Fact]
    public async Task A_replacement_keeps_the_metadata_that_describes_restored_records()
    {
        await using var live = await LiveCluster.StartAsync(1, store: new());
        var scene = await BackedUpAsync(live);
        var redriven = new Cli.Queues.Redrive.FinishedLetters();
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

        await live.Administrator().DoAsync("cluster restore");

        Assert.Equal([1, 1, 1], (await live.Client.Admin.ListGroupOffsetsAsync(lost.Billing, Ct)).Values);
    }

    [Fact]
    public async Task A_replaced_queue_keeps_its_position_and_a_deleted_queue_gets_a_warning()
    {
        await using var live = await LiveCluster.StartAsync(1, store: new());
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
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
    public async Task A_lost_object_rejects_the_restore_until_it_is_accepted_and_then_costs_only_its_records()
    {
        var (store, lost) = await LoseAsync(static async scene =>
        {
            foreach (var value in (string[])["middle\n", "later\n"])
            {
                await scene.DoAsync("produce orders --partition 0", value);
                await BackupTests.BackUpAsync(scene);
            }
        });
        store.Store.Objects.TryRemove(KeysWith(store, "middle").Single(), out _);
        await using var live = await LiveCluster.StartAsync(1, store: store);
        var shell = live.Administrator();

        (await shell.RunAsync("cluster restore --dry-run")).Fails(ExitCode.Failed, "1 object is missing");
        (await shell.RunAsync("cluster restore")).Fails(ExitCode.Conflict, $"--accept {lost.Orders}-0");
        await shell.DoAsync(lost.Own("cluster restore --accept orders-0"));

        Assert.Equal(
            FirstPartition + "later\n",
            (await shell.DoAsync(lost.Own("consume orders -p 0 --until end"))).Out
        );
    }

    /// <summary>A replicated bucket can receive a manifest before the object that it lists.</summary>
    [Fact]
    public async Task A_restore_uses_the_previous_manifest_if_only_the_last_upload_is_incomplete()
    {
        var (store, lost) = await LoseAsync(static async scene =>
        {
            await scene.DoAsync("produce orders --partition 0", "not replicated\n");
            await BackupTests.BackUpAsync(scene);
        });
        store.Store.Objects.TryRemove(KeysWith(store, "not replicated").Single(), out _);
        await using var live = await LiveCluster.StartAsync(1, store: store);
        var shell = live.Administrator();

        var restored = await shell.DoAsync("cluster restore");

        Assert.Contains("falls back to the manifest", restored.Out + restored.Error, StringComparison.Ordinal);
        await shell.DoAsync(lost.Own("produce orders --partition 0"), "new\n");
        Assert.Equal(FirstPartition + "new\n", (await shell.DoAsync(lost.Own("consume orders -p 0 --until end"))).Out);
    }

    [Fact]
    public async Task A_corrupt_object_fails_the_check_of_a_restore_until_it_is_accepted_and_then_is_skipped()
    {
        var (store, lost) = await LoseAsync();
        store.Store.Objects[KeysWith(store, "order 0").Single()][70] ^= 1;
        await using var live = await LiveCluster.StartAsync(1, store: store);
        var shell = live.Administrator();

        (await shell.RunAsync("cluster restore")).Fails(ExitCode.Failed, "1 object is corrupt", "skip-lost");
        await shell.DoAsync(lost.Own("cluster restore --accept orders"));

        await shell.DoAsync(lost.Own("produce orders --partition 0"), "new\n");
        Assert.Equal("new\n", (await shell.DoAsync(lost.Own("consume orders -p 0 --until end"))).Out);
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
    public async Task A_lost_newest_manifest_is_noticed_although_an_older_one_is_intact()
    {
        var (store, _) = await LoseAsync();
        var folder = Path.GetDirectoryName(KeysWith(store, "order 0").Single())!;
        var manifests = store.Store.Objects.Keys.Where(key =>
            Path.GetDirectoryName(key) == folder && Path.GetExtension(key) == ".manifest"
        );
        store.Store.Objects.TryRemove(manifests.Max(StringComparer.Ordinal)!, out _);
        await using var live = await LiveCluster.StartAsync(1, store: store);

        (await live.Administrator().RunAsync("cluster restore")).Fails(ExitCode.Conflict, "manifest");
    }

    [Fact]
    public async Task A_detached_cluster_reads_everything_without_the_folder_of_its_source()
    {
        var (store, lost) = await LoseAsync();
        var source = store.Store.Objects.Keys.First().Split('/')[0];
        await using var live = await LiveCluster.StartAsync(1, store: store);
        var shell = live.Administrator();
        await shell.DoAsync("cluster restore");
        Assert.Single(await NeededByAsync());

        await shell.DoAsync("cluster detach");

        Assert.Empty(await NeededByAsync());
        foreach (var key in store.Store.Objects.Keys.Where(key => key.StartsWith(source, StringComparison.Ordinal)))
            store.Store.Objects.TryRemove(key, out _);
        Assert.Equal(FirstPartition, (await shell.DoAsync(lost.Own("consume orders -p 0 --until end"))).Out);
        await shell.DoAsync("cluster verify");

        async Task<IEnumerable<System.Text.Json.JsonElement>> NeededByAsync() =>
            (await shell.DoAsync("cluster backups -o json"))
                .Items.Single(each => each.GetProperty("id").GetString() == source)
                .GetProperty("neededBy")
                .EnumerateArray();
    }

    [Fact]
    public async Task A_running_cluster_that_is_taken_over_continues_in_a_new_folder()
    {
        var store = new TestObjectStore();
        await using var production = await LiveCluster.StartAsync(1, store: store);
        var scene = await BackedUpAsync(production);
        var before = await IdAsync();
        await using (var scratch = await LiveCluster.StartAsync(1, store: store))
            await scratch.Administrator().DoAsync("cluster restore --take-over --yes");

        Assert.NotEqual(before, await IdAsync());
        (await scene.RunAsync("topic restore payments")).Fails(ExitCode.NotFound, $"--from {before}");
        await scene.DoAsync("cluster verify");

        async Task<string?> IdAsync() =>
            (await scene.DoAsync("cluster backup -o json")).Items.Single().GetProperty("id").GetString();
    }

    [Theory]
    [InlineData("", false, 3, "rewinds 1 group")]
    [InlineData("--keep-positions", false, 4, "")]
    [InlineData("--dry-run", true, 4, "offsets 3 to 3 may be missing, but they were trimmed")]
    public async Task A_group_is_rewound_to_the_last_transaction_whose_output_is_restored(
        string option,
        bool trims,
        long expected,
        string report
    )
    {
        var (store, lost) = await LoseAsync(async scene =>
        {
            await scene.CreateAsync(scene.Payments);
            await scene.DoAsync("group delete billing --yes");
            await scene.DoAsync("topic trim orders --before end --yes");
            await using var producer = scene.Live.Client.CreateProducer<string, string>(
                new() { TransactionalId = scene.Payments }
            );
            await using var consumer = scene.Live.Client.CreateConsumer<string, string>(
                new()
                {
                    GroupId = scene.Billing,
                    Topics = [scene.Orders],
                    AckMode = AckMode.Transactional,
                }
            );
            await using var batches = consumer.ReadBatchesAsync(Ct).GetAsyncEnumerator(Ct);
            await TransformAsync();
            await BackupTests.BackUpAsync(scene);

            // Of the second transaction, only the input and the offsets are uploaded.
            await TransformAsync();
            if (trims)
                await scene.DoAsync("topic trim orders --before end --yes");
            await UploadAsync(scene, scene.Orders);
            await UploadAsync(scene, "__consumer_offsets");

            async Task TransformAsync()
            {
                await scene.DoAsync("produce orders --partition 0", "order\n");
                Assert.True(await batches.MoveNextAsync());
                await using var transaction = await producer.BeginTransactionAsync(Ct);
                await transaction.SendAsync(scene.Payments, "key", "paid", ct: Ct);
                await transaction.SendOffsetsAsync(batches.Current, Ct);
                await transaction.CommitAsync(Ct);

                // This call waits for the transaction's marker.
                await scene.Live.Client.Admin.ListGroupOffsetsAsync(scene.Billing, Ct);
            }
        });
        await using var live = await LiveCluster.StartAsync(1, store: store);

        var outcome = await live.Administrator().DoAsync($"cluster restore {option}");
        await live.Administrator().DoAsync("cluster restore");

        Assert.Equal(expected, (await live.Client.Admin.ListGroupOffsetsAsync(lost.Billing, Ct))[new(lost.Orders, 0)]);
        Assert.Contains(report, outcome.Out + outcome.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_rewound_offset_loses_its_metadata()
    {
        var (store, lost) = await LoseAsync(static async scene =>
        {
            await CommitAsync(scene, (1, "kept"), (5, "beyond the end"));
            await BackupTests.BackUpAsync(scene);
        });
        await using var live = await LiveCluster.StartAsync(1, store: store);

        await live.Administrator().DoAsync("cluster restore");

        Assert.Equal([(1, "kept"), (2, ""), (1, "")], await ListCommitsAsync(live, lost));
    }

    [Fact]
    public async Task A_new_topic_without_an_upload_counts_as_complete_until_the_previous_metadata()
    {
        await using var live = await LiveCluster.StartAsync(1, store: new());
        var scene = await BackedUpAsync(live);
        var (backup, before) = (live.Cluster[1].Server!.Member.Backup!, DateTimeOffset.UtcNow.AddMinutes(-1));
        var previous = await backup.Progress.CollectAsync(null, Ct);
        await scene.CreateAsync(scene.Payments);

        // No leader responds.
        backup.Peers = null;
        var progress = await backup.Progress.CollectAsync(previous, Ct);

        Assert.DoesNotContain(progress.Partitions.Values, each => each.CompleteMs < before.ToUnixTimeMilliseconds());
    }

    [Fact]
    public async Task A_rejected_record_is_delivered_again_if_its_dead_letter_was_not_uploaded()
    {
        var (store, lost) = await LoseAsync(static async scene =>
        {
            await scene.DoAsync("queue create mailers orders");
            await BackupTests.BackUpAsync(scene);
            await TakeAsync(scene.Live, scene, static job => job.RejectAsync());
            await scene.Shell.UntilAsync(scene.Own("consume dlq.mailers --until end"), static outcome =>
                outcome.Lines.Length == 6
            );
            await UploadAsync(scene, scene.Orders);
        });
        await using var live = await LiveCluster.StartAsync(1, store: store);

        await live.Administrator().DoAsync("cluster restore");

        await TakeAsync(live, lost, static job => job.AcceptAsync());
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

    /// <summary>Clusters assign the same producer ids, so a restored producer would cause false duplicates.</summary>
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

    [Theory]
    [InlineData("", false, 6)]
    [InlineData("--offset 1", false, 6)]
    [InlineData("--offset 1", true, 3)]
    public async Task A_redrive_is_undone_unless_its_records_were_uploaded(string selection, bool uploads, int unsent)
    {
        var (store, lost) = await LoseAsync(async scene =>
        {
            await scene.DoAsync("topic create dlq.mailers --partitions 1");
            await scene.DoAsync("queue create mailers orders");
            await TakeAsync(scene.Live, scene, static job => job.RejectAsync());
            await scene.DoAsync("consume dlq.mailers -n 6");
            await BackupTests.BackUpAsync(scene);
            await scene.DoAsync($"queue redrive mailers {selection} --yes");
            await (uploads ? BackupTests.BackUpAsync(scene) : UploadAsync(scene, "__consumer_offsets"));
        });
        await using var live = await LiveCluster.StartAsync(1, store: store);
        await live.Administrator().DoAsync("cluster restore");

        var outcome = await live.Administrator().DoAsync(lost.Own("queue redrive mailers --yes"));

        Assert.Contains($"{unsent} dead letters", outcome.Out, StringComparison.Ordinal);
    }

    private static async Task TakeAsync(
        LiveCluster live,
        CliScenario scene,
        Func<ShareDelivery<string, string>, Task> finish,
        string topic = "orders"
    )
    {
        await using var consumer = live.Client.CreateShareConsumer<string, string>(
            new() { GroupId = scene.Own("mailers"), Topics = [scene.Own(topic)] }
        );
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        deadline.CancelAfter(RunningCommand.WaitTimeout);
        HashSet<string?> keys = [];
        await foreach (var job in consumer.ReadAsync(deadline.Token))
        {
            await finish(job);
            if (keys.Add(job.Record.Key) && keys.Count == 6)
                break;
        }

        Assert.Equal(6, keys.Count);
    }

    /// <summary>Commits for the group billing in the first partitions of the topic orders.</summary>
    private static Task CommitAsync(CliScenario scene, params (long Offset, string Metadata)[] commits) =>
        new GroupCommits(scene.Live.Client, scene.Billing).AlterAsync(
            commits.Index().ToDictionary(each => new TopicPartition(scene.Orders, each.Index), each => each.Item),
            Ct
        );

    private static async Task<List<(long Offset, string? Metadata)>> ListCommitsAsync(
        LiveCluster live,
        CliScenario scene
    ) =>
        [
            .. from commit in await new GroupCommits(live.Client, scene.Billing).ListAsync(Ct)
            orderby commit.Key.Partition
            select commit.Value,
        ];

    private static string TimeAfter(TimeSpan span) =>
        (DateTime.UtcNow + span).ToString("O", System.Globalization.CultureInfo.InvariantCulture);

    private static async Task<CliScenario> BackedUpAsync(LiveCluster live)
    {
        var scene = await CliScenario.SetAsync(live);
        await BackupTests.BackUpAsync(scene);
        return scene;
    }

    private static async Task<(TestObjectStore Store, CliScenario Scene)> LoseAsync(
        Func<CliScenario, Task>? more = null
    )
    {
        // A periodic upload would add what the test means to lose.
        var store = new TestObjectStore();
        await using var live = await LiveCluster.StartAsync(1, store: store, uploadInterval: TimeSpan.FromDays(1));
        var scene = await BackedUpAsync(live);
        await (more?.Invoke(scene) ?? Task.CompletedTask);
        return (store, scene);
    }

    private static async Task UploadAsync(CliScenario scene, string topic)
    {
        var member = scene.Live.Cluster[1].Server!.Member;
        var image = member.Metadata.Image.TopicsByName[topic];
        var partitions = image.Partitions.Select(each => new Server.Cluster.PartitionId(image.Id, each.Index));
        Assert.Empty((await member.Backup!.BackUpAsync(new(Partitions: [.. partitions]), Ct)).Incomplete);
    }

    private static IEnumerable<string> KeysWith(TestObjectStore store, string value) =>
        from each in store.Store.Objects
        where each.Value.AsSpan().IndexOf(System.Text.Encoding.UTF8.GetBytes(value)) >= 0
        select each.Key;
}
