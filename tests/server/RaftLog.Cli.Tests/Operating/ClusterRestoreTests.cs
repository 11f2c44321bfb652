using RaftLog.Testing;
using static RaftLog.Cli.Tests.Operating.RestoreSteps;

namespace RaftLog.Cli.Tests.Operating;

/// <summary>Restores clusters from backups that are old, corrupt or shared.</summary>
public class ClusterRestoreTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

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
        var shell = live.PlainAdministrator();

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
        var shell = live.PlainAdministrator();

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
        var shell = live.PlainAdministrator();

        await shell.DoAsync("cluster restore --dry-run --quick");
        await shell.DoAsync(lost.Own("cluster restore --dry-run --accept orders"));
        (await shell.RunAsync("cluster restore --dry-run")).Fails(ExitCode.Failed, "CRC mismatch");
        (await shell.RunAsync("cluster restore")).Fails(ExitCode.Failed, "1 object is corrupt", "skip-lost");
        await shell.DoAsync(lost.Own("cluster restore --accept orders"));

        await shell.DoAsync(lost.Own("produce orders --partition 0"), "new\n");
        Assert.Equal("new\n", (await shell.DoAsync(lost.Own("consume orders -p 0 --until end"))).Out);
    }

    [Fact]
    public async Task A_restore_warns_that_it_renames_the_audit_topic()
    {
        var (store, lost) = await LoseAsync();
        await using var live = await LiveCluster.StartAsync(1, store: store);
        await live.PlainAdministrator().DoAsync($"topic create {lost.Orders}");
        await live.Cluster[1].StopAsync();
        live.Options[0].Security.Audit.Topic = lost.Orders;
        await live.Cluster[1].StartAgainAsync(Ct);

        var outcome = await live.PlainAdministrator().DoAsync("cluster restore");

        Assert.Contains($"ACLs that name {lost.Orders} do not protect", outcome.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_lost_newest_manifest_is_noticed_although_an_older_one_is_intact()
    {
        // A backup can write two manifests of the same records, so lose all that list the last record.
        List<string> older = [];
        var (store, _) = await LoseAsync(async scene =>
        {
            older = [.. scene.Live.Store!.Store.Objects.Keys];
            await scene.DoAsync("produce orders -p 0", "the last order\n");
            await BackupTests.BackUpAsync(scene);
        });
        var folder = Path.GetDirectoryName(KeysWith(store, "the last order").First())!;
        foreach (var key in store.Store.Objects.Keys.Except(older))
        {
            if (Path.GetDirectoryName(key) == folder && Path.GetExtension(key) == ".manifest")
                store.Store.Objects.TryRemove(key, out _);
        }

        await using var live = await LiveCluster.StartAsync(1, store: store);

        (await live.PlainAdministrator().RunAsync("cluster restore")).Fails(ExitCode.Conflict, "manifest");
    }

    [Fact]
    public async Task A_detached_cluster_reads_everything_without_the_folder_of_its_source()
    {
        var (store, lost) = await LoseAsync();
        var source = store.Store.Objects.Keys.First().Split('/')[0];
        await using var live = await LiveCluster.StartAsync(1, store: store);
        var shell = live.PlainAdministrator();
        await shell.DoAsync("cluster restore");
        Assert.Single(await NeededByAsync());

        await shell.DoAsync("cluster detach");

        Assert.Empty(await NeededByAsync());
        foreach (var key in store.Store.Objects.Keys.Where(key => key.StartsWith(source, StringComparison.Ordinal)))
            store.Store.Objects.TryRemove(key, out _);
        Assert.Equal(FirstPartition, (await shell.DoAsync(lost.Own("consume orders -p 0 --until end"))).Out);
        await shell.DoAsync("cluster backup");

        async Task<IEnumerable<System.Text.Json.JsonElement>> NeededByAsync() =>
            (await shell.DoAsync("cluster backups -o json"))
                .Items.Single(each => each.GetProperty("id").GetString() == source)
                .GetProperty("neededBy")
                .EnumerateArray();
    }

    [Fact]
    public async Task A_detach_keeps_the_source_if_the_store_corrupts_the_copies()
    {
        var (store, _) = await LoseAsync();
        var source = store.Store.Objects.Keys.First().Split('/')[0];
        await using var live = await LiveCluster.StartAsync(1, store: store);
        var shell = live.PlainAdministrator();
        await shell.DoAsync("cluster restore");
        store.Store.Intercept = (_, effect, _) =>
        {
            lock (store.Store.Objects)
            {
                var before = store.Store.Objects.Keys;
                effect();
                foreach (
                    var key in store
                        .Store.Objects.Keys.Except(before)
                        .Where(static key => key.EndsWith(".log", StringComparison.Ordinal))
                )
                    store.Store.Objects[key][^1] ^= 1;
            }

            return Task.CompletedTask;
        };

        (await shell.RunAsync("cluster detach")).Fails(ExitCode.Failed, $"still needs {source}");
    }

    [Fact]
    public async Task A_running_cluster_that_is_taken_over_continues_in_a_new_folder()
    {
        var store = new TestObjectStore();
        await using var production = await LiveCluster.StartAsync(1, store: store);
        var scene = await BackedUpAsync(production);
        var before = await IdAsync();
        await using (var scratch = await LiveCluster.StartAsync(1, store: store))
            await scratch.PlainAdministrator().DoAsync("cluster restore --take-over --yes");

        Assert.NotEqual(before, await IdAsync());
        (await scene.RunAsync("topic restore payments")).Fails(ExitCode.NotFound, $"--from {before}");
        await scene.DoAsync("cluster backup");

        async Task<string?> IdAsync() =>
            (await scene.DoAsync("cluster backup -o json")).Items.Single().GetProperty("id").GetString();
    }

    [Fact]
    public async Task An_earlier_state_is_restored_from_the_folder_that_the_cluster_wrote_then()
    {
        await using var live = await LiveCluster.StartAsync(1, store: new());
        var scene = await BackedUpAsync(live);
        var backup = live.Cluster[1].Server!.Member.Backup!;
        var before = DisplayFormat.Time(DateTimeOffset.FromUnixTimeMilliseconds(backup.Metadata.NowMs));
        await scene.DoAsync("topic trim orders --before end --yes");
        for (var renewals = 0; renewals < 2; renewals++)
        {
            await backup.Folder.ReportConflictAsync(backup.Storage.BackupId!);
            await BackupTests.BackUpAsync(scene);
        }

        await scene.DoAsync($"topic restore orders --as payments --before {before}");

        Assert.Equal(FirstPartition, (await scene.DoAsync("consume payments -p 0 --until end")).Out);
    }

    [Fact]
    public async Task A_second_restore_chooses_the_backup_that_has_taken_over_the_first()
    {
        var (store, lost) = await LoseAsync();
        await using (var owner = await LiveCluster.StartAsync(1, store: store))
        {
            await owner.PlainAdministrator().DoAsync("cluster restore --take-over --yes");
            await owner.PlainAdministrator().DoAsync(lost.Own("produce orders --partition 0"), "new\n");
            await BackupTests.BackUpAsync(new CliScenario(owner));
        }

        await using var live = await LiveCluster.StartAsync(1, store: store);
        var shell = live.PlainAdministrator();

        await shell.DoAsync("cluster restore");

        Assert.Equal(FirstPartition + "new\n", (await shell.DoAsync(lost.Own("consume orders -p 0 --until end"))).Out);
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_restore_notices_that_the_new_owner_of_its_backup_deletes_an_object()
    {
        var (store, _) = await LoseAsync();
        var objects = store.Store.Objects.Keys.Where(static key => Path.GetExtension(key) == ".log").ToList();
        await using (var owner = await LiveCluster.StartAsync(1, store: store))
            await owner.PlainAdministrator().DoAsync("cluster restore --take-over --yes");
        await using var live = await LiveCluster.StartAsync(1, store: store);
        var plans = store.Store.Objects.Keys.Count(IsPlan);

        var restore = live.PlainAdministrator().RunAsync($"cluster restore --from={objects[0].Split('/')[^5]}");
        await Waiting.UntilAsync(() => store.Store.Objects.Keys.Count(IsPlan) > plans);
        objects.ForEach(key => store.Store.Objects.TryRemove(key, out _));

        (await restore).Fails(ExitCode.NotFound, "has just deleted objects");

        static bool IsPlan(string key) => Path.GetExtension(key) == ".plan";
    }

    [Fact]
    public async Task A_group_is_rewound_to_a_safe_commit_that_compaction_has_removed()
    {
        const string Offsets = "__consumer_offsets";
        var (store, lost) = await LoseAsync(async scene =>
        {
            await CommitAsync(scene, (2, ""));
            await scene.DoAsync($"topic config set {Offsets} segment.ms=1000 min.cleanable.dirty.ratio=0 --yes");
            var host = scene.Live.Cluster[1].Server!.Node.Host;
            var shard = host.Partitions.Single(static each =>
                each is { Name.Topic: Offsets, Status.HighWatermark.Value: > 0 }
            );
            var end = shard.Status.HighWatermark;
            await Waiting.UntilAsync(async () =>
            {
                await scene.Live.Cluster.Time.AdvanceAsync(TimeSpan.FromSeconds(10));
                await CommitAsync(scene, (2, ""));
                return shard.CompactionProgress.End > end;
            });
            await UploadAsync(scene, Offsets);
        });
        await using var live = await LiveCluster.StartAsync(1, store: store);

        await live.PlainAdministrator().DoAsync("cluster restore --accept *");

        Assert.Equal(1, (await live.Client.Admin.ListGroupOffsetsAsync(lost.Billing, Ct))[new(lost.Orders, 0)]);
    }

    [Theory]
    [InlineData("", false, 3, "rewinds 1 group")]
    [InlineData("--keep-positions", false, 4, "")]
    [InlineData("--exclude orders", false, 3, "rewinds 1 group")]
    [InlineData("--exclude payments", false, 3, "rewinds 1 group")]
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
        var source = store.Store.Objects.Keys.First().Split('/')[0];
        await using var live = await LiveCluster.StartAsync(1, store: store);

        var outcome = await live.PlainAdministrator().DoAsync(lost.Own($"cluster restore {option}"));
        await live.PlainAdministrator()
            .DoAsync(option == "--exclude orders" ? $"topic restore {lost.Orders} --from={source}" : "cluster restore");

        Assert.Equal(expected, (await live.Client.Admin.ListGroupOffsetsAsync(lost.Billing, Ct))[new(lost.Orders, 0)]);
        Assert.Contains(report, outcome.Out + outcome.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_group_that_was_sent_back_after_the_last_uploads_repeats_its_work_from_there()
    {
        var (store, lost) = await LoseAsync(static async scene =>
        {
            await scene.DoAsync("group seek billing --to end --yes");
            await BackupTests.BackUpAsync(scene);
            await scene.DoAsync("produce orders", "not uploaded\n");
            await scene.DoAsync("group seek billing --to start --yes");
            await scene.DoAsync("group seek billing --to end --yes");
            await UploadAsync(scene, "__consumer_offsets");
        });
        await using var live = await LiveCluster.StartAsync(1, store: store);

        await live.PlainAdministrator().DoAsync("cluster restore");

        Assert.Equal([0, 0, 0], (await live.Client.Admin.ListGroupOffsetsAsync(lost.Billing, Ct)).Values);
    }

    [Fact]
    public async Task An_idle_queue_is_not_rewound_because_its_leader_has_changed()
    {
        var (store, _) = await LoseAsync(static async scene =>
        {
            await scene.CreateAsync(scene.Payments);
            await scene.DoAsync("queue create mailers orders");
            await scene.Live.Cluster[1].StopAsync();
            await scene.Live.Cluster[1].StartAgainAsync(Ct);
            await TakeAsync(scene.Live, scene, static job => job.AcceptAsync());
            await BackUpQueuesAsync(scene);
            await scene.Live.Cluster[1].StopAsync();
            await scene.Live.Cluster[1].StartAgainAsync(Ct);
            await scene.DoAsync("produce payments", "not uploaded\n");
            await scene.DoAsync("consume orders --until end");
            await UploadAsync(scene, scene.Orders);
        });
        await using var live = await LiveCluster.StartAsync(1, store: store);

        var outcome = await live.PlainAdministrator().DoAsync("cluster restore --dry-run");

        Assert.DoesNotContain("rewinds", outcome.Out + outcome.Error, StringComparison.Ordinal);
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

        await live.PlainAdministrator().DoAsync("cluster restore");

        Assert.Equal([(1, "kept"), (2, ""), (1, "")], await ListCommitsAsync(live, lost));
    }

    [Fact]
    public async Task An_offset_below_the_restored_records_moves_to_the_first()
    {
        var (store, lost) = await LoseAsync(static async scene =>
        {
            await scene.DoAsync("topic trim orders --before end --yes");
            await scene.DoAsync("produce orders --partition 0", "unprocessed\n");
            await UploadAsync(scene, scene.Orders);
        });
        await using var live = await LiveCluster.StartAsync(1, store: store);

        var outcome = await live.PlainAdministrator().DoAsync("cluster restore");

        Assert.Equal([2, 2, 2], (await live.Client.Admin.ListGroupOffsetsAsync(lost.Billing, Ct)).Values);
        Assert.Contains("they were trimmed", outcome.Out + outcome.Error, StringComparison.Ordinal);
        Assert.Contains("moves 1 group forward", outcome.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_group_whose_offsets_belong_to_an_earlier_topic_starts_at_the_first_restored_record()
    {
        var (store, lost) = await LoseAsync(static async scene =>
        {
            await scene.DoAsync("topic delete orders --yes");
            await scene.DoAsync("topic create orders --partitions 3");
            await scene.DoAsync("produce orders --partition 0", "new\nnew\n");
            await UploadAsync(scene, scene.Orders);
        });
        await using var live = await LiveCluster.StartAsync(1, store: store);

        var outcome = await live.PlainAdministrator().DoAsync("cluster restore");

        Assert.Equal([0, 0, 0], (await live.Client.Admin.ListGroupOffsetsAsync(lost.Billing, Ct)).Values);
        Assert.Contains("created again", outcome.Out + outcome.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_excluded_topic_gets_its_offsets_when_it_is_restored_later()
    {
        var (store, lost) = await LoseAsync();
        var source = store.Store.Objects.Keys.First().Split('/')[0];
        await using var live = await LiveCluster.StartAsync(1, store: store);
        var shell = live.PlainAdministrator();

        var cluster = await shell.DoAsync(lost.Own("cluster restore --exclude orders"));
        await shell.UntilAsync(lost.Own("group describe billing"), outcome =>
            !outcome.Out.Contains(lost.Orders, StringComparison.Ordinal)
        );
        await shell.DoAsync($"topic restore {lost.Orders} --from={source} --replace --yes");

        Assert.DoesNotContain(lost.Billing, cluster.Out, StringComparison.Ordinal);
        Assert.Equal([(1, ""), (1, ""), (1, "")], await ListCommitsAsync(live, lost));
    }

    [Fact]
    public async Task A_topic_whose_uploads_were_paused_is_reported_as_incomplete()
    {
        var (store, lost) = await LoseAsync(static async scene =>
        {
            await scene.DoAsync("topic config set orders remote.log.copy.disable=true");
            await BackupTests.BackUpAsync(scene);
            await scene.DoAsync("produce orders", "not uploaded\n");
        });
        await using var live = await LiveCluster.StartAsync(1, store: store);

        var outcome = await live.PlainAdministrator().DoAsync("cluster restore --dry-run");

        Assert.Contains(lost.Own("are not in the backup: orders"), outcome.Error, StringComparison.Ordinal);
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

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_rejected_record_is_delivered_again_if_its_dead_letter_was_not_uploaded(bool isRestoredLater)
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
        var source = store.Store.Objects.Keys.First().Split('/')[0];
        await using var live = await LiveCluster.StartAsync(1, store: store);
        var shell = live.PlainAdministrator();

        if (isRestoredLater)
            await shell.DoAsync(lost.Own("cluster restore --exclude orders"));
        var outcome = await shell.DoAsync(
            isRestoredLater ? $"topic restore {lost.Orders} --from={source}" : "cluster restore"
        );

        Assert.Contains("rewinds 1 group", outcome.Out + outcome.Error, StringComparison.Ordinal);
        await TakeAsync(live, lost, static job => job.AcceptAsync());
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
        await live.PlainAdministrator().DoAsync("cluster restore");

        var outcome = await live.PlainAdministrator().DoAsync(lost.Own("queue redrive mailers --yes"));

        Assert.Contains($"{unsent} dead letters", outcome.Out, StringComparison.Ordinal);
    }

    private static IEnumerable<string> KeysWith(TestObjectStore store, string value) =>
        from each in store.Store.Objects
        where each.Value.AsSpan().IndexOf(System.Text.Encoding.UTF8.GetBytes(value)) >= 0
        select each.Key;
}
