using RaftLog.Replication.Partitions;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Tests.Transactions;
using RaftLog.Replication.Tiering;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Tests.Tiering;

public class RestoredPartitionTests
{
    private static readonly PartitionSettings Compacted = TieredBroker.Evicting with
    {
        DeletesOldSegments = false,
        Compaction = new()
        {
            DeleteRetentionMs = 0,
            MinDirtyRatio = 0,
            MaxLagMs = 1000,
        },
    };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Transactions_whose_markers_are_not_uploaded_keep_their_outcomes(bool downloads)
    {
        using var source = new TieredBroker().Open();
        var steps = new TransactionSteps(source.Partition, source.Settle);
        steps.Write(producer: 1, sequence: 0);
        steps.Write(producer: 2, sequence: 0);
        steps.Write(producer: 3, sequence: 0);
        steps.End(1, commits: false);
        steps.End(2, commits: true);

        Assert.Contains(
            "open at offset 2",
            source.Finish(source.Partition.Tiering.BackUpAsync()),
            StringComparison.Ordinal
        );
        using var restored = new TieredBroker(source.Store, "b").Restore(downloads ? Compacted : TieredBroker.Evicting);
        restored.Produce(1);

        // Without a download, the two markers take offsets 2 and 3.
        Assert.Equal([1, downloads ? 2 : 4], restored.ReadAll());
        Assert.True(restored.Partition.Status.LeaderEpoch > source.Partition.Status.LeaderEpoch);
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 1)]
    public void Only_a_topic_that_uploads_at_once_is_backed_up_before_the_interval(bool atOnce, int expected)
    {
        var settings = Compacted with
        {
            Tiering = new() { Uploads = true, UploadsAtOnce = atOnce },
        };
        using var source = new TieredBroker().Open(settings);
        source.Pass(1);

        source.Produce(1);
        source.Pass(2);

        using var restored = new TieredBroker(source.Store, "b").Restore(settings);
        Assert.Equal(expected, restored.ReadAll().Count);
    }

    [Fact]
    public void A_backup_that_is_interrupted_at_any_upload_neither_loses_a_key_nor_brings_one_back()
    {
        for (var (allowed, isComplete) = (0, false); !isComplete; allowed++)
        {
            using var source = new TieredBroker().Open(Compacted);
            for (byte key = 0; key < 20; key++)
                source.Produce(1, key: key);
            source.Pass(10);
            source.FailStore(static _ => true);
            source.Produce(1, key: 0, isTombstone: true);
            for (byte key = 39; key > 0; key--)
                source.Produce(1, key: key);
            source.Pass(10);
            Assert.Equal(Enumerable.Range(21, 39), source.ReadAll());

            var puts = 0;
            source.FailStore(operation => operation == ObjectOperation.Put && ++puts > allowed);
            isComplete = source.Finish(source.Partition.Tiering.BackUpAsync()) is null;
            source.FailStore(static _ => false);

            using var restored = new TieredBroker(source.Store, "b").Restore(Compacted);
            Assert.Equal(isComplete ? Enumerable.Range(21, 39) : Enumerable.Range(0, 20), restored.ReadAll());
        }
    }

    [Fact]
    public void A_download_that_would_fill_the_disk_does_not_start()
    {
        using var source = new TieredBroker().Open(Compacted);
        source.Produce(1, key: 1);
        source.Pass(10);
        Assert.Null(source.Finish(source.Partition.Tiering.BackUpAsync()));
        using var restored = new TieredBroker(source.Store, "b", freeDiskBytesMin: 64 << 20);
        restored.Disk.CapacityBytes = restored.Disk.UsedBytes;
        restored.Pass(10);

        var failure = restored.TryRestore(Compacted);

        Assert.Contains("the disk has room for 0", failure?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_restored_compacted_topic_with_paused_uploads_keeps_its_backup()
    {
        var store = new MemoryObjectStore();
        using (var source = new TieredBroker(store).Open(Compacted))
        {
            for (byte key = 0; key < 20; key++)
                source.Produce(1, key: key);
            source.Pass(10);
        }

        using var restored = new TieredBroker(store, "b").Restore(Compacted with { Tiering = default });
        restored.Pass(60);

        var backup = restored.Finish(new RestorePoints(restored.Storage, "b", Broker.Group).FindAsync([]));
        Assert.Equal((20, null), (backup?.EndOffset.Value, backup?.Loss));
    }

    [Fact]
    public void A_topic_that_becomes_compacted_keeps_the_tombstones_of_evicted_records()
    {
        using var broker = new TieredBroker().Open();
        broker.Produce(30, key: 1);
        broker.Pass(5);

        broker.Partition.Configure(Compacted);
        broker.Produce(1, key: 1, isTombstone: true);
        broker.Produce(10, key: 2);
        broker.Pass(30);

        Assert.Equal([30, 40], broker.ReadAll().Where(static offset => offset >= 30));
        Assert.Null(broker.Finish(broker.Partition.Tiering.BackUpAsync()));
    }

    [Fact]
    public void A_restored_cluster_deletes_in_its_source_only_after_a_take_over()
    {
        var store = new MemoryObjectStore();
        using (var source = new TieredBroker(store).Open())
        {
            source.Produce(100);
            source.Pass(5);
        }

        var original = store.Objects.Keys.ToHashSet();
        using var restored = new TieredBroker(store, "b").Restore(TieredBroker.Evicting);
        restored.Produce(50);
        restored.Finish(restored.Partition.TrimAsync(new Offset(60)));
        restored.Pass(60);
        Assert.Subset(store.Objects.Keys.ToHashSet(), original);

        restored.Folder.Own = new("b") { Sources = ["a"], TakenOver = ["a"] };
        restored.Pass(300);
        Assert.InRange(original.Count(store.Objects.ContainsKey), 1, original.Count / 2);
        Assert.Equal(Enumerable.Range(60, 90), restored.ReadAll());
    }

    [Fact]
    public void Unknown_snapshot_sections_are_carried_and_their_offsets_are_not_reused()
    {
        byte[] unknown = [200, 3, 0, 0, 0, 7, 8, 9];

        var manifest = PartitionManifest.Read(
            new PartitionManifest(new(1), new(9), 0, new(2), new(5), RemoteCatalog.Empty, unknown).ToBytes()
        );

        Assert.Equal(unknown, PartitionState.RestoredSnapshot(Offset.Zero, manifest.Catalog, manifest.Sections)[^8..]);
        Assert.Equal((2, 5), (manifest.EndOffset.Value, manifest.NextOffset.Value));
    }

    [Fact]
    public void The_catalog_format_is_stable()
    {
        var row = new RemoteObject
        {
            Owner = "a",
            Term = new(1),
            Nonce = 2,
            Start = new(new(3), new(4)),
            End = new(new(5), new(6)),
            Bytes = 7,
            FooterBytes = 8,
            FooterCrc = 9,
            MaxTimestampMs = 10,
            NewestTimeMs = 11,
            FirstAppendTimeMs = 12,
        };

        var bytes = new RemoteCatalog
        {
            Rows = [row],
            LocalStart = new(13),
            UploadedAtMs = 300,
        }.ToBytes();

        Assert.Equal("0401010161010200030405060708090A0B0C000D00000000AC02", Convert.ToHexString(bytes[..^4]));
        Assert.Equal(row, Assert.Single(RemoteCatalog.Read(bytes).Rows));
        Assert.All(Enumerable.Range(0, bytes.Length), length =>
            Assert.Throws<InvalidDataException>(() => RemoteCatalog.Read(bytes.AsSpan(0, length)))
        );
    }
}
