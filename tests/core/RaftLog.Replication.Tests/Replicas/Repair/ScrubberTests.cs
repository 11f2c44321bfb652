using RaftLog.Replication.Settings;
using RaftLog.Replication.Tests.Brokers;
using RaftLog.Replication.Writing;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Maintenance;
using static RaftLog.Replication.Tests.Brokers.RefillTests;
using static RaftLog.Replication.Tests.Replicas.Repair.Corruption;

namespace RaftLog.Replication.Tests.Replicas.Repair;

/// <summary>The background scrub finds corruption without a client read (ADR 0029).</summary>
public sealed class ScrubberTests
{
    private const int Batches = 80;

    private static readonly ReplicationOptions Frequent = new() { ScrubInterval = TimeSpan.FromSeconds(5) };

    [Theory]
    [InlineData("old batch")]
    [InlineData("last batch")]
    [InlineData("entry header")]
    [InlineData("segment header")]
    [InlineData("unreadable sector")]
    [InlineData("end of segment")]
    public void A_quiesced_follower_is_repaired_with_the_default_options(string kind)
    {
        using var cluster = Filled(new ReplicationOptions());
        var node = cluster[3];
        cluster.RunUntil(() => node.Host!.QuiescedCount == 1, 10_000, "quiesced");
        var (path, position, _) = Locate(node.Disk, FolderOf(node), 30);
        switch (kind)
        {
            case "old batch" or "last batch":
                FlipBatch(node.Disk, FolderOf(node), kind == "old batch" ? 30 : Batches - 1);
                break;
            case "entry header" or "segment header":
                node.Disk.FlipBit(path, kind == "entry header" ? position + 13 : 50, 1);
                break;
            case "unreadable sector":
                node.Disk.LoseSector(path, position / 512);
                break;
            default:
                using (var file = node.Disk.Open(path, DiskOpenMode.ReadWrite))
                    file.SetLength(position);
                break;
        }

        var scrubber = node.Host!.Scrubber;
        cluster.RunUntil(() => scrubber.CompletedAtMs > 0 && IsWhole(node), 100_000, "a pass and the repair");

        Assert.Equal(1, scrubber.CorruptSegments);
        Assert.Contains(node.Partition().Replica.Store.SegmentBoundaries, static segment => segment.IsRewritten);
        Assert.Empty(Find(node.Partition().Replica.Store));
        AssertEqualLogs(cluster);
    }

    [Fact]
    public void A_segment_file_that_was_deleted_is_reported_and_repaired()
    {
        using var cluster = Filled(Frequent);
        var node = cluster[3];

        node.Disk.DeleteFile(Locate(node.Disk, FolderOf(node), 30).Path);
        cluster.RunUntil(() => node.Host!.Scrubber.CorruptSegments == 1, 60_000, "the finding");

        cluster.Run(5000);
        Assert.True(IsWhole(node));
        Assert.Empty(Find(node.Partition().Replica.Store));
        AssertEqualLogs(cluster);
    }

    [Fact]
    public void A_pass_checks_every_entry_and_wakes_no_group()
    {
        using var cluster = Filled(Frequent);
        cluster.RunUntil(() => cluster.Nodes.All(static node => node.Host!.QuiescedCount == 1), 4000, "quiesced");
        cluster.ForgetTraffic();

        var scrubber = cluster[2].Host!.Scrubber;
        cluster.RunUntil(() => scrubber.CompletedAtMs > 0, 6000, "a pass");

        Assert.Equal((EntryBytes(cluster[2]), 0), (scrubber.CheckedBytes, scrubber.CorruptSegments));
        Assert.Equal(["node heartbeat"], cluster.Traffic.Keys);
    }

    [Fact]
    public void A_segment_that_is_intact_only_in_the_page_cache_is_rewritten()
    {
        using var cluster = Filled(Frequent, nodes: 1);
        var replica = cluster[1].Partition().Replica;
        FlipBatch(cluster[1].Disk, FolderOf(cluster[1]), 3);
        var found = replica.Store.BeginScrub(LogIndex.Zero).Step(long.MaxValue).Corruption;
        FlipBatch(cluster[1].Disk, FolderOf(cluster[1]), 3);

        replica.Log.ReportCorruption(found!);
        cluster.Run(100);

        Assert.True(replica.Store.SegmentBoundaries[0].IsRewritten);
        Assert.True(IsWhole(cluster[1]));
    }

    [Theory]
    [InlineData(DiskOperation.Open)]
    [InlineData(DiskOperation.Read)]
    public void A_transient_read_error_is_not_corruption(DiskOperation operation)
    {
        using var cluster = Filled(Frequent, nodes: 1);
        var scrubber = cluster[1].Host!.Scrubber;
        cluster[1].Disk.Inject(new SimulatedFault(operation, ".log", Times: int.MaxValue));
        cluster.Run(25_000);
        Assert.Equal(0, scrubber.CompletedAtMs);

        cluster[1].Disk.HealFaults();
        cluster.RunUntil(() => scrubber.CompletedAtMs > 0, 20_000, "a pass");

        Assert.Equal((EntryBytes(cluster[1]), 0), (scrubber.CheckedBytes, scrubber.CorruptSegments));
    }

    [Fact]
    public void The_rate_is_limited()
    {
        using var cluster = Filled(Frequent with { ScrubBytesPerSecond = 200_000 }, nodes: 1, large: true);
        var scrubber = cluster[1].Host!.Scrubber;
        cluster.RunUntil(() => scrubber.CheckedBytes > 0, 6000, "the first job");
        var first = scrubber.CheckedBytes;

        cluster.Run(10_000);

        Assert.InRange(scrubber.CheckedBytes - first, 1_000_000, 2_000_000);
    }

    [Fact]
    public void A_pass_completes_although_the_broker_restarts_more_often()
    {
        using var cluster = Filled(Frequent with { ScrubBytesPerSecond = 20_000 }, nodes: 1, large: true);
        var starts = 0;
        for (; cluster[1].Host!.Scrubber.CompletedAtMs == 0; starts++)
        {
            Assert.InRange(starts, 0, 5);
            cluster.Run(80_000);
            cluster[1].Kill();
            cluster[1].Start();
        }

        Assert.True(starts > 1);
    }

    [Fact]
    public void A_rate_of_zero_disables_the_scrub()
    {
        using var cluster = Filled(Frequent with { ScrubBytesPerSecond = 0 }, nodes: 1);

        cluster.Run(10_000);

        Assert.Equal(0, cluster[1].Host!.Scrubber.CheckedBytes);
    }

    [Fact]
    public void Segments_that_are_deleted_or_truncated_during_a_scrub_are_not_corrupt()
    {
        using var cluster = Filled(Frequent with { ScrubBytesPerSecond = 0 }, nodes: 1);
        var log = cluster[1].Partition().Replica.Store;
        var scrub = log.BeginScrub(LogIndex.Zero);
        Assert.True(scrub.Step(1000).IsIntact);

        var second = log.SegmentBoundaries[1].FirstIndex;
        Assert.True(log.TrimTo(second));
        cluster.Settle();
        Assert.True(scrub.Step(3000).IsIntact);
        Assert.Equal(second, scrub.Position);
        log.TruncateFrom(second + 2);
        log.Flush();

        Assert.True(scrub.Step(3000).IsIntact);
        Assert.True(scrub.IsDone);
    }

    [Fact]
    public void Only_the_segment_that_is_being_swapped_in_is_skipped()
    {
        using var cluster = Filled(Frequent with { ScrubBytesPerSecond = 0 });
        var (node, steps) = (cluster[3], new List<ScrubStep>());
        var log = node.Partition().Replica.Store;
        node.Disk.BeforeChange = (operation, _) =>
        {
            if (operation != DiskOperation.Rename || steps.Count > 0)
                return;
            for (var scrub = log.BeginScrub(LogIndex.Zero); !scrub.IsDone && steps.Count < 100; )
                steps.Add(scrub.Step(long.MaxValue));
        };

        FlipBatch(node.Disk, FolderOf(node), 3);
        Scrub(node);
        cluster.Run(100);

        Assert.Equal(
            log.SegmentBoundaries.Select(static (segment, i) => new ScrubStep(i == 0 ? 0 : segment.Bytes - 128)),
            steps
        );
    }

    private static ReplicationTestCluster Filled(ReplicationOptions options, int nodes = 3, bool large = false)
    {
        var cluster = new ReplicationTestCluster(nodes, options);
        cluster.Open(settings: new PartitionSettings { SegmentBytes = large ? 300_000 : 8192 });
        cluster.RunUntil(() => cluster[1].Partition().Status.CanServe, 3000, "a leader");
        for (var i = 0; i < Batches; i++)
            Assert.Equal(ProduceStatus.Ok, cluster.Produce(valueBytes: large ? 40_000 : 200).Status);
        cluster.Run(100);
        return cluster;
    }

    private static long EntryBytes(TestNode node) =>
        node.Partition().Replica.Store.SegmentBoundaries.Sum(static segment => segment.Bytes - 128);
}
