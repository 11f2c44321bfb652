using RaftLog.Coordination.Metadata;
using RaftLog.Replication.Tiering;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>What a restore would make of one partition.</summary>
/// <param name="Topic">The topic in the backup's metadata.</param>
/// <param name="Index">The partition index.</param>
/// <param name="IsUploaded">False if the topic's configs had disabled its uploads.</param>
/// <param name="Downloads">True if the replicas copy the records to their disks.</param>
internal sealed record RestorePoint(TopicImage Topic, int Index, bool IsUploaded, bool Downloads)
{
    /// <summary>The highest number of data replicas in the topic. A restore gives it to every partition.</summary>
    internal required short ReplicationFactor { get; init; }

    /// <summary>The chosen manifest; null if the partition starts empty.</summary>
    internal PartitionBackup? Backup { get; init; }

    /// <summary>The backups and topic ids in whose folders the manifest's objects are.</summary>
    internal IReadOnlyCollection<(string BackupId, Guid Topic)> Origins { get; init; } = [];

    /// <summary>The manifest has every record that was committed before this time, in Unix ms.</summary>
    internal long CompleteMs { get; init; }

    /// <summary>The faults in the backup, as sentences.</summary>
    internal IReadOnlyList<string> Problems { get; init; } = [];

    /// <summary>
    /// True if the problems cost more than a backup promises, so that the operator has to accept them.
    /// </summary>
    internal bool NeedsAcceptance { get; init; }

    /// <summary>True if a manifest is corrupt, or lists an object that is missing or corrupt.</summary>
    internal bool HasBadObjects { get; init; }

    internal string Name => $"{Topic.Name}-{Index}";

    /// <summary>Returns the branch with which the restored partition starts.</summary>
    /// <param name="isRelated">
    /// False if this cluster may have left the backup's history without recording where, as in a rollback.
    /// </param>
    internal Branch BranchAs(Guid id, bool isRelated = true)
    {
        var branch =
            isRelated && Backup is { } backup
                ? Topic.Fork(Index, id, backup.Term, backup.EndOffset)
                : Topic.BranchOf(Index).Fork(id, sharedEnd: 0);
        return branch with { Start = Backup?.StartOffset.Value ?? 0, UnknownSharedEnd = 0 };
    }

    internal RestorePoint WithProblem(string problem) =>
        this with
        {
            Problems = [.. Problems, problem],
            NeedsAcceptance = true,
        };
}
