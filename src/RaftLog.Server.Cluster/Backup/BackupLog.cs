using Microsoft.Extensions.Logging;
using RaftLog.Primitives;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>Log messages for backup and restore. Event ids 6550-6599.</summary>
internal static partial class BackupLog
{
    [LoggerMessage(6550, LogLevel.Information, "Tiered storage is enabled; this cluster's backup id is {BackupId}")]
    internal static partial void Enabled(ILogger logger, string backupId);

    [LoggerMessage(
        6551,
        LogLevel.Information,
        "Objects in {Folder} belong to no topic of this cluster, and will be deleted in {Delay}"
    )]
    internal static partial void TopicMarked(ILogger logger, string folder, string delay);

    [LoggerMessage(6552, LogLevel.Information, "Restore of backup {BackupId} started with {Topics} topics")]
    internal static partial void RestoreStarted(ILogger logger, string backupId, int topics);

    [LoggerMessage(
        6553,
        LogLevel.Error,
        "Restore of {Partition} failed: {Reason} The replica stays offline, and the broker retries"
    )]
    internal static partial void RestoreFailed(ILogger logger, TopicPartition partition, string reason);

    [LoggerMessage(
        6554,
        LogLevel.Warning,
        "Backup {BackupId} was taken over, but its cluster wrote to it recently. Nothing is deleted there until that cluster has stopped"
    )]
    internal static partial void SourceIsRunning(ILogger logger, string backupId);
}
