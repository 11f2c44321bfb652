using Microsoft.Extensions.Logging;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Settings;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;
using static RaftLog.Replication.Tests.Brokers.RefillTests;

namespace RaftLog.Replication.Tests.Brokers;

/// <summary>Logs that lack their oldest segment (docs/operating/corruption.md).</summary>
public sealed class MissingSegmentTests
{
    [Theory]
    [InlineData(1, 0, 0)]
    [InlineData(0, 1, 0)]
    [InlineData(1, 1, 0)]
    [InlineData(1, 2, 0)]
    [InlineData(0, 2, 1)]
    public void Replicas_are_refilled_from_one_that_has_the_oldest_segment(
        int missingOn1,
        int missingOn2,
        int missingOn3
    )
    {
        using var cluster = Filled();
        foreach (var (node, missing) in cluster.Nodes.Zip([missingOn1, missingOn2, missingOn3]))
        {
            node.Kill(isNoticed: true);
            DeleteOldestSegments(node, missing);
        }

        foreach (var node in cluster.Nodes)
            node.Start();

        cluster.RunUntil(() => cluster.Nodes.All(IsComplete), 120_000, "complete logs");
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 9000, "a leader");
        Fill(cluster, 5);
        cluster.Run(500);
        AssertEqualLogs(cluster);
    }

    [Fact]
    public void Idle_replicas_are_refilled_when_the_one_with_the_oldest_segment_returns()
    {
        using var cluster = Filled();
        foreach (var node in cluster.Nodes)
            node.Kill(isNoticed: true);
        foreach (var node in cluster.Nodes.Take(2))
        {
            DeleteOldestSegments(node, 1);
            node.Start();
        }

        cluster.Run(20_000);
        Assert.All(cluster.Nodes.Take(2), AssertNeverRefilled);
        cluster[3].Start();

        cluster.RunUntil(() => cluster.Nodes.All(IsComplete), 120_000, "complete logs");
        AssertNeverRefilled(cluster[3]);
    }

    [Theory]
    [InlineData("has the segment", ReadStatus.Ok)]
    [InlineData("lacks it too", ReadStatus.OffsetOutOfRange)]
    [InlineData("is lost", ReadStatus.OffsetOutOfRange)]
    public void No_consumer_skips_offsets_that_a_stopped_replica_may_have(string third, ReadStatus expected)
    {
        using var cluster = Filled();
        foreach (var node in cluster.Nodes)
            node.Kill(isNoticed: true);
        foreach (var node in cluster.Nodes.Take(2))
        {
            DeleteOldestSegments(node, 1);
            node.Start();
        }

        cluster.Run(20_000);
        Assert.Equal((Offset.Zero, ReadStatus.StorageError), (Leader().Status.LogStartOffset, ReadFirst()));
        Assert.Throws<StorageFailedException>(() => Leader().FindByTimestamp(0, onlyStable: false));

        DeleteOldestSegments(cluster[3], third == "lacks it too" ? 1 : 0);
        if (third == "is lost")
            cluster.Await(Leader().TrimAsync(Leader().Replica.Store.FirstOffset));
        else
            cluster[3].Start();

        cluster.RunUntil(() => cluster.Leader() is not null && ReadFirst() == expected, 120_000, $"{expected}");

        Partition Leader() => cluster.Leader()!.Partition();

        ReadStatus ReadFirst()
        {
            var read = Leader().ReadFromDisk(Offset.Zero, 1, atLeastOne: true, onlyStable: false);
            read.Batches?.Dispose();
            return read.Status;
        }
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public void Leader_reports_once_that_its_oldest_segment_is_missing_unless_it_was_trimmed(
        bool isDeletedByHand,
        int expected
    )
    {
        using var cluster = Filled();
        using var errors = new RecordingLogs();
        if (!isDeletedByHand)
            _ = cluster.Leader()!.Partition().TrimAsync(new Offset(70));
        cluster.Run(500);
        foreach (var node in cluster.Nodes)
        {
            node.Kill(isNoticed: true);
            if (isDeletedByHand)
                DeleteOldestSegments(node, 1);
            node.Loggers = errors;
        }

        foreach (var node in cluster.Nodes)
            node.Start();
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 9000, "a leader");
        Fill(cluster, 5);
        cluster.Run(20_000);

        Assert.All(cluster.Nodes, AssertNeverRefilled);
        Assert.True(cluster.Leader()!.Partition().Replica.Store.FirstOffset > Offset.Zero);
        Assert.Equal(
            expected,
            errors.Lines.Count(static line =>
                line.Level >= LogLevel.Error
                && line.Text.StartsWith("Missing segments in orders-0", StringComparison.Ordinal)
            )
        );
    }

    private static ReplicationTestCluster Filled()
    {
        var cluster = new ReplicationTestCluster();
        cluster.Open(settings: new PartitionSettings { SegmentBytes = 8192 });
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 300, "a leader");
        Fill(cluster, 100);
        cluster.Run(500);
        return cluster;
    }

    private static void DeleteOldestSegments(TestNode node, int count)
    {
        var folder = FolderOf(node);
        var segments = node
            .Disk.ListFiles(folder)
            .Where(static file => file.EndsWith(".log", StringComparison.Ordinal))
            .Order(StringComparer.Ordinal);
        foreach (var segment in segments.Take(count))
            node.Disk.DeleteFile($"{folder}/{segment}");
    }

    private static bool IsComplete(TestNode node) =>
        IsWhole(node) && node.Partition().Replica.Store is { FirstOffset.Value: 0, EndOffset.Value: 100 };

    private static void AssertNeverRefilled(TestNode node) =>
        Assert.DoesNotContain(DataDirectory.QuarantineDirectory, node.Disk.ListDirectories(""));
}
