using RaftLog.Replication.Replicas;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Writing;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Inspection;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;
using static RaftLog.Replication.Tests.Brokers.RefillTests;

namespace RaftLog.Replication.Tests.Brokers;

/// <summary>Logs whose tail is unreadable and has unknown content (docs/operating/corruption.md).</summary>
public sealed class CorruptTailTests
{
    [Fact]
    public void A_majority_of_other_replicas_refills_the_replica_and_its_log_is_kept()
    {
        using var cluster = Ready(nodes: 3);
        cluster[3].Kill(isNoticed: true);
        LoseEnd(cluster[3]);

        cluster.CutBoth(1, 3);
        cluster.CutBoth(2, 3);
        cluster[3].Start();
        cluster.Run(3000);
        Assert.Empty(cluster[3].Disk.ListDirectories(DataDirectory.QuarantineDirectory));

        cluster.Heal();
        cluster.RunUntil(() => IsWhole(cluster[3]), 4000, "refilled");
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        cluster.Run(500);
        AssertEqualLogs(cluster);
        Assert.Single(cluster[3].Disk.ListDirectories(DataDirectory.QuarantineDirectory));
    }

    [Fact]
    public void A_quiesced_group_wakes_for_a_replica_that_awaits_a_refill()
    {
        using var cluster = Ready(nodes: 3);
        cluster[3].Kill(isNoticed: true);
        LoseEnd(cluster[3]);
        cluster.RunUntil(() => cluster.Nodes.Take(2).All(node => node.Host!.QuiescedCount == 1), 60_000, "two sleep");

        cluster[3].Start();

        cluster.RunUntil(() => IsWhole(cluster[3]), 9000, "refilled");
    }

    [Fact]
    public void A_waiting_replica_resumes_from_its_own_log_once_it_is_readable()
    {
        using var cluster = Ready(nodes: 3);
        cluster[1].Kill(isNoticed: true);
        cluster[3].Kill(isNoticed: true);
        LoseEnd(cluster[3]);
        cluster[3].Start();
        cluster.Run(10_000);
        Assert.Equal(ReplicaHealth.Damaged, cluster[3].Partition().Status.Health);

        cluster[3].Disk.ReturnSectors();

        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 30_000, "a leader");
        Assert.Equal(20, cluster.Leader()!.Partition().Status.HighWatermark.Value);
        Assert.Equal(ProduceStatus.Ok, cluster.Produce().Status);
        Assert.Empty(cluster[3].Disk.ListDirectories(DataDirectory.QuarantineDirectory));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Without_a_majority_of_other_replicas_the_log_stays_untouched_until_it_is_readable(int nodes)
    {
        using var cluster = Ready(nodes);
        cluster[1].Kill(isNoticed: true);
        var recovering = cluster[1].Disk.Clone();
        LoseEnd(cluster[1]);
        var files = Files(cluster[1]);

        for (var starts = 0; starts < 2; starts++)
        {
            Assert.Throws<StorageFailedException>(() => cluster[1].Start());
            Assert.Equal(files, Files(cluster[1]));
            cluster[1].Kill(isNoticed: true);
        }

        cluster[1].Restore(recovering);
        cluster[1].Start();
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 9000, "a leader");
        Assert.Equal(20, cluster.Leader()!.Partition().Status.HighWatermark.Value);
    }

    [Theory]
    [InlineData("flipped payload bit", true)]
    [InlineData("flipped header bit", true)]
    [InlineData("unwritten sector", false)]
    public void A_bad_last_entry_makes_the_replica_suspect_unless_a_torn_write_explains_it(string fault, bool isSuspect)
    {
        using var cluster = Ready(nodes: 3);
        cluster[3].Kill(isNoticed: true);
        var (disk, path) = (cluster[3].Disk, LogOf(cluster[3]));
        disk.DeleteFile(RecoveryCheckpoint.Path);
        long last = 0;
        new DirectoryInspection(disk).Inspect(FolderOf(cluster[3]), (entry, _) =>
        {
            last = entry.Position;
            return true;
        });
        if (fault == "unwritten sector")
        {
            using var file = disk.Open(path, DiskOpenMode.ReadWrite);
            file.Write(new byte[512 - (last % 512)], last);
        }
        else
            disk.FlipBit(path, last + (fault == "flipped header bit" ? 20 : 100), 0);

        cluster[3].Start();

        Assert.Equal(isSuspect, cluster[3].Partition().Replica.Node.IsSuspect);
        cluster.RunUntil(() => IsWhole(cluster[3]), 4000, "caught up");
        cluster.Run(2000);
        AssertEqualLogs(cluster);
    }

    private static ReplicationTestCluster Ready(int nodes)
    {
        var cluster = new ReplicationTestCluster(
            nodes,
            new ReplicationOptions { MaintenanceInterval = TimeSpan.FromSeconds(1) }
        );
        cluster.Open(settings: new PartitionSettings());
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 300, "a leader");
        Fill(cluster, 20);
        cluster.Run(500);
        return cluster;
    }

    private static List<(string Name, long Length)> Files(TestNode node)
    {
        var folder = FolderOf(node);
        return [.. node.Disk.ListFiles(folder).Select(name => (name, LengthOf($"{folder}/{name}")))];

        long LengthOf(string path)
        {
            using var file = node.Disk.Open(path, DiskOpenMode.Read);
            return file.Length;
        }
    }

    internal static string LogOf(TestNode node) =>
        $"{node.Disk.ListDirectories("").Single(static name => name.StartsWith("orders", StringComparison.Ordinal))}/00000000000000000001.log";

    /// <summary>Makes the sector that holds the last byte of the last entry unreadable.</summary>
    internal static void LoseEnd(TestNode node)
    {
        var path = LogOf(node);
        using var file = node.Disk.Open(path, DiskOpenMode.Read);
        var bytes = new byte[file.Length];
        file.Read(bytes, 0);
        node.Disk.LoseSector(path, bytes.AsSpan().LastIndexOfAnyExcept((byte)0) / 512);
    }
}
