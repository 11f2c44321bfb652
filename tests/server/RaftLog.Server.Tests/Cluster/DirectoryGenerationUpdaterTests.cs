using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Cluster;

/// <summary>Brokers track each other's data directory generations, even without reconnecting.</summary>
public sealed class DirectoryGenerationUpdaterTests
{
    [Fact]
    public async Task Writes_advance_the_directory_generation_and_peers_record_it()
    {
        await using var cluster = await BrokerCluster.FormedAsync(3);
        var generationUpdater = cluster[1].Node.GenerationUpdater!;
        var before = DirectoryGeneration.Load(cluster.DiskOf(1)).Current;

        var written = await generationUpdater.AdvanceAsync(written: -1, TestContext.Current.CancellationToken);

        Assert.Equal(before + 1, DirectoryGeneration.Load(cluster.DiskOf(1)).Current);
        foreach (var other in new[] { 2, 3 })
        {
            var remembered = DirectoryGeneration
                .Load(cluster.DiskOf(other))
                .HighestBefore(cluster[1].Node.Identity.NodeUuid, incarnation: Guid.Empty);
            Assert.Equal(before + 1, remembered);
        }

        Assert.True(written > 0);
    }

    [Fact]
    public async Task A_start_on_a_full_disk_stores_the_generation_that_it_reports_to_peers()
    {
        var disk = new SimulatedDisk(1);
        await using var cluster = new BrokerCluster(3) { OwnDisk = id => id == 3 ? disk : null };
        await cluster.StartAllAsync(1, 2, 3);
        await cluster.StopAsync(3);
        using (var reserve = disk.Open(DiskReserve.Path, DiskOpenMode.OpenOrCreate))
            reserve.Allocate(1 << 20);
        var before = DirectoryGeneration.Load(disk).Current;
        disk.CapacityBytes = disk.UsedBytes - 4096;

        await cluster.StartAsync(3);
        await cluster.StopAsync(3);

        Assert.Equal(before + 1, DirectoryGeneration.Load(disk).Current);
    }

    [Fact]
    public async Task A_handshake_reads_the_generations_while_a_write_hangs()
    {
        using var disk = new HangingDisk();
        var (generation, peer) = (DirectoryGeneration.Load(disk.Disk), Guid.NewGuid());
        generation.RecordPeer(peer, incarnation: Guid.NewGuid(), 7);
        disk.Hang();
        var write = Task.Run(
            () => generation.RecordPeer(peer, incarnation: Guid.NewGuid(), 8),
            TestContext.Current.CancellationToken
        );
        await BrokerCluster.EventuallyAsync(() => disk.IsBlocking);

        var read = Task.Run(() => (generation.HighestBefore(peer, Guid.NewGuid()), generation.HasRecorded(peer, 8)));

        Assert.Equal(
            (7, false),
            await read.WaitAsync(BrokerCluster.WaitTimeout, TestContext.Current.CancellationToken)
        );
        disk.Resume();
        await write;
        Assert.True(generation.HasRecorded(peer, 8));
    }
}
