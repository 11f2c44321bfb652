using RaftLog.Primitives;
using RaftLog.Replication.Compaction;
using RaftLog.Replication.Replicas.Recovery;
using RaftLog.Replication.Settings;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Hosting;

/// <summary>
/// Lists the holders of the volume's bytes and inodes (ADR 0042). Health, <c>explain</c>, the console and the metrics
/// only show this list.
/// </summary>
internal sealed class DiskAccount(
    ReplicaRegistry registry,
    ReplicaStorage storage,
    Cleaner cleaner,
    TimeProvider time,
    TimeProvider calendar
)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly QuarantineUsage _quarantine = new(storage.Directory.Disk);
    private volatile DiskHolder[] _holders = [];
    private (long Timestamp, SpaceLevel Level)? _last;

    /// <summary>The holders by kind and topic, largest first. Thread-safe.</summary>
    internal IReadOnlyList<DiskHolder> Holders => _holders;

    /// <summary>Measures at an interval, and at once when the level has changed. Blocks.</summary>
    internal void UpdateIfDue(DiskSpace? space, SpaceLevel level)
    {
        if (_last is var (timestamp, earlier) && level == earlier && time.GetElapsedTime(timestamp) < Interval)
            return;
        _last = (time.GetTimestamp(), level);
        List<DiskHolder> own = [.. OfTopics(), OfBroker(), OfQuarantine()];
        var others = space is { IsKnown: true } volume ? OfOthers(volume, own) : null;
        _holders =
        [
            .. own.Append(others)
                .OfType<DiskHolder>()
                .Where(static each => each.Bytes + each.Files > 0)
                .OrderByDescending(static each => each.Bytes)
                .ThenBy(static each => each.Partition?.Topic, StringComparer.Ordinal),
        ];
    }

    private static DiskHolder OfOthers(DiskSpace volume, List<DiskHolder> own)
    {
        var bytes = volume.Total - volume.Free - volume.RootReserved - own.Sum(static each => each.Bytes);
        var files = volume.Inodes?.Total - volume.Inodes?.Free - own.Sum(static each => each.Files);
        return new(DiskHolderKind.OtherPrograms, Math.Max(0, bytes), Math.Max(0, files ?? 0));
    }

    private static DiskHolder Sum(IEnumerable<DiskHolder> partitions) =>
        partitions
            .OrderByDescending(static each => each.Bytes)
            .ThenBy(static each => each.Partition?.Partition)
            .First() with
        {
            Bytes = partitions.Sum(static each => each.Bytes),
            Files = partitions.Sum(static each => each.Files),
        };

    private IEnumerable<DiskHolder> OfTopics()
    {
        foreach (var queue in registry.Partitions.Where(static p => p.Settings.ShareRetention != ShareRetention.Delete))
            queue.Shares.PublishOldestUnfinished();
        var nowMs = calendar.GetUtcNow().ToUnixTimeMilliseconds();
        return registry
            .Partitions.SelectMany(partition => new PartitionSpace(partition, cleaner, nowMs).ListHolders())
            .GroupBy(static each => (each.Kind, each.Obstacle, each.Partition?.Topic))
            .Select(Sum);
    }

    private DiskHolder OfBroker()
    {
        List<SegmentUsage> segments =
        [
            .. registry
                .StateMachines.Concat(registry.Witnesses)
                .SelectMany(static each => each.Value.Replica.Store.MeasureSegments()),
        ];
        var fixedBytes = storage.Directory.Reserve.Bytes + (storage.Logs.Wal?.FileBytes ?? 0);
        return new(
            DiskHolderKind.BrokerFiles,
            fixedBytes + segments.Sum(static each => each.Bytes + each.SnapshotBytes),
            segments.Count * (SegmentUsage.Files + 1)
        );
    }

    private DiskHolder OfQuarantine()
    {
        var (bytes, files) = _quarantine.Measure();
        return new(DiskHolderKind.Quarantine, bytes, files);
    }
}
