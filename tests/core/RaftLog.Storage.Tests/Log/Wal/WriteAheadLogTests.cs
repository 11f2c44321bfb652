using RaftLog.Primitives;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Inspection;
using RaftLog.Storage.Log;
using RaftLog.Storage.Log.Wal;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Tests.Log.Wal;

public sealed class WriteAheadLogTests
{
    private readonly WalNode _node = new(new SimulatedDisk(1));
    private readonly LogHarness[] _logs;

    public WriteAheadLogTests()
    {
        _logs = [_node.Create(0), _node.Create(1)];
        _node.Append(_logs);
        _node.Append(_logs);
    }

    [Fact]
    public void Small_appends_of_all_logs_share_one_fsync()
    {
        Assert.Equal([WriteAheadLog.Path], SyncsOf(() => _node.Append(_logs)));
        _node.AssertDurable(_logs);
    }

    [Fact]
    public void Evenly_loaded_logs_grow_in_different_rounds()
    {
        var node = new WalNode(new SimulatedDisk(2), walBytes: 4 << 20);
        LogHarness[] logs = [.. Enumerable.Range(0, 8).Select(node.Create)];
        for (var i = 0; i < 150; i++)
            node.Append(logs, valueBytes: 800);

        HashSet<long> lengths = [];
        for (var i = 0; i < logs.Length; i++)
        {
            using var file = node.Disk.Open(WalNode.FirstSegment(i), DiskOpenMode.Read);
            lengths.Add(file.Length);
        }

        Assert.InRange(lengths.Count, 4, 8);
    }

    [Fact]
    public void A_killed_process_needs_no_frame_of_the_WAL()
    {
        var disk = _node.Disk.Clone();
        disk.Crash(CrashMode.KeepingAll);
        using (var file = disk.Open(WriteAheadLog.Path, DiskOpenMode.ReadWrite))
            file.Write(new byte[_node.Wal.UsedBytes], WalFile.RingPosition);

        Assert.Equal(_logs[0].Contents(), new WalNode(disk).Open(0).Contents());
    }

    [Fact]
    public void A_large_append_fsyncs_its_own_file()
    {
        Assert.Equal([WalNode.FirstSegment(0)], SyncsOf(() => _node.Append([_logs[0]], valueBytes: 1000)));
        _node.AssertDurable(_logs);
    }

    [Fact]
    public void A_membership_change_fsyncs_its_own_file()
    {
        _logs[0].AppendConfiguration(1, 7);
        Assert.Equal([WalNode.FirstSegment(0)], SyncsOf(() => _node.Append([_logs[0]])));
    }

    [Fact]
    public void A_power_cut_at_any_point_keeps_the_acknowledged_entries()
    {
        var node = new WalNode(new SimulatedDisk(2), walBytes: 1500);
        LogHarness[] logs = [node.Create(0), node.Create(1)];
        CrashExplorer.Explore(
            node.Disk,
            statesPerPointMax: 6,
            _ =>
            {
                for (var term = 1; term <= 3; term++)
                {
                    node.Append(logs, term);
                    node.Append(logs, term);
                    logs[0].Log.TruncateFrom(logs[0].Log.LastIndex);
                    logs[1].Roll();
                    node.Append(logs, term + 1, valueBytes: 400 * term);
                }
            },
            disk =>
            {
                var restarted = new WalNode(disk, walBytes: 1500);
                Assert.False(restarted.Wal.WasCorrupt);
                foreach (var log in logs.Select(static each => each.Log))
                {
                    var recovered = restarted.Open(log.Group.Partition).Log;
                    Assert.Null(recovered.Corruption);
                    Assert.Equal(log.TermAt(log.AckableIndex), recovered.TermAt(log.AckableIndex));
                }
            }
        );
    }

    [Fact]
    public void The_padding_of_a_frame_never_reaches_the_oldest_frame_of_a_full_ring()
    {
        // The second checkpoint stalls, so the ring wraps and fills up to a start in the middle of a block.
        _node.Checkpoint();
        _node.Append(_logs);
        _node.Disk.Inject(new SimulatedFault(DiskOperation.SyncData, "t-0", Times: int.MaxValue));
        for (var i = 0; i < 100; i++)
            _node.Append([_logs[1]]);

        var restarted = new WalNode(_node.DiskAfterPowerCut());

        Assert.False(restarted.Wal.WasCorrupt);
        Assert.Equal(_logs[0].Log.LastIndex, restarted.Open(0).Log.LastIndex);
    }

    [Fact]
    public void Truncated_entries_do_not_overwrite_their_replacements()
    {
        _logs[0].Log.TruncateFrom(new LogIndex(2));
        _node.Append([_logs[0]], term: 2, valueBytes: 1000);
        _node.AssertDurable(_logs);
    }

    [Fact]
    public void A_roll_does_not_wait_for_the_WAL()
    {
        var syncs = SyncsOf(() =>
        {
            _logs[0].Roll();
            _node.Flusher.FlushAll();
        });

        Assert.Single(syncs, WalNode.FirstSegment(0));
        Assert.DoesNotContain(WriteAheadLog.Path, syncs);
        _node.AssertDurable(_logs);
    }

    [Fact]
    public void Entries_that_are_truncated_from_a_sealed_segment_do_not_overwrite_their_replacements()
    {
        _logs[0].Roll();
        _node.Flusher.FlushAll();
        _logs[0].Log.TruncateFrom(new LogIndex(2));
        _node.Append([_logs[0]], term: 2, valueBytes: 1000);

        _node.AssertDurable(_logs);
    }

    [Fact]
    public void A_segment_that_retention_deletes_after_a_roll_is_not_missed_at_startup()
    {
        var log = _logs[0].Log;
        _logs[0].Roll();
        var start = log.LastIndex + 1;
        _node.Append(_logs);
        log.TrimTo(start);
        _node.Flusher.FlushAll();
        _node.Append(_logs);

        Assert.False(_node.Disk.FileExists(WalNode.FirstSegment(0)));
        Assert.False(new WalNode(_node.DiskAfterPowerCut()).IsSuspect);
        _node.AssertDurable(_logs);
    }

    [Fact]
    public void A_recreated_log_does_not_get_the_entries_of_the_deleted_log()
    {
        _logs[0].Log.Discard();
        _node.Disk.DeleteDirectory(WalNode.Folder(0));
        _node.AssertDurable(_node.Create(0), _logs[1]);
    }

    [Theory]
    [InlineData(DiskOperation.Write)]
    [InlineData(DiskOperation.SyncData)]
    public void After_a_WAL_failure_the_logs_fsync_their_own_files_until_a_new_WAL_exists(DiskOperation operation)
    {
        _node.Disk.Inject(new SimulatedFault(operation, WriteAheadLog.Path));
        _node.Append(_logs);
        _node.AssertDurable(_logs);
        Assert.False(_node.Disk.FileExists(WriteAheadLog.Path));

        _node.Maintain();
        Assert.Equal([WriteAheadLog.Path], SyncsOf(() => _node.Append(_logs)));
        _node.AssertDurable(_logs);
    }

    [Fact]
    public void The_records_of_a_segment_whose_fsync_fails_stay_in_the_WAL()
    {
        var contents = _logs[0].Contents();
        _node.Disk.Inject(new SimulatedFault(DiskOperation.SyncData, "t-0", Times: int.MaxValue));
        for (var i = 0; i < 100; i++)
            _node.Append([_logs[1]]);
        Assert.Single(_logs[0].Failures);
        _node.AssertDurable(_logs[1]);
        Assert.Equal(contents, new WalNode(_node.DiskAfterPowerCut()).Open(0).Contents());

        _node.Disk.HealFaults();
        _logs[0].Log.Close();
        Assert.Equal(contents, _node.Open(0).Contents());
        _node.Maintain();
        Assert.Equal(0, _node.Wal.UsedBytes);
    }

    [Fact]
    public void A_segment_that_cannot_be_replayed_keeps_only_its_own_log_closed()
    {
        var disk = _node.DiskAfterPowerCut();
        disk.Inject(new SimulatedFault(DiskOperation.Write, "t-0", Times: int.MaxValue) { Failure = DiskFailure.Full });
        var restarted = new WalNode(disk);
        Assert.Throws<StorageFailedException>(() => restarted.Open(0));
        Assert.Equal(_logs[1].Contents(), restarted.Open(1).Contents());

        disk.HealFaults();
        Assert.Equal(_logs[0].Contents(), restarted.Open(0).Contents());
    }

    [Fact]
    public void The_records_of_an_inaccessible_folder_stay_in_the_WAL()
    {
        var disk = _node.DiskAfterPowerCut();
        disk.DeniedDirectory = WalNode.Folder(0);
        var restarted = new WalNode(disk);

        disk.DeniedDirectory = null;
        restarted.AssertDurable(_logs);
    }

    [Fact]
    public void A_postponed_replay_does_not_skip_unreadable_frames()
    {
        var disk = _node.DiskAfterPowerCut();
        disk.Inject(new SimulatedFault(DiskOperation.Write, "t-0", Times: int.MaxValue) { Failure = DiskFailure.Full });
        var restarted = new WalNode(disk);
        disk.HealFaults();
        disk.Inject(new SimulatedFault(DiskOperation.Read, WriteAheadLog.Path, Times: int.MaxValue));
        restarted.Checkpoint();
        Assert.Throws<StorageFailedException>(() => restarted.Open(0));

        disk.HealFaults();
        Assert.Equal(_logs[0].Contents(), restarted.Open(0).Contents());
    }

    [Fact]
    public void A_checkpoint_keeps_the_unreadable_frames_of_a_failed_segment()
    {
        var contents = _logs[0].Contents();
        _node.Disk.Inject(new SimulatedFault(DiskOperation.SyncData, "t-0"));
        _node.Disk.Inject(new SimulatedFault(DiskOperation.Read, WriteAheadLog.Path, Times: int.MaxValue));
        _node.Checkpoint();

        Assert.NotEqual(0, _node.Wal.UsedBytes);
        _node.Disk.HealFaults();
        Assert.Equal(contents, new WalNode(_node.DiskAfterPowerCut()).Open(0).Contents());
    }

    [Theory]
    [InlineData(DiskOperation.Write)]
    [InlineData(DiskOperation.SyncData)]
    public void An_unwritable_WAL_does_not_prevent_startup(DiskOperation operation)
    {
        var disk = _node.DiskAfterPowerCut();
        disk.Inject(new SimulatedFault(operation, WriteAheadLog.Path, Times: int.MaxValue));
        new WalNode(disk).AssertDurable(_logs);
    }

    [Fact]
    public void Startup_cleans_up_an_interrupted_creation()
    {
        const string Draft = WriteAheadLog.Path + AtomicFile.TemporarySuffix;
        var disk = _node.DiskAfterPowerCut();
        disk.DeleteFile(WalFile.MarkerPath);
        Assert.True(new WalNode(disk).Disk.FileExists(WalFile.MarkerPath));

        disk = _node.DiskAfterPowerCut();
        disk.Open(Draft, DiskOpenMode.CreateNew).Dispose();
        Assert.False(new WalNode(disk, walBytes: 0).Disk.FileExists(Draft));
    }

    [Fact]
    public void A_revocation_that_fills_half_of_the_ring_starts_a_checkpoint()
    {
        var node = new WalNode(new SimulatedDisk(2), walBytes: 2 * (_node.Wal.UsedBytes + 1));
        LogHarness[] logs = [node.Create(0), node.Create(1)];
        node.Append(logs);
        node.Append(logs);
        Assert.Equal(_node.Wal.UsedBytes, node.Wal.UsedBytes);

        logs[0].Log.TruncateFrom(logs[0].Log.LastIndex);
        logs[0].Log.WriteAppended();
        node.Flusher.FlushAll();
        Assert.Equal(0, node.Wal.UsedBytes);
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(8192, 2)]
    public void A_WAL_raises_the_directory_format_so_that_earlier_releases_reject_it(int walBytes, int format)
    {
        var disk = new WalNode(new SimulatedDisk(2), walBytes).DiskAfterPowerCut();
        Assert.Equal(format, NodeMeta.TryReadFormat(AtomicFile.TryRead(disk, DataDirectory.MetaPath, 4096)!));
    }

    [Fact]
    public void A_flipped_bit_is_detected_and_never_undoes_a_truncation()
    {
        _logs[0].Log.TruncateFrom(new LogIndex(2));
        _node.Append([_logs[0]], term: 2, valueBytes: 1000);
        for (var lsn = 0; lsn < _node.Wal.UsedBytes; lsn += 7)
        {
            var disk = _node.DiskAfterPowerCut();
            disk.FlipBit(WriteAheadLog.Path, WalFile.RingPosition + lsn, lsn % 8);
            var restarted = new WalNode(disk);
            Assert.True(restarted.IsSuspect);
            Assert.Equal(_logs[0].Contents(), restarted.Open(0).Contents());
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(8)]
    public void One_corrupt_header_copy_loses_nothing(int sector)
    {
        _node.Checkpoint();
        _node.Append(_logs);
        _node.Disk.ZeroSector(WriteAheadLog.Path, sector);
        _node.AssertDurable(_logs);
    }

    [Theory]
    [InlineData("deleted")]
    [InlineData("truncated")]
    public void A_lost_WAL_makes_the_replicas_suspect(string loss)
    {
        var disk = _node.DiskAfterPowerCut();
        if (loss == "deleted")
            disk.DeleteFile(WriteAheadLog.Path);
        else
        {
            using var file = disk.Open(WriteAheadLog.Path, DiskOpenMode.ReadWrite);
            file.SetLength(WalFile.RingPosition + 100);
        }

        Assert.Contains(new DirectoryInspection(disk).CheckNodeFiles(), static finding =>
            finding.Path == WriteAheadLog.Path
        );
        Assert.True(new WalNode(disk).IsSuspect);
    }

    [Fact]
    public void A_WAL_that_is_truncated_after_its_last_frame_is_recreated()
    {
        var disk = _node.DiskAfterPowerCut();
        long length;
        using (var file = disk.Open(WriteAheadLog.Path, DiskOpenMode.ReadWrite))
            file.SetLength((length = file.Length) - 1);

        new WalNode(disk).AssertDurable(_logs);

        using var recreated = disk.Open(WriteAheadLog.Path, DiskOpenMode.Read);
        Assert.Equal(length, recreated.Length);
    }

    [Fact]
    public void Verification_tells_unreplayed_entries_from_corruption()
    {
        _logs[0].Log.RequestCheckpoint();
        _node.Flusher.FlushAll();
        var finding = Assert.Single(
            new DirectoryInspection(_node.DiskAfterPowerCut())
                .Inspect(WalNode.Folder(0), static (_, _) => true)
                .Findings
        );
        Assert.False(finding.IsCorruption);
        Assert.Contains("write-ahead log", finding.Problem, StringComparison.Ordinal);
    }

    [Fact]
    public void A_disabled_WAL_is_replayed_and_deleted()
    {
        var restarted = new WalNode(_node.DiskAfterPowerCut(), walBytes: 0);
        Assert.False(WalFile.IsExpected(restarted.Disk));
        restarted.AssertDurable(_logs);
    }

    [Fact]
    public async Task Concurrent_appends_rolls_and_checkpoints_are_all_acknowledged()
    {
        using var flusher = new Flusher(threads: 4);
        var node = new WalNode(new SimulatedDisk(3), scheduler: flusher);
        var logs = Enumerable.Range(0, 8).Select(node.Open).ToArray();
        await Task.WhenAll(
            logs.Select(log =>
                Task.Run(async () =>
                {
                    for (var i = 1; i <= 300; i++)
                    {
                        if (i % 70 == 0)
                            log.Roll();
                        log.AppendData(1, valueBytes: i % 23 == 0 ? 1000 : 20);
                        log.Log.WriteAppended();
                        if (i % 2 == 0)
                            await log.ReachedAsync(i, TimeSpan.FromMinutes(1));
                    }
                })
            )
        );
        node.AssertDurable(logs);
    }

    private List<string> SyncsOf(Action action)
    {
        List<string> paths = [];
        _node.Disk.BeforeChange = (operation, path) =>
        {
            if (operation == DiskOperation.SyncData)
                paths.Add(path);
        };
        action();
        return paths;
    }
}
