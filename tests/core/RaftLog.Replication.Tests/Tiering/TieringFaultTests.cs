using RaftLog.Replication.Settings;
using RaftLog.Replication.Tiering;
using RaftLog.Simulation;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Tests.Tiering;

public class TieringFaultTests
{
    private static readonly PartitionSettings Whole = TieredBroker.Evicting with { Tiering = new() { Uploads = true } };

    [Fact]
    public void An_object_that_vanished_before_its_eviction_is_uploaded_again()
    {
        using var broker = new TieredBroker(
            options: TieredBroker.Small with
            {
                DeleteDelay = TimeSpan.FromHours(1),
            }
        ).Open(Whole);
        broker.Produce(100);
        broker.Pass(6);

        broker.Store.Objects.Clear();
        broker.Partition.Configure(TieredBroker.Evicting);
        broker.Pass(5);

        Assert.True(broker.Partition.Tiering.HasEvictedRecords);
        Assert.Equal(Enumerable.Range(0, 100), broker.ReadAll());
    }

    [Fact]
    public void Uploads_that_the_store_acknowledged_but_did_not_keep_are_repeated_and_then_evicted()
    {
        using var broker = new TieredBroker().Open();
        broker.Pass(2);
        broker.Store.Intercept = static (operation, effect, _) =>
        {
            if (operation != ObjectOperation.Put)
                effect();
            return Task.CompletedTask;
        };
        broker.Produce(20);
        broker.Pass(5);

        broker.Store.Intercept = null;
        broker.Pass(40);

        Assert.True(broker.Partition.Tiering is { HasEvictedRecords: true, Status.Problem: null });
        Assert.Equal(Enumerable.Range(0, 20), broker.ReadAll());
    }

    [Fact]
    public void A_consumer_that_retries_an_archived_object_does_not_stop_evictions()
    {
        using var broker = new TieredBroker().Open();
        broker.Produce(20);
        broker.Pass(5);

        for (var second = 0; second < 20; second++)
        {
            broker.Store.Intercept = static (_, _, _) =>
                throw new ObjectStoreException("Archived.") { IsPermanent = true };
            Assert.Null(broker.Read(0).Batches);
            broker.Store.Intercept = null;
            broker.Produce(5);
            broker.Pass(1);
        }

        Assert.InRange(broker.Partition.Tiering.Status.LocalStartOffset.Value, 60, 120);
    }

    [Theory]
    [InlineData(".manifest", false)]
    [InlineData(".page", true)]
    [InlineData(".log", true)]
    public void An_archived_object_does_not_keep_new_records_out_of_the_backup(string suffix, bool isReported)
    {
        using var source = new TieredBroker().Open();
        source.Produce(100);
        source.Pass(40);
        using var broker = new TieredBroker(source.Store, "b").Restore(TieredBroker.Evicting);
        broker.Archived.UnionWith(broker.Store.Objects.Keys.Where(key => Path.GetExtension(key) == suffix));
        broker.Folder.IsDetaching = true;

        broker.Produce(5);
        broker.Pass(40);

        Assert.Equal(new Offset(105), broker.Partition.Tiering.Progress?.End);
        Assert.Equal(isReported, broker.Partition.Tiering.Status.Problem is not null);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("a")]
    [InlineData("source")]
    public void Segments_that_were_deleted_before_their_upload_are_skipped_unless_a_folder_has_their_records(
        string? folder
    )
    {
        var (store, disk) = (new MemoryObjectStore(), new SimulatedDisk(1));
        string directory;
        using (var first = new TieredBroker(store, disk: disk).Open(Whole))
        {
            first.Produce(20);
            first.Pass(10);
            first.FailStore(static _ => true);
            first.Produce(80);
            directory = first.Partition.Replica.Store.Directory;
        }

        store.Intercept = null;
        if (folder is not null)
        {
            using var lost = new TieredBroker(store, folder, disk: disk.Copy()).Open(Whole);
            var before = store.Objects.Keys;
            lost.Pass(2);
            foreach (
                var key in store.Objects.Keys.Except(before).Where(static key => Path.GetExtension(key) == ".manifest")
            )
                store.Objects.TryRemove(key, out _);
        }

        var segments = disk.ListFiles(directory).Where(static file => Path.GetExtension(file) == ".log");
        foreach (var segment in segments.Order(StringComparer.Ordinal).SkipLast(2))
            disk.DeleteFile($"{directory}/{segment}");
        using var broker = new TieredBroker(store, disk: disk).Open(Whole);
        broker.Folder.Own = broker.Folder.Own with { Sources = ["source"] };

        var problem = broker.Finish(broker.Partition.Tiering.BackUpAsync(new() { VerifiesChecksums = true }));

        Assert.Equal(folder is null, broker.Events.Contains("HoleSkipped"));
        if (folder is not null)
        {
            Assert.Contains("neither in the leader's log", problem, StringComparison.Ordinal);
            return;
        }

        var local = (int)broker.Partition.Replica.Store.FirstOffset.Value;
        int[] expected = [.. Enumerable.Range(0, 20), .. Enumerable.Range(local, 100 - local)];
        Assert.Null(problem);
        Assert.Equal(expected, broker.ReadAll());
        using var restored = new TieredBroker(store, "b").Restore(Whole);
        Assert.Equal(expected, restored.ReadAll());
    }

    [Fact]
    public void A_replica_with_another_store_keeps_its_segments_and_does_not_replace_evicted_objects()
    {
        var (store, disk) = (new MemoryObjectStore(), new SimulatedDisk(1));
        using (var first = new TieredBroker(store, disk: disk).Open())
        {
            first.Produce(100);
            first.Finish(first.Partition.Tiering.BackUpAsync());
            Assert.NotEqual(Offset.Zero, first.Partition.Tiering.Catalog.LocalStart);
        }

        using var broker = new TieredBroker(disk: disk).Open();
        broker.Pass(30);

        Assert.Equal(Enumerable.Range(0, 100), broker.ReadAll());
        Assert.Contains("tiering.url", broker.Partition.Tiering.Status.Problem, StringComparison.Ordinal);
        Assert.Contains(broker.Partition.Tiering.Catalog.Rows[0].KeyIn(Broker.Group), store.Objects.Keys);
        foreach (var (key, content) in store.Objects)
            broker.Store.Objects[key] = content;
        broker.Pass(30);
        Assert.True(broker.Partition.Tiering.Status is { LocalStartOffset.Value: >= 90, Problem: null });
        Assert.Equal(Enumerable.Range(0, 100), broker.ReadAll());
    }

    [Theory]
    [InlineData(0, 100)]
    [InlineData(50, 50)]
    [InlineData(2, 1)]
    public void Records_that_an_unclean_election_lost_stay_restorable_until_their_offsets_expire(int kept, int lost)
    {
        var store = new MemoryObjectStore();
        SimulatedDisk stale;
        using (var first = new TieredBroker(store).Open(Whole))
        {
            first.Produce(kept);
            stale = first.Disk.Copy();
            first.Produce(lost);
            first.Pass(10);
        }

        var oldKeys = store.Objects.Keys.ToList();
        using var broker = new TieredBroker(store, disk: stale).Open(Whole);
        broker.Produce(120);
        broker.Pass(60);

        var copy = new MemoryObjectStore();
        oldKeys.ForEach(key => copy.Objects[key] = Assert.Contains(key, store.Objects));
        using (var restored = new TieredBroker(copy, "b").Restore(Whole))
            Assert.Equal(Enumerable.Range(0, kept + lost), restored.ReadAll());
        broker.Finish(broker.Partition.TrimAsync(new Offset(kept + lost)));
        broker.Pass(60);
        Assert.Empty(oldKeys.Intersect(store.Objects.Keys));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_unreadable_object_counts_as_lost_records_unless_the_previous_leader_has_deleted_it(bool isDeleted)
    {
        var store = new MemoryObjectStore();
        SimulatedDisk disk;
        string expired;
        using (var first = new TieredBroker(store).Open(Whole))
        {
            first.Produce(5);
            first.Pass(10);
            expired = first.DataKeys.Single();
            first.Finish(first.Partition.TrimAsync(new Offset(5)));
            first.Pass(2);
            disk = first.Disk.Copy();
        }

        store.Objects[expired][^1] ^= 1;
        var isListed = false;
        store.Intercept = (operation, effect, token) =>
        {
            isListed |= operation == ObjectOperation.List;
            if (isDeleted && isListed && operation == ObjectOperation.Get)
                store.Objects.TryRemove(expired, out _);
            effect();
            return Task.CompletedTask;
        };
        using var broker = new TieredBroker(store, disk: disk).Open(Whole);
        broker.Pass(5);

        Assert.Equal(!isDeleted, broker.Events.Contains("UnlistedObjectsKept"));
    }

    [Theory]
    [InlineData(1000)]
    [InlineData(100_000)]
    public void Readers_that_outnumber_the_cached_blocks_download_each_block_about_once(int fetchBytes)
    {
        const int Readers = 12;
        const int Records = 180;
        var options = new RemoteStorageOptions
        {
            ObjectBytes = 160_000,
            BlockBytes = 20_000,
            CacheBytes = 100_000,
        };
        using var broker = new TieredBroker(options: options).Open(
            TieredBroker.Evicting with
            {
                SegmentBytes = 50_000,
            }
        );
        for (var i = 0; i < Readers; i++)
            broker.Produce(Records);
        broker.Pass(5);
        var next = Enumerable.Range(0, Readers).ToDictionary(static i => i, static i => new Offset(i * Records));

        // Like a fetch, a round uses only the cached batches, and leaves its other reads to fill the cache.
        for (var round = 0; round < 2000 && next.Count > 0; round++)
        {
            foreach (var (reader, from) in next.ToList())
            {
                var read = broker.Partition.Tiering.ReadAsync(from, fetchBytes, atLeastOne: true, onlyStable: false);
                using var batches = read.IsCompleted ? broker.Finish(read).Batches : null;
                if ((next[reader] = batches?.EndOffset ?? from).Value >= (reader + 1) * Records)
                    next.Remove(reader);
            }

            broker.Broker.Time.Advance(TimeSpan.FromMilliseconds(10));
            broker.Settle();
            Assert.InRange(broker.Storage.CachedBytes, 0, options.CacheBytes);
        }

        // Neighbouring readers both download the block at their boundary.
        var downloaded = (double)broker.Storage.Client.CountsOf(ObjectOperation.Get).Bytes;
        Assert.InRange(downloaded / broker.Partition.Tiering.Status.RemoteBytes, 1, 1.5);
        Assert.Empty(next);
    }

    [Theory]
    [InlineData(0, 20_000)]
    [InlineData(0, 1 << 30)]
    [InlineData(8000, 1 << 30)]
    public void A_disk_that_filled_during_an_outage_is_freed_when_the_store_returns(int freeBytes, int segmentBytes)
    {
        var disk = new SimulatedDisk(1) { CapacityBytes = 1 << 20 };
        using var broker = new TieredBroker(disk: disk, freeDiskBytesMin: 80_000).Open(
            Whole with
            {
                SegmentBytes = segmentBytes,
            }
        );
        broker.Broker.Reserve.TargetBytes = 200_000;
        broker.FailStore(static _ => true);
        broker.Produce(500);
        broker.Pass(2);
        disk.CapacityBytes = disk.UsedBytes + freeBytes;
        broker.Pass(30);
        Assert.False(broker.Broker.Host.AcceptsProduces);

        broker.FailStore(static _ => false);
        broker.Pass(30);

        Assert.True(broker.Broker.Host.AcceptsProduces);
        broker.Produce(1);
        Assert.Equal(Enumerable.Range(0, 501), broker.ReadAll());
    }
}
