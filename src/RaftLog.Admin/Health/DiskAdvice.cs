using System.Text.Json;
using RaftLog.Admin.Models;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;

namespace RaftLog.Admin.Health;

/// <summary>The way to release each holder of disk space (ADR 0042). Advice names all data that it deletes.</summary>
internal static class DiskAdvice
{
    private const int ListedMax = 10;
    private const int AdvisedMax = 3;
    private const string KeepRecords =
        "To keep all records, enlarge the volume, or reassign partitions to other brokers.";

    internal static string NameOf(DiskHolderKind kind) => JsonNamingPolicy.CamelCase.ConvertName($"{kind}");

    /// <summary>Describes the largest holders of the scarcer resource.</summary>
    internal static List<DiskShare> Describe(IEnumerable<DiskHolder> holders, DiskEvidence disk) =>
        [.. holders.Select(each => Describe(each, disk.Path)).OrderByDescending(disk.ScarceAmountOf).Take(ListedMax)];

    /// <summary>Returns the advice for a disk that is filling up. It ends with the largest holder's command.</summary>
    internal static string For(DiskEvidence disk)
    {
        if (disk.Holders is not [var largest, ..])
            return $"{KeepRecords} Otherwise shorten a large topic's retention, or trim it. Both free only whole segments.";
        var sizes = string.Join(", then ", MainHoldersOf(disk).Select(each => SizeOf(each, disk)));
        return $"{KeepRecords} The disk holds mainly {sizes}. {WithCommand(largest)}";
    }

    /// <summary>Returns the size and the advice of each main holder except the largest.</summary>
    internal static IEnumerable<string> ForLesserHolders(DiskEvidence disk) =>
        MainHoldersOf(disk).Skip(1).Select(each => $"It also holds {SizeOf(each, disk)}. {WithCommand(each)}");

    private static IEnumerable<DiskShare> MainHoldersOf(DiskEvidence disk) =>
        disk
            .Holders.Take(AdvisedMax)
            .Where(each => disk.ScarceAmountOf(each) >= disk.ScarceAmountOf(disk.Holders[0]) / 10);

    private static string SizeOf(DiskShare holder, DiskEvidence disk) =>
        $"{holder.Description} ({(disk.LacksInodes ? DisplayFormat.Count(holder.Files, "inode") : DisplayFormat.Bytes(holder.Bytes))})";

    private static string WithCommand(DiskShare holder) =>
        holder.Command is { } command ? $"{holder.Advice.TrimEnd('.')}: {command}" : holder.Advice;

    private static DiskShare Describe(DiskHolder holder, string path)
    {
        var (description, advice, command) = holder.Partition is { } partition
            ? OfTopic(holder, partition)
            : OfFiles(holder.Kind, path);
        var topic = holder.Partition?.Topic;
        return new(NameOf(holder.Kind), topic, description, holder.Bytes, holder.Files, advice, command);
    }

    private static Remedy OfTopic(DiskHolder holder, TopicPartition partition)
    {
        var (topic, index) = (Phrases.ShellArgument(partition.Topic), partition.Partition);
        var trimAll = $"raftlog topic trim {topic} --before end";
        return holder.Kind switch
        {
            DiskHolderKind.RetainedRecords => new(
                $"records of {topic}",
                $"A shorter retention deletes the oldest segments of {topic}. Or delete all its records.",
                trimAll
            ),
            DiskHolderKind.UncompactedRecords => OfUncompacted(holder.Obstacle, topic),
            DiskHolderKind.CompactedRecords => new(
                $"latest values of {topic}",
                $"Retention and trims do not apply to the compacted topic {topic}. As a last resort, delete it with all its keys.",
                $"raftlog topic delete {topic}"
            ),
            DiskHolderKind.UnfinishedJobs => new(
                $"unfinished jobs of {topic}",
                $"Retention waits for {(holder.Group is { } group ? $"share group {UserText.Escape(group)}" : "the share groups")}, so start the workers, and shorten the retention, which deletes only finished jobs. Or delete all jobs of {topic}.",
                trimAll
            ),
            DiskHolderKind.FinishedJobs => new(
                $"finished jobs of {topic}",
                $"Shorten the retention of {topic}. Or delete the finished jobs of its largest partition.",
                $"raftlog topic trim {topic} -p {index} --before @{holder.End}"
            ),
            DiskHolderKind.AwaitingUpload => new(
                $"records of {topic} that await their upload",
                $"The records of {topic} can leave the disk once they are uploaded. If they are not, find the reason.",
                $"raftlog explain partition {topic}-{index}"
            ),
            DiskHolderKind.UploadedRecords => new(
                $"local copies of {topic}",
                $"The leader evicts uploaded segments when less than {FreeSpaceRule.EvictionPercent} % of its disk is free, or a replica is full. Or evict them now, which deletes no record.",
                $"raftlog topic config set {topic} local.retention.ms=1s"
            ),
            DiskHolderKind.MirroredRecords => new(
                $"mirrored records of {topic}",
                $"The copy of {topic} follows its source, so shorten the retention or trim the topic there."
            ),
            DiskHolderKind.InternalTopics => new(
                $"records of the internal topic {topic}",
                "Delete the groups or schemas that are no longer used."
            ),
            DiskHolderKind.Snapshots => new(
                $"snapshots of {topic}",
                "Snapshots are deleted with their segments, and compaction merges them. To get fewer and smaller ones, raise segment.ms and reuse producers."
            ),
            _ => throw new ArgumentOutOfRangeException(nameof(holder)),
        };
    }

    private static Remedy OfUncompacted(CompactionObstacle obstacle, string topic)
    {
        const string NeedsSpace =
            "Compaction needs free space for the rewrite of one segment, so release another holder first.";
        var description = $"uncompacted records of {topic}";
        return obstacle switch
        {
            CompactionObstacle.MinLag => new(
                description,
                $"The records of {topic} are younger than min.compaction.lag.ms. Let compaction delete the superseded values now.",
                $"raftlog topic config set {topic} min.compaction.lag.ms=0"
            ),
            CompactionObstacle.OpenTransaction => new(
                description,
                $"An open transaction blocks the compaction of {topic}. Find it, and end it.",
                $"raftlog txn list --topic {topic}"
            ),
            CompactionObstacle.CleanerPaused => new(
                description,
                "Compaction is paused. Let it delete the superseded values.",
                "raftlog cluster config set log.cleaner.threads=1"
            ),
            CompactionObstacle.NoSpace when TopicNames.IsInternal(topic) => new(description, NeedsSpace),
            CompactionObstacle.NoSpace => new(
                description,
                $"{NeedsSpace} As a last resort, delete {topic} with all its keys.",
                $"raftlog topic delete {topic}"
            ),
            _ => new(description, "Compaction deletes the superseded values by itself when the disk is low."),
        };
    }

    private static Remedy OfFiles(DiskHolderKind kind, string path) =>
        kind switch
        {
            DiskHolderKind.Quarantine => new(
                "quarantined logs",
                $"When the disk is low, the broker deletes the quarantined logs whose records other replicas have. The rest may hold the last copy of records: move the folders in {path}/quarantine to another volume."
            ),
            DiskHolderKind.BrokerFiles => new(
                "the disk reserve, the WAL and the metadata",
                "The broker needs these files, so do not delete them."
            ),
            DiskHolderKind.OtherPrograms => new(
                "files of other programs",
                $"Delete or move the other files on the volume of {path}, and stop the program that writes them."
            ),
            _ => throw new ArgumentOutOfRangeException(nameof(kind)),
        };

    private sealed record Remedy(string Description, string Advice, string? Command = null);
}
