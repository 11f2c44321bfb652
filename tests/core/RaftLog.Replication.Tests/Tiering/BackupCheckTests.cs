using RaftLog.Records;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Tests.Transactions;
using RaftLog.Replication.Tiering;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Tests.Tiering;

public class BackupCheckTests
{
    private static readonly PartitionSettings Local = TieredBroker.Evicting with { Tiering = new() { Uploads = true } };

    [Theory]
    [InlineData("", false)]
    [InlineData(".log", false)]
    [InlineData(".log", true)]
    [InlineData(".page", true)]
    [InlineData(".manifest", false)]
    [InlineData(".manifest", true)]
    public void A_requested_backup_replaces_what_an_idle_partition_has_lost(string suffix, bool corrupts)
    {
        using var source = new TieredBroker().Open(Local);
        source.Produce(100);
        Assert.Null(BackUp(source));
        foreach (
            var (key, content) in source.Store.Objects.Where(each =>
                each.Key.EndsWith(suffix, StringComparison.Ordinal)
            )
        )
        {
            if (corrupts)
                content[content.Length / 2] ^= 1;
            else
                source.Store.Objects.TryRemove(key, out _);
        }

        Assert.Null(BackUp(source));

        using var restored = new TieredBroker(source.Store, "b").Restore(Local);
        Assert.Equal(Enumerable.Range(0, 100), restored.ReadAll());
    }

    [Fact]
    public void A_requested_backup_waits_for_an_open_transaction_but_not_for_later_ones()
    {
        using var source = new TieredBroker().Open(Local);
        var steps = new TransactionSteps(source.Partition, source.Settle);
        steps.Write(producer: 1, sequence: 0);

        var backup = source.Partition.Tiering.BackUpAsync(new() { TransactionWait = TimeSpan.FromMinutes(1) });
        source.Pass(30);
        steps.Write(producer: 2, sequence: 0);
        steps.End(1, commits: true);

        Assert.Null(source.Finish(backup));
    }

    [Fact]
    public void A_store_that_discards_uploads_fails_the_backup()
    {
        using var source = new TieredBroker().Open(Local);
        source.Store.Intercept = static (operation, effect, _) =>
        {
            if (operation != ObjectOperation.Put)
                effect();
            return Task.CompletedTask;
        };
        source.Produce(3);

        Assert.Contains("does not return them", BackUp(source), StringComparison.Ordinal);
    }

    [Fact]
    public void A_backup_fails_while_the_store_corrupts_the_replacements_too()
    {
        using var source = new TieredBroker().Open(Local);
        source.Store.Intercept = (_, effect, _) =>
        {
            var before = source.DataKeys;
            effect();
            foreach (var key in source.DataKeys.Except(before))
                source.Store.Objects[key][100] ^= 1;
            return Task.CompletedTask;
        };
        source.Produce(3);
        var check = new BackupCheck { Id = Guid.AllBitsSet, VerifiesChecksums = true };

        for (var repeat = 0; repeat < 3; repeat++)
            Assert.Contains(
                "even after a repair",
                source.Finish(source.Partition.Tiering.BackUpAsync(check)),
                StringComparison.Ordinal
            );
        Assert.Equal(3, source.DataKeys.Count);

        source.Store.Intercept = null;
        Assert.Null(BackUp(source));
        using var restored = new TieredBroker(source.Store, "b").Restore(Local);
        Assert.Equal([0, 1, 2], restored.ReadAll());
    }

    [Fact]
    public void A_store_that_denies_deletions_does_not_fail_the_backup()
    {
        using var source = new TieredBroker().Open(Local);
        source.FailStore(static operation => operation == ObjectOperation.Delete);
        for (var second = 0; second < 40; second++)
        {
            source.Produce(1);
            source.Broker.Time.Advance(TimeSpan.FromSeconds(1));
            Assert.Null(BackUp(source));
        }
    }

    [Fact]
    public void A_corrupt_evicted_object_fails_backup_and_health_until_only_its_offsets_are_skipped()
    {
        using var broker = Evicted();
        broker.Store.Objects[broker.DataKeys[3]][100] ^= 1;

        Assert.Contains("1 object is corrupt", BackUp(broker), StringComparison.Ordinal);
        Assert.Contains("1 object is corrupt", broker.Partition.Tiering.Status.Problem, StringComparison.Ordinal);
        var lost = Assert.Single(broker.Partition.Tiering.LostOffsets);
        Assert.Null(broker.Finish(broker.Partition.Tiering.BackUpAsync(new BackupCheck { Skipped = [lost] })));

        Assert.InRange(lost.End - lost.Start, 1, 15);
        Assert.Equal(
            Enumerable.Range(0, 100).Where(each => each < lost.Start.Value || each >= lost.End.Value),
            broker.ReadAll()
        );
        Assert.Null(broker.Partition.Tiering.Status.Problem);
    }

    [Fact]
    public void One_read_passes_over_consecutive_skipped_objects()
    {
        using var broker = Evicted();
        broker.DataKeys[..3].ForEach(key => broker.Store.Objects.TryRemove(key, out _));
        Assert.NotNull(BackUp(broker));
        var lost = broker.Partition.Tiering.LostOffsets;
        Assert.Null(broker.Finish(broker.Partition.Tiering.BackUpAsync(new BackupCheck { Skipped = [.. lost] })));

        using var batches = broker.Read(0).Batches!;

        Assert.Equal(lost.Max(static each => each.End), new RecordBatchHeader(batches.Batches[0].Span).BaseOffset);
    }

    [Fact]
    public void A_corrupt_object_does_not_fail_the_read_of_the_gap_before_it()
    {
        using var broker = Evicted();
        var keys = broker.DataKeys;
        broker.Store.Objects.TryRemove(keys[0], out _);
        Assert.NotNull(BackUp(broker));
        var lost = Assert.Single(broker.Partition.Tiering.LostOffsets);
        Assert.Null(broker.Finish(broker.Partition.Tiering.BackUpAsync(new BackupCheck { Skipped = [lost] })));
        broker.Store.Objects[keys[1]][100] ^= 1;

        using var gap = broker.Read(0).Batches;

        Assert.Equal(lost.End, gap?.EndOffset);
        Assert.Equal(ReadStatus.StorageError, broker.Read(lost.End.Value).Status);
    }

    [Fact]
    public void Skipping_a_partly_evicted_object_keeps_its_records_that_are_on_disk()
    {
        using var broker = new TieredBroker().Open();
        broker.Produce(9);
        broker.Pass(5);
        var local = (int)broker.Partition.Tiering.Status.LocalStartOffset.Value;
        Assert.InRange(local, 1, 8);
        broker.Store.Objects.TryRemove(Assert.Single(broker.DataKeys), out _);
        Assert.NotNull(BackUp(broker));

        var lost = Assert.Single(broker.Partition.Tiering.LostOffsets);
        Assert.Null(broker.Finish(broker.Partition.Tiering.BackUpAsync(new BackupCheck { Skipped = [lost] })));

        Assert.Equal(Enumerable.Range(local, 9 - local), broker.ReadAll());
        using var restored = new TieredBroker(broker.Store, "b").Restore(TieredBroker.Evicting);
        Assert.Equal(Enumerable.Range(local, 9 - local), restored.ReadAll());
    }

    [Fact]
    public void A_consumer_that_hits_a_corrupt_object_makes_health_report_it_until_it_is_put_back()
    {
        using var broker = Evicted();
        var content = broker.Store.Objects[broker.DataKeys[0]];
        content[100] ^= 1;

        Assert.Equal(ReadStatus.StorageError, broker.Read(0).Status);
        broker.Pass(2);
        Assert.Contains("corrupt", broker.Partition.Tiering.Status.Problem, StringComparison.Ordinal);

        content[100] ^= 1;
        broker.Pass(15);
        Assert.Null(broker.Partition.Tiering.Status.Problem);
    }

    [Fact]
    public void A_later_manifest_of_another_history_fails_the_backup_until_the_cluster_has_a_new_folder()
    {
        using var broker = Evicted();
        var folder = RemoteKeys.Folder("a", Broker.Group);
        broker.Store.Objects[folder + RemoteKeys.Name(new(99), 1, 1, RemoteKeys.ManifestSuffix)] = [1];

        Assert.Contains("Another history", BackUp(broker), StringComparison.Ordinal);
        Assert.Contains("a", broker.Folder.Conflicts);

        broker.Storage.BackupId = "b";
        Assert.Null(BackUp(broker));
        Assert.Equal(
            100,
            broker.Finish(new RestorePoints(broker.Storage, "b", Broker.Group).FindAsync([]))?.EndOffset.Value
        );
    }

    [Fact]
    public void A_source_keeps_exactly_the_objects_that_a_restored_cluster_lists_until_that_has_copied_them()
    {
        using var source = Evicted();
        var restoredKeys = source.DataKeys;
        source.Folder.Others.Add(
            new("b")
            {
                Sources = ["a"],
                Topics = new Dictionary<Guid, int> { [Broker.Group.TopicId] = Broker.Group.Partition + 1 },
            }
        );
        var restoredDisk = new Simulation.SimulatedDisk(2);
        new TieredBroker(source.Store, "b", disk: restoredDisk).Restore(TieredBroker.Evicting).Dispose();

        source.Produce(50);
        source.Pass(10);
        source.Finish(source.Partition.TrimAsync(new Offset(150)));
        source.Pass(60);
        Assert.Equal(restoredKeys, source.DataKeys);

        using (var restored = new TieredBroker(source.Store, "b", disk: restoredDisk).Open())
        {
            restored.Folder.IsDetaching = true;
            restored.Pass(10);
            Assert.False(restored.Partition.Tiering.Progress?.IsDetaching);
        }

        source.Pass(600);
        Assert.DoesNotContain(source.DataKeys, static key => key.StartsWith("a/", StringComparison.Ordinal));
        using var detached = new TieredBroker(source.Store, "b", disk: restoredDisk).Open();
        Assert.Equal(Enumerable.Range(0, 100), detached.ReadAll());
    }

    [Fact]
    public void A_page_that_is_lost_after_the_audit_does_not_stall_a_detach()
    {
        using var source = Evicted();
        using var restored = new TieredBroker(source.Store, "b").Restore(TieredBroker.Evicting);
        restored.Pass(2);
        var page = restored.Partition.Tiering.Catalog.Rows.Last(static row => row.IsPage);
        Assert.True(source.Store.Objects.TryRemove(page.KeyIn(Broker.Group), out _));

        restored.Folder.IsDetaching = true;
        restored.Pass(3);

        Assert.False(restored.Partition.Tiering.Progress?.IsDetaching);
        Assert.Equal([(page.Start.Offset, page.End.Offset)], restored.Partition.Tiering.LostOffsets);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, true)]
    public void A_history_without_a_manifest_holds_only_a_partition_that_it_has(int more, bool isHeld)
    {
        using var source = Evicted();
        var topics = new Dictionary<Guid, int> { [Broker.Group.TopicId] = Broker.Group.Partition + more };
        source.Folder.Others.Add(new("b") { Sources = ["a"], Topics = topics });

        source.Finish(source.Partition.TrimAsync(new Offset(100)));
        source.Pass(60);

        Assert.Equal(isHeld, source.DataKeys.Count > 0);
    }

    [Fact]
    public void A_restore_that_begins_during_a_sweep_stops_its_deletions()
    {
        using var source = Evicted();
        var (count, others) = (source.Store.Objects.Count, source.Folder.Others);
        var topics = new Dictionary<Guid, int> { [Broker.Group.TopicId] = Broker.Group.Partition + 1 };
        var deletions = 0;
        source.FailStore(operation =>
        {
            if (operation == ObjectOperation.Delete && deletions++ == 0)
                others.Add(new("b") { Sources = ["a"], Topics = topics });
            return false;
        });

        source.Finish(source.Partition.TrimAsync(new Offset(100)));
        source.Pass(60);

        Assert.InRange(count, 3, int.MaxValue);
        Assert.Equal(1, deletions);
    }

    private static TieredBroker Evicted()
    {
        var broker = new TieredBroker().Open();
        broker.Produce(100);
        broker.Pass(40);
        return broker;
    }

    private static string? BackUp(TieredBroker broker) =>
        broker.Finish(broker.Partition.Tiering.BackUpAsync(new BackupCheck { VerifiesChecksums = true }));
}
