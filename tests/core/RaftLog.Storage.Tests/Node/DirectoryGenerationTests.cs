using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Tests.Node;

public sealed class DirectoryGenerationTests
{
    private static readonly Guid Peer = new("11111111-2222-3333-4444-555555555555");
    private static readonly Guid FirstStart = new("aaaaaaaa-0000-0000-0000-000000000001");
    private static readonly Guid SecondStart = new("aaaaaaaa-0000-0000-0000-000000000002");

    [Fact]
    public void Each_start_advances_the_generation_without_making_the_directory_suspect()
    {
        var disk = new SimulatedDisk(1);
        for (var start = 1; start <= 3; start++)
        {
            var age = DirectoryGeneration.Load(disk);
            Assert.Null(age.RollbackEvidence);
            Assert.Equal(start, age.Increment());
            Assert.True(age.CanDetectCopies);
            disk.Crash(CrashMode.LosingAllUnsynced);
        }
    }

    [Fact]
    public void A_copy_is_distinguished_from_the_original_until_its_first_start_is_counted()
    {
        var disk = new SimulatedDisk(1);
        DirectoryGeneration.Load(disk).Increment();

        var copy = disk.Copy();

        Assert.Contains("copy", DirectoryGeneration.Load(copy).RollbackEvidence, StringComparison.Ordinal);
        var age = DirectoryGeneration.Load(copy);
        Assert.NotNull(age.RollbackEvidence);
        Assert.Equal(2, age.Increment());
        Assert.Null(age.RollbackEvidence);
        Assert.Null(DirectoryGeneration.Load(copy).RollbackEvidence);
        Assert.Null(DirectoryGeneration.Load(disk).RollbackEvidence);
    }

    [Fact]
    public void The_generation_does_not_advance_over_time_on_a_full_disk()
    {
        var disk = new SimulatedDisk(1);
        var age = DirectoryGeneration.Load(disk);
        age.Increment();

        disk.CapacityBytes = 0;
        Assert.Equal(1, age.Increment(mayWait: true));
        disk.CapacityBytes = null;

        Assert.Equal(1, DirectoryGeneration.Load(disk).Current);
        Assert.Equal(2, age.Increment(mayWait: true));
    }

    [Fact]
    public void A_copy_over_the_files_of_a_later_start_is_also_detected()
    {
        var disk = new SimulatedDisk(1);
        DirectoryGeneration.Load(disk).Increment();
        var backup = AtomicFile.TryRead(disk, DirectoryGeneration.Path, int.MaxValue)!;
        DirectoryGeneration.Load(disk).Increment();

        using (var file = disk.Open(DirectoryGeneration.Path, DiskOpenMode.ReadWrite))
        {
            file.SetLength(0);
            file.Write(backup, 0);
        }

        Assert.NotNull(DirectoryGeneration.Load(disk).RollbackEvidence);
    }

    [Fact]
    public void A_restored_snapshot_looks_valid_except_to_a_peer_that_saw_a_later_start()
    {
        var (disk, other) = (new SimulatedDisk(1), new SimulatedDisk(2));
        var snapshot = disk.Clone();
        DirectoryGeneration.Load(other).RecordPeer(Peer, FirstStart, DirectoryGeneration.Load(disk).Increment());

        var age = DirectoryGeneration.Load(snapshot);
        Assert.Null(age.RollbackEvidence);
        var remembered = DirectoryGeneration.Load(other).HighestBefore(Peer, SecondStart);

        Assert.True(age.Increment() <= remembered);
        Assert.True(age.Increment(above: remembered) > remembered);
    }

    [Fact]
    public void Connections_from_the_same_start_do_not_indicate_a_rollback()
    {
        var age = DirectoryGeneration.Load(new SimulatedDisk(1));

        age.RecordPeer(Peer, FirstStart, 5);
        Assert.Equal((0, 5), (age.HighestBefore(Peer, FirstStart), age.HighestBefore(Peer, SecondStart)));

        age.RecordPeer(Peer, SecondStart, 6);
        age.RecordPeer(Peer, SecondStart, 9);
        Assert.Equal((5, 9), (age.HighestBefore(Peer, SecondStart), age.HighestBefore(Peer, FirstStart)));
        Assert.Equal(0, age.HighestBefore(Guid.NewGuid(), FirstStart));
    }

    [Fact]
    public void Recorded_state_survives_any_power_cut()
    {
        var disk = new SimulatedDisk(1);
        var age = DirectoryGeneration.Load(disk);
        age.Increment();
        age.RecordPeer(Peer, FirstStart, 7);

        foreach (var state in disk.EnumerateCrashStates(64))
        {
            var found = DirectoryGeneration.Load(state);
            Assert.Equal((null, 1, 7), (found.RollbackEvidence, found.Current, found.HighestBefore(Peer, SecondStart)));
        }
    }

    [Fact]
    public void A_corrupt_file_makes_the_generation_uncertain()
    {
        var disk = new SimulatedDisk(1);
        DirectoryGeneration.Load(disk).Increment();
        disk.FlipBit(DirectoryGeneration.Path, 8, 0);

        Assert.Contains("corrupt", DirectoryGeneration.Load(disk).RollbackEvidence, StringComparison.Ordinal);
    }

    [Fact]
    public void A_full_disk_does_not_prevent_startup()
    {
        var disk = new SimulatedDisk(1) { CapacityBytes = 0 };
        var age = DirectoryGeneration.Load(disk);

        age.RecordPeer(Peer, FirstStart, 7);

        Assert.Equal((1, 7), (age.Increment(), age.HighestBefore(Peer, SecondStart)));
    }

    [Fact]
    public void A_disk_without_file_identities_is_reported_and_is_not_suspect()
    {
        var disk = new MemoryDisk();
        var age = DirectoryGeneration.Load(disk);
        age.Increment();

        Assert.False(age.CanDetectCopies);
        Assert.Null(DirectoryGeneration.Load(disk).RollbackEvidence);
    }
}
