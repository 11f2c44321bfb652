using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Log.Wal;
using RaftLog.Storage.Node;
using RaftLog.Storage.Tests.Log.Wal;

namespace RaftLog.Storage.Tests.Log;

/// <summary>Read errors at the start after a power cut (docs/internals/destructive-operations.md).</summary>
public sealed class ReadErrorTests
{
    private readonly WalNode _node = new(new SimulatedDisk(1));
    private readonly LogHarness[] _logs;

    /// <summary>Writes a log with one segment, and a log with two segments, a snapshot and index files.</summary>
    public ReadErrorTests()
    {
        _logs = [_node.Create(0), _node.Create(1)];
        _logs[1].Roll(1);
        _node.Append(_logs);
        _logs[1].Log.RequestCheckpoint();
        _node.Append(_logs);
        _node.Append(_logs);
    }

    [Theory]
    [InlineData(CorruptionTolerance.None, false)]
    [InlineData(CorruptionTolerance.KeepTail, false)]
    [InlineData(CorruptionTolerance.DiscardTail, false)]
    [InlineData(CorruptionTolerance.DiscardTail, true)]
    [InlineData(CorruptionTolerance.ContinueAfterLostTail, true)]
    public void No_run_of_failed_reads_loses_an_entry(CorruptionTolerance tolerance, bool hasCheckpoint)
    {
        foreach (var failures in (int[])[1, 4, 8, 12, 16, 20, 24, int.MaxValue])
        {
            for (var first = 0; ; first++)
            {
                var disk = _node.DiskAfterPowerCut();
                disk.Inject(new SimulatedFault(DiskOperation.Read, Skip: first, Times: failures));
                var hasStarted = TryStart(disk, tolerance, hasCheckpoint);
                if (disk.Counters.FailedOperations == 0)
                    break;
                Assert.True(hasStarted || failures > 1, $"read {first} was not retried");

                disk.HealFaults();
                disk.Crash(CrashMode.KeepingAll);
                var restarted = new WalNode(disk);
                Assert.False(restarted.IsSuspect);
                for (var i = 0; i < _logs.Length; i++)
                {
                    var contents = restarted.Open(i).Contents();
                    Assert.True(_logs[i].Contents().SequenceEqual(contents), $"{failures} failures from read {first}");
                }
            }
        }
    }

    [Theory]
    [InlineData(WriteAheadLog.Path, 0)]
    [InlineData(WriteAheadLog.Path, WalFile.RingPosition)]
    [InlineData(StateJournal.Path, 0)]
    [InlineData(DataDirectory.MetaPath, 0)]
    public void A_bad_sector_fails_the_start_and_changes_no_file(string path, int position)
    {
        var disk = _node.DiskAfterPowerCut();
        disk.LoseSector(path, position / 512);
        List<string> changed = [];
        disk.BeforeChange = (operation, each) =>
        {
            if (operation is not (DiskOperation.SyncData or DiskOperation.SyncDirectory))
                changed.Add(each);
        };

        var error = Assert.Throws<DiskException>(() => new WalNode(disk));

        Assert.StartsWith($"{path}: read error at byte {position} ", error.Message, StringComparison.Ordinal);
        Assert.Empty(changed);
    }

    [Fact]
    public void An_unreadable_checkpoint_or_generation_file_is_not_treated_as_corrupt()
    {
        var disk = new SimulatedDisk(1);
        RecoveryCheckpoint.Load(disk).Write([], clean: true);
        DirectoryGeneration.Load(disk).Increment();
        disk.Inject(new SimulatedFault(DiskOperation.Read, Times: int.MaxValue));

        Assert.Throws<DiskException>(() => RecoveryCheckpoint.Load(disk));
        Assert.Throws<DiskException>(() => DirectoryGeneration.Load(disk));
    }

    [Fact]
    public void An_unreadable_origin_file_is_not_treated_as_missing()
    {
        var log = _logs[0].Log;
        Assert.True(log.Rewriter.TrySaveOrigin([1], log.Generation));
        _node.Disk.Inject(new SimulatedFault(DiskOperation.Read, Times: int.MaxValue));

        Assert.Throws<StorageFailedException>(log.Rewriter.ReadOrigin);
    }

    [Fact]
    public void A_log_does_not_open_without_its_unreadable_snapshot()
    {
        _logs[1].Log.Close();
        foreach (var name in _node.Disk.ListFiles(WalNode.Folder(1)))
        {
            if (name.StartsWith(Path.GetFileNameWithoutExtension(WalNode.FirstSegment(1)), StringComparison.Ordinal))
                _node.Disk.DeleteFile($"{WalNode.Folder(1)}/{name}");
        }

        _node.Disk.Inject(new SimulatedFault(DiskOperation.Read, SegmentNames.SnapshotSuffix, Times: int.MaxValue));

        var opened = _node.Open(1, CorruptionTolerance.ContinueAfterLostTail);
        Assert.Equal(CorruptionKind.UnreadableEnd, opened.Recovered.Corruption?.Kind);
    }

    [Fact]
    public void A_read_error_does_not_hide_the_evidence_that_a_corrupt_entry_was_fsynced()
    {
        _node.Checkpoint();
        for (var first = 0; ; first++)
        {
            var disk = _node.DiskAfterPowerCut();
            disk.FlipBit(WalNode.FirstSegment(0), SegmentHeader.Length + EntryHeader.Length, 0);
            var restarted = new WalNode(disk);
            disk.Inject(new SimulatedFault(DiskOperation.Read, Skip: first, Times: 4));

            Assert.NotNull(restarted.Open(0).Recovered.Corruption);
            if (disk.Counters.FailedOperations == 0)
                break;
        }
    }

    [Fact]
    public void A_log_does_not_open_while_read_errors_hide_the_chain_seed_of_a_sealed_segment()
    {
        var disk = new SimulatedDisk(1);
        var log = new LogHarness(disk, new LogOptions());
        for (var segment = 0; segment < 3; segment++)
        {
            if (segment > 0)
                log.Roll(1);
            log.AppendData(1);
            log.Flush();
        }

        var middle = $"{log.Log.Directory}/{SegmentNames.Of(log.Log.SegmentBoundaries[1].FirstIndex, suffix: "")}";
        var contents = log.Contents();
        log.Log.Close();
        disk.DeleteFile(middle + SegmentNames.IndexSuffix);
        disk.Inject(new SimulatedFault(DiskOperation.Read, middle + SegmentNames.LogSuffix, Times: int.MaxValue));

        var opened = new LogHarness(disk, new LogOptions(), tolerance: CorruptionTolerance.KeepTail);

        Assert.Equal(CorruptionKind.UnreadableEnd, opened.Recovered.Corruption?.Kind);
        disk.HealFaults();
        Assert.Equal(contents, new LogHarness(disk, new LogOptions()).Contents());
    }

    private bool TryStart(SimulatedDisk disk, CorruptionTolerance tolerance, bool hasCheckpoint)
    {
        try
        {
            var node = new WalNode(disk);
            return _logs
                .Select((log, i) => node.Open(i, tolerance, hasCheckpoint ? log.Log.Synced : null))
                .ToList()
                .TrueForAll(static log => log.Recovered.Corruption is null);
        }
        catch (Exception e) when (e is DiskException or StorageFailedException)
        {
            return false;
        }
    }
}
