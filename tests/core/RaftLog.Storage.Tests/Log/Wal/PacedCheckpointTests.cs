using RaftLog.Simulation;
using RaftLog.Storage.Log.Wal;

namespace RaftLog.Storage.Tests.Log.Wal;

/// <summary>The checkpoint that begins when the ring is half full, and advances with the appends.</summary>
public sealed class PacedCheckpointTests
{
    private const int RingBytes = 64 << 10;

    private readonly WalNode _node = new(new SimulatedDisk(1), RingBytes);
    private readonly LogHarness[] _logs;
    private readonly List<string> _syncedSegments = [];

    public PacedCheckpointTests()
    {
        _logs = [.. Enumerable.Range(0, 8).Select(_node.Create)];
        _node.Append(_logs);
        _node.Disk.BeforeChange = (operation, path) =>
        {
            if (operation == DiskOperation.SyncData && path.EndsWith(".log", StringComparison.Ordinal))
                _syncedSegments.Add(path);
        };
        while (_node.Wal.UsedBytes < RingBytes / 2)
            _node.Append([_logs[0]]);
    }

    [Fact]
    public void Each_round_waits_for_at_most_one_fsync_of_a_segment_and_a_quarter_of_the_ring_stays_free()
    {
        Assert.Single(_syncedSegments);
        while (_node.Wal.UsedBytes >= RingBytes / 2)
        {
            var before = _syncedSegments.Count;
            _node.Append([_logs[0]]);
            Assert.InRange(_syncedSegments.Count - before, 0, 1);
            Assert.InRange(_node.Wal.UsedBytes, 1, RingBytes * 3 / 4);
        }

        Assert.Equal(Enumerable.Range(0, _logs.Length).Select(WalNode.FirstSegment), _syncedSegments.Order());
    }

    [Fact]
    public void A_power_cut_between_the_fsyncs_keeps_the_acknowledged_entries()
    {
        while (_node.Wal.UsedBytes >= RingBytes / 2)
        {
            _node.Append(_logs);
            _node.AssertDurable(_logs);
        }
    }

    [Fact]
    public void A_log_that_is_discarded_between_the_fsyncs_gets_its_records_from_the_WAL()
    {
        var contents = _logs[^1].Contents();
        _logs[^1].Log.Discard();
        FinishCheckpoint();

        Assert.Equal(contents, new WalNode(_node.DiskAfterPowerCut()).Open(_logs.Length - 1).Contents());
    }

    [Fact]
    public void A_roll_between_the_fsyncs_loses_nothing()
    {
        _logs[^1].Roll();
        _node.Append(_logs);
        FinishCheckpoint();

        _node.AssertDurable(_logs);
    }

    [Fact]
    public void An_idle_WAL_finishes_the_checkpoint_without_further_appends()
    {
        _node.Maintain();

        Assert.Equal(0, _node.Wal.UsedBytes);
        _node.AssertDurable(_logs);
    }

    [Fact]
    public void Shutdown_finishes_the_checkpoint()
    {
        Assert.True(_node.Wal.Close());

        Assert.Equal(0, _node.Wal.UsedBytes);
        _node.AssertDurable(_logs);
    }

    [Fact]
    public void A_WAL_failure_between_the_fsyncs_deletes_the_file_only_after_all_segments_are_durable()
    {
        _node.Disk.Inject(new SimulatedFault(DiskOperation.SyncData, WriteAheadLog.Path));
        _node.Append(_logs);

        Assert.False(_node.Disk.FileExists(WriteAheadLog.Path));
        _node.AssertDurable(_logs);
    }

    private void FinishCheckpoint()
    {
        while (_node.Wal.UsedBytes >= RingBytes / 2)
            _node.Append([_logs[0]]);
    }
}
