using RaftLog.Replication.Reading;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Tests.Replicas.Repair;
using RaftLog.Replication.Tiering;
using RaftLog.Simulation;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Tests.Tiering;

public class TieredPartitionTests
{
    private static readonly PartitionSettings Whole = TieredBroker.Evicting with { Tiering = new() { Uploads = true } };

    [Fact]
    public void Evicted_records_and_their_epochs_stay_readable_across_restarts()
    {
        var (store, disk) = (new MemoryObjectStore(), new SimulatedDisk(1));
        for (var run = 1; run <= 3; run++)
        {
            using var broker = new TieredBroker(store, disk: disk).Open();
            broker.Produce(100);
            broker.Pass(30);

            Assert.InRange(broker.Partition.Tiering.Status.LocalStartOffset.Value, (run * 100) - 10, run * 100);
            Assert.Equal(Enumerable.Range(0, run * 100), broker.ReadAll());
            Assert.Equal(
                (1, 100),
                (broker.Partition.EpochAt(Offset.Zero).Value, broker.Partition.EndOfEpoch(new Term(1)).EndOffset.Value)
            );
            Assert.InRange(broker.Partition.Tiering.Catalog.Rows.Length, 1, 10);
            Assert.InRange(broker.Storage.CachedBytes, 1, TieredBroker.Small.CacheBytes);
        }
    }

    [Fact]
    public void An_outage_evicts_nothing_and_makes_remote_reads_retriable()
    {
        using var broker = new TieredBroker().Open();
        broker.Produce(50);
        broker.Pass(10);

        broker.FailStore(static _ => true);
        broker.Produce(50);
        broker.Pass(600);

        Assert.Equal(ReadStatus.StorageError, broker.Read(0).Status);
        Assert.True(
            broker.Partition.Tiering.Status
                is { LocalStartOffset.Value: <= 50, Problem: "Down.", IsOverdue: true, UploadLag.TotalSeconds: >= 599 }
        );
        broker.FailStore(static _ => false);
        broker.Pass(15);
        Assert.True(
            broker.Partition.Tiering.Status is { TieredEndOffset.Value: 100, Problem: null, UploadLag.Ticks: 0 }
        );
        Assert.Equal(Enumerable.Range(0, 100), broker.ReadAll());
    }

    [Fact]
    public void An_idle_partition_is_evicted_by_age_and_then_sends_no_requests()
    {
        using var broker = new TieredBroker().Open(
            Whole with
            {
                Tiering = new() { Uploads = true, LocalRetentionMs = 3000 },
            }
        );
        broker.Produce(2);
        broker.Pass(60);
        var requests = 0;

        broker.FailStore(_ => ++requests < 0);
        broker.Pass(100);

        Assert.Equal((0, 2), (requests, broker.Partition.Tiering.Status.LocalStartOffset.Value));
        broker.Produce(2);
        broker.Pass(10);
        Assert.Equal([0, 1, 2, 3], broker.ReadAll());
    }

    [Fact]
    public void Retention_counts_evicted_records_and_their_objects_go_after_the_delay()
    {
        using var broker = new TieredBroker().Open();
        broker.Produce(200);
        broker.Pass(5);
        var oldest = broker.DataKeys[0];

        broker.Partition.Configure(TieredBroker.Evicting with { RetentionBytes = 44_000 });
        broker.Pass(9);

        // About 110 records fit, and evicted records expire in whole rows of the catalog.
        Assert.InRange(broker.Partition.Status.LogStartOffset.Value, 60, 95);
        Assert.Equal(ReadStatus.OffsetOutOfRange, broker.Read(0).Status);
        Assert.Contains(oldest, broker.DataKeys);
        broker.Partition.Configure(TieredBroker.Evicting with { RetentionMs = 1000 });
        broker.Pass(40);
        Assert.EndsWith(".manifest", Assert.Single(broker.Store.Objects.Keys), StringComparison.Ordinal);
    }

    [Fact]
    public void A_catalog_from_before_retention_still_finds_every_unexpired_object()
    {
        using var broker = new TieredBroker().Open();
        broker.Produce(200);
        broker.Pass(40);
        var old = broker.Partition.Tiering.Catalog;

        for (var bytes = 70_000; bytes > 10_000; bytes -= 4000)
        {
            broker.Partition.Configure(TieredBroker.Evicting with { RetentionBytes = bytes });
            broker.Pass(40);

            var inventory = new ObjectInventory(broker.Storage, broker.Partition.Id);
            var lost = broker.Finish(inventory.FindLostAsync(old.Rows, static _ => false));
            Assert.All(lost, each => Assert.True(each.Row.End.Offset <= broker.Partition.Status.LogStartOffset));
        }
    }

    /// <summary>
    /// Each of the 30 records is uploaded and evicted alone, so the catalogs are larger than the records.
    /// </summary>
    [Fact]
    public void Catalogs_do_not_count_towards_retention_bytes()
    {
        using var broker = new TieredBroker();
        broker.Open(TieredBroker.Evicting with { RetentionBytes = 16_000 });

        for (var i = 0; i < 30; i++)
        {
            broker.Produce(1);
            broker.Pass(6);
        }

        Assert.Equal(Offset.Zero, broker.Partition.Status.LogStartOffset);
    }

    [Fact]
    public void Timestamp_searches_find_evicted_records_and_ignore_trimmed_ones()
    {
        using var broker = new TieredBroker().Open();
        broker.Produce(100, static i => i switch
            {
                20 => 9000,
                40 or 41 or 70 => 5000,
                _ => 1000 + i,
            });
        broker.Pass(5);
        var tiering = broker.Partition.Tiering;
        long? Found(Task<TimestampLookup?> search) => broker.Finish(search)?.Offset.Value;

        Assert.Equal(
            [7, 20, 20, null],
            [
                Found(tiering.FindByTimestampAsync(1007)),
                Found(tiering.FindByTimestampAsync(1030)),
                Found(tiering.FindMaxTimestampAsync(1099)),
                Found(tiering.FindMaxTimestampAsync(9001)),
            ]
        );
        broker.Finish(broker.Partition.TrimAsync(new Offset(21)));
        Assert.Equal(
            [21, 30, 40, null],
            [
                Found(tiering.FindByTimestampAsync(0)),
                Found(tiering.FindByTimestampAsync(1030)),
                Found(tiering.FindMaxTimestampAsync(1099)),
                Found(tiering.FindByTimestampAsync(5001)),
            ]
        );
    }

    [Fact]
    public void Every_flipped_byte_of_an_object_is_detected()
    {
        using var broker = new TieredBroker().Open(
            Whole with
            {
                Tiering = new() { Uploads = true, LocalRetentionMs = 0 },
            }
        );
        broker.Produce(1, isTombstone: true);
        broker.Pass(5);
        var backup = broker.Finish(new RestorePoints(broker.Storage, "a", Broker.Group).FindAsync([]))!;
        var (content, problems) = (broker.Store.Objects[broker.DataKeys[0]], new List<string>());

        for (var i = 0; i < content.Length; i++)
        {
            content[i] ^= 4;
            broker.Finish(backup.VerifyAsync(Offset.Zero, static () => true, problems));
            content[i] ^= 4;
        }

        Assert.Equal(content.Length, problems.Count);
        content[100] ^= 4;
        Assert.Equal(ReadStatus.StorageError, broker.Read(0).Status);
    }

    [Fact]
    public void Deleted_objects_and_pages_are_uploaded_again_from_the_local_log()
    {
        using var broker = new TieredBroker().Open(Whole);
        broker.Produce(100);
        broker.Pass(5);

        broker.Store.Objects.Clear();
        broker.Pass(15);

        using var restored = new TieredBroker(broker.Store, "b").Restore(Whole);
        Assert.Equal(Enumerable.Range(0, 100), restored.ReadAll());
    }

    [Fact]
    public void A_sole_replica_repairs_a_corrupt_range_from_the_store()
    {
        using var broker = new TieredBroker().Open(Whole);
        broker.Produce(50);
        broker.Pass(5);
        var replica = broker.Partition.Replica;
        Corruption.FlipBatch(broker.Disk, replica.Store.Directory, 20);

        replica.Log.ReportCorruption(Assert.Single(Corruption.Find(replica.Store)));
        broker.Pass(3);

        Assert.Empty(Corruption.Find(broker.Partition.Replica.Store));
        Assert.Equal(Enumerable.Range(0, 50), broker.ReadAll());
    }

    [Fact]
    public void Small_objects_are_merged()
    {
        using var broker = new TieredBroker(
            options: TieredBroker.Small with
            {
                ObjectBytes = 1 << 20,
                PageRows = 32,
            }
        ).Open(Whole);

        for (var i = 0; i < 20; i++)
        {
            broker.Produce(1);
            Assert.Null(broker.Finish(broker.Partition.Tiering.BackUpAsync()));
        }

        broker.Pass(30);
        Assert.Equal(4, broker.DataKeys.Count);
    }

    [Fact]
    public void Disabling_keeps_evicted_records_unless_their_deletion_is_requested()
    {
        using var broker = new TieredBroker().Open();
        broker.Produce(50);
        broker.Pass(5);
        var localStart = (int)broker.Partition.Tiering.Status.LocalStartOffset.Value;

        broker.Partition.Configure(Whole with { Tiering = default });
        broker.Produce(50);
        broker.Pass(60);
        Assert.Equal((50, 100), (broker.Partition.Tiering.Status.TieredEndOffset?.Value, broker.ReadAll().Count));

        broker.Partition.Configure(Whole with { Tiering = new() { DeletesObjects = true } });
        broker.Pass(30);
        Assert.Empty(broker.Store.Objects);
        Assert.Equal(Enumerable.Range(localStart, 100 - localStart), broker.ReadAll());
    }
}
