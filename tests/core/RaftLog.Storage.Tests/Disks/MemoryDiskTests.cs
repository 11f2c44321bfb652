using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Tests.Disks;

/// <summary>The state of an in-memory disk after a power cut.</summary>
public sealed class MemoryDiskTests
{
    private const int Block = 16 * 1024;

    [Fact]
    public void A_power_cut_loses_only_unsynced_data()
    {
        var disk = new MemoryDisk(canLosePower: true);
        disk.CreateDirectory("logs");
        using var file = disk.Open("logs/a", DiskOpenMode.CreateNew);
        using var never = disk.Open("logs/b", DiskOpenMode.CreateNew);
        file.Write([1, 2, 3], 0);
        file.SyncData();
        file.Write([4, 5], 3);
        never.Write([6], 0);

        var after = disk.CutPower();

        Assert.Equal([1, 2, 3], Read(after, "logs/a"));
        Assert.Empty(Read(after, "logs/b"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(10)]
    [InlineData(Block)]
    [InlineData(Block + 10)]
    [InlineData(3 * Block)]
    public void Unsynced_overwrites_and_truncations_are_reverted(int cutTo)
    {
        var disk = new MemoryDisk(canLosePower: true);
        byte[] synced = [.. Enumerable.Range(0, (2 * Block) + 100).Select(static i => (byte)(i % 251))];
        using var file = disk.Open("a", DiskOpenMode.CreateNew);
        file.Write(synced, 0);
        file.SyncData();
        file.Write(new byte[20], Block - 10);
        file.SetLength(cutTo);
        file.Write(new byte[3 * Block], 50);

        Assert.Equal(synced, Read(disk.CutPower(), "a"));
    }

    [Fact]
    public void A_file_that_grew_again_is_empty_where_it_was_synced_empty()
    {
        var disk = new MemoryDisk(canLosePower: true);
        using var file = disk.Open("a", DiskOpenMode.CreateNew);
        file.Write([1, 2, 3, 4], 0);
        file.SetLength(2);
        file.SyncData();
        file.Write([9, 9], 2);

        using var after = disk.CutPower().Open("a", DiskOpenMode.ReadWrite);
        after.SetLength(4);
        var bytes = new byte[4];
        after.Read(bytes, 0);

        Assert.Equal([1, 2, 0, 0], bytes);
    }

    [Fact]
    public void Nothing_works_on_a_disk_without_power()
    {
        var disk = new MemoryDisk(canLosePower: true);
        using var file = disk.Open("a", DiskOpenMode.CreateNew);
        using var held = disk.TryLock("lock");
        var after = disk.CutPower();

        Assert.Throws<DiskException>(() => file.Write([1], 0));
        Assert.Throws<DiskException>(file.SyncData);
        Assert.Throws<DiskException>(() => file.Read(new byte[1], 0));
        Assert.Throws<DiskException>(() => disk.Open("b", DiskOpenMode.CreateNew));
        Assert.Throws<DiskException>(() => disk.Rename("a", "b"));
        Assert.NotNull(after.TryLock("lock"));
    }

    [Fact]
    public void Space_is_counted_after_a_power_cut_as_before()
    {
        var disk = new MemoryDisk(capacityBytes: 10 * Block, canLosePower: true);
        using var file = disk.Open("a", DiskOpenMode.CreateNew);
        file.Write(new byte[2 * Block], 0);
        file.SyncData();
        file.Write(new byte[3 * Block], 2 * Block);

        var after = disk.CutPower();
        Assert.Equal(8 * Block, after.GetSpace().Free);
        after.DeleteFile("a");

        Assert.Equal(10 * Block, after.GetSpace().Free);
    }

    [Fact]
    public void A_disk_that_cannot_lose_power_keeps_no_copies()
    {
        var disk = new MemoryDisk();
        using var file = disk.Open("a", DiskOpenMode.CreateNew);
        file.Write(new byte[8 * Block], 0);
        file.SyncData();
        var before = GC.GetAllocatedBytesForCurrentThread();

        for (var block = 0; block < 8; block++)
            file.Write([1], block * Block);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, Block);
        Assert.Throws<InvalidOperationException>(disk.CutPower);
    }

    private static byte[] Read(MemoryDisk disk, string path)
    {
        using var file = disk.Open(path, DiskOpenMode.Read);
        var bytes = new byte[file.Length];
        file.Read(bytes, 0);
        return bytes;
    }
}
