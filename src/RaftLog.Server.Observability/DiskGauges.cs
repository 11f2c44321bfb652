using Prometheus;
using RaftLog.Admin.Health;
using RaftLog.Primitives;
using RaftLog.Storage.Disks;

namespace RaftLog.Server.Observability;

/// <summary>Gauges for the space and the health of the data directory's disk.</summary>
internal sealed class DiskGauges(MetricFactory factory)
{
    private readonly Gauge _full = factory.CreateGauge(
        "raftlog_disk_full",
        "1 while produce requests are rejected because the data directory's filesystem is full or below its free-space minimum. Should be 0.",
        "path"
    );
    private readonly Gauge _slow = factory.CreateGauge(
        "raftlog_disk_slow",
        "1 while writes wait longer than storage.slowDiskThreshold. Should be 0.",
        "path"
    );
    private readonly Gauge _failed = factory.CreateGauge(
        "raftlog_disk_failed",
        "1 while the disk hangs or is much slower than those of most other brokers. The broker is then not ready, and transfers its leaderships. Should be 0.",
        "path"
    );
    private readonly Gauge _latency = factory.CreateGauge(
        "raftlog_disk_latency_seconds",
        "The longest time that a write has waited for the disk in the last 10 s, including unfinished writes. The resolution is 50 ms.",
        "path"
    );
    private readonly Gauge _free = factory.CreateGauge(
        "raftlog_disk_free_bytes",
        "Bytes that can still be written to the filesystem of the data directory.",
        "path"
    );
    private readonly Gauge _total = factory.CreateGauge(
        "raftlog_disk_total_bytes",
        "Size of the filesystem of the data directory.",
        "path"
    );
    private readonly Gauge _filling = factory.CreateGauge(
        "raftlog_disk_filling",
        $"1 while less than {FreeSpaceRule.FillingPercent} % of the filesystem's bytes or inodes are free. Should be 0.",
        "path"
    );
    private readonly Gauge _freeInodes = factory.CreateGauge(
        "raftlog_disk_free_inodes",
        "Files that can still be created on the filesystem. Absent if it has no fixed number of inodes.",
        "path"
    );
    private readonly Gauge _usedBytes = factory.CreateGauge(
        "raftlog_disk_used_bytes",
        "The filesystem's used bytes by holder, such as retainedRecords, quarantine or otherPrograms.",
        "path",
        "holder"
    );
    private readonly Gauge _usedInodes = factory.CreateGauge(
        "raftlog_disk_used_inodes",
        "The filesystem's used inodes by holder.",
        "path",
        "holder"
    );

    internal void Set(DiskSample disk)
    {
        _full.WithLabels(disk.Path).Set(disk.IsFull ? 1 : 0);
        _slow.WithLabels(disk.Path).Set(disk.IsSlow ? 1 : 0);
        _failed.WithLabels(disk.Path).Set(disk.IsFailed ? 1 : 0);
        _latency.WithLabels(disk.Path).Set(disk.Latency.TotalSeconds);
        _free.WithLabels(disk.Path).Set(disk.FreeBytes);
        _total.WithLabels(disk.Path).Set(disk.TotalBytes);
        var space = new DiskSpace(disk.FreeBytes, disk.TotalBytes) { Inodes = disk.Inodes };
        _filling.WithLabels(disk.Path).Set(space.FreePercent < FreeSpaceRule.FillingPercent ? 1 : 0);
        if (disk.Inodes is { } inodes)
            _freeInodes.WithLabels(disk.Path).Set(inodes.Free);
        if (disk.Holders is not [_, ..])
            return;
        var holders = disk.Holders.ToLookup(static each => each.Kind);
        foreach (var kind in Enum.GetValues<DiskHolderKind>())
        {
            _usedBytes.WithLabels(disk.Path, DiskAdvice.NameOf(kind)).Set(holders[kind].Sum(static each => each.Bytes));
            _usedInodes
                .WithLabels(disk.Path, DiskAdvice.NameOf(kind))
                .Set(holders[kind].Sum(static each => each.Files));
        }
    }
}
