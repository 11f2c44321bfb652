using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Wal;

namespace RaftLog.Storage.Tests.Log.Wal;

/// <summary>Starts at which some of the WAL's records cannot be replayed.</summary>
public sealed class WalRecoveryTests
{
    private readonly WalNode _node = new(new SimulatedDisk(1));
    private readonly LogHarness[] _logs;
    private readonly long _lastFrame;

    public WalRecoveryTests()
    {
        _logs = [_node.Create(0), _node.Create(1)];
        _node.Append(_logs);
        _lastFrame = _node.Wal.UsedBytes;
        _node.Append(_logs);
    }

    [Fact]
    public void Any_flipped_bit_in_the_last_frame_makes_the_replicas_suspect()
    {
        for (var lsn = _lastFrame; lsn < _node.Wal.UsedBytes; lsn++)
        {
            var disk = _node.DiskAfterPowerCut();
            disk.FlipBit(WriteAheadLog.Path, WalFile.RingPosition + lsn, (int)(lsn % 8));
            AssertInvalidEnd(disk);
        }
    }

    [Fact]
    public void Zeros_from_any_position_to_the_end_of_the_ring_make_the_replicas_suspect()
    {
        foreach (var lsn in (long[])[0, 1, _lastFrame, _lastFrame + WalFrame.HeaderBytes, _node.Wal.UsedBytes - 1])
        {
            var disk = _node.DiskAfterPowerCut();
            Overwrite(disk, WalFile.RingPosition + lsn, new byte[8192 - lsn]);
            AssertInvalidEnd(disk);
        }
    }

    [Fact]
    public void A_power_cut_between_appends_makes_no_replica_suspect_wherever_the_ring_ends()
    {
        var node = new WalNode(new SimulatedDisk(2), walBytes: 1000);
        LogHarness[] logs = [node.Create(0)];
        for (var i = 0; i < 300; i++)
        {
            node.Append(logs, valueBytes: 1 + (i % 50));
            var restarted = new WalNode(node.DiskAfterPowerCut(), walBytes: 1000);
            Assert.False(restarted.IsSuspect);
            Assert.Empty(restarted.Quarantined);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_file_without_end_markers_is_replayed_and_replaced(bool isLastFrameCorrupt)
    {
        var disk = _node.DiskAfterPowerCut();
        foreach (var position in (long[])[40, IDiskFile.BlockBytes + 40, WalFile.RingPosition + _node.Wal.UsedBytes])
            Overwrite(disk, position, new byte[WalFrame.EndMarker.Length]);
        if (isLastFrameCorrupt)
            disk.FlipBit(WriteAheadLog.Path, WalFile.RingPosition + _node.Wal.UsedBytes - 1, 0);

        var restarted = new WalNode(disk);

        Assert.Equal(isLastFrameCorrupt, restarted.IsSuspect);
        Assert.Equal(isLastFrameCorrupt ? 2 : 3, restarted.Open(0).Log.LastIndex.Value);
        using var file = WalFile.TryOpen(disk, DiskOpenMode.Read);
        Assert.True(file?.Header.HasEndMarker);
    }

    [Fact]
    public void The_quarantine_keeps_the_latest_corrupt_files()
    {
        var node = _node;
        for (var i = 0; i < WalQuarantine.FilesMax + 2; i++)
        {
            var disk = node.DiskAfterPowerCut();
            Overwrite(disk, 0, new byte[WalFile.RingPosition]);
            node = new WalNode(disk);
        }

        Assert.Equal(["write-ahead.journal.2", "write-ahead.journal.3", "write-ahead.journal.4"], node.Quarantined);
    }

    [Fact]
    public void A_restored_folder_gets_its_records_despite_a_power_cut_at_any_point()
    {
        var disk = DiskWithoutFolder();
        CrashExplorer.Explore(
            disk,
            statesPerPointMax: 4,
            _ =>
            {
                var started = new WalNode(disk);
                Assert.False(started.Open(0).Recovered.HasSegments);
                started.Append([started.Open(1)]);
                disk.Crash(CrashMode.KeepingAll);
                RestoreFolder(disk);
                Assert.Equal(_logs[0].Contents(), new WalNode(disk).Open(0).Contents());
            },
            crashed =>
            {
                RestoreFolder(crashed);
                Assert.Equal(_logs[0].Contents(), new WalNode(crashed).Open(0).Contents());
            }
        );
        Assert.Empty(disk.ListFiles("quarantine"));
    }

    [Fact]
    public void A_log_without_its_last_segment_stays_closed_until_the_segment_is_restored()
    {
        _logs[0].Roll();
        _node.Append([_logs[0]]);
        _node.Append([_logs[0]]);
        var disk = _node.DiskAfterPowerCut();
        var last =
            $"{WalNode.Folder(0)}/{disk.ListFiles(WalNode.Folder(0)).Last(static name => name.EndsWith(".log", StringComparison.Ordinal))}";
        disk.Rename(last, "elsewhere");

        Assert.Equal(last, new WalNode(disk).Open(0).Log.Corruption?.Path);
        disk.Crash(CrashMode.KeepingAll);
        disk.Rename("elsewhere", last);

        Assert.Equal(_logs[0].Contents(), new WalNode(disk).Open(0).Contents());
    }

    [Fact]
    public void Orphaned_records_never_reach_a_new_log_in_the_same_folder()
    {
        var started = new WalNode(DiskWithoutFolder());

        // The new log has the same first entry, so the orphaned records would continue its CRC chain.
        var refilled = started.Open(0);
        started.Append([refilled]);

        started.AssertDurable(refilled);
        Assert.Equal([WalNode.Folder(0) + ".wal.old"], started.Quarantined);
    }

    [Fact]
    public void The_records_of_a_deleted_replica_are_not_kept()
    {
        _node.Delete(_logs[0]);

        var restarted = new WalNode(_node.DiskAfterPowerCut());

        Assert.Empty(restarted.Quarantined);
        Assert.False(restarted.IsSuspect);
    }

    private static void AssertInvalidEnd(SimulatedDisk disk)
    {
        var restarted = new WalNode(disk);
        Assert.True(restarted.HadInvalidEnd);
        Assert.True(restarted.IsSuspect);
        Assert.Single(restarted.Quarantined);
    }

    private static void Overwrite(SimulatedDisk disk, long position, byte[] bytes)
    {
        using var file = disk.Open(WriteAheadLog.Path, DiskOpenMode.ReadWrite);
        file.Write(bytes, position);
        file.SyncData();
    }

    private static void RestoreFolder(SimulatedDisk disk)
    {
        if (!disk.ListDirectories("").Contains("elsewhere"))
            return;
        disk.Rename("elsewhere", WalNode.Folder(0));
        disk.SyncDirectory("");
    }

    private SimulatedDisk DiskWithoutFolder()
    {
        var disk = _node.DiskAfterPowerCut();
        disk.Rename(WalNode.Folder(0), "elsewhere");
        disk.SyncDirectory("");
        return disk;
    }
}
