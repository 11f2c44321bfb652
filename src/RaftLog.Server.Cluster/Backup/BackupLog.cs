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
        6555,
        LogLevel.Warning,
        "Backup continues in the new folder {BackupId}: {Reason}. The cluster still reads records from the old folder, so do not delete it. See docs/operating/backup.md"
    )]
    internal static partial void HistoryRenewed(ILogger logger, string backupId, string reason);

    [LoggerMessage(
        6556,
        LogLevel.Warning,
        "Backup {BackupId} of another cluster is unreadable: {Reason} It may need this cluster's objects, so none is deleted until that folder is readable or removed"
    )]
    internal static partial void HistoryUnreadable(ILogger logger, string backupId, string reason);

    [LoggerMessage(6557, LogLevel.Warning, "Backup work of the controller is blocked: {Reason} The controller retries")]
    internal static partial void ControllerBlocked(ILogger logger, string reason);
}
