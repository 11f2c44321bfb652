using Microsoft.Extensions.Logging;

namespace RaftLog.Server.Cluster.Node;

/// <summary>Log events for the node's lifecycle and data directory.</summary>
internal static partial class NodeLog
{
    [LoggerMessage(4002, LogLevel.Information, "Opened {Partitions} partitions in {Milliseconds} ms")]
    internal static partial void Recovered(ILogger logger, int partitions, long milliseconds);

    [LoggerMessage(
        4020,
        LogLevel.Warning,
        "Controlled shutdown could not notify the controller, which fences this broker after the session timeout: {Reason}"
    )]
    internal static partial void LeftUnsaid(ILogger logger, string reason);

    [LoggerMessage(
        4022,
        LogLevel.Warning,
        "Shutting down while still leading {Groups} partitions that have no caught-up follower. They are offline until the other replicas elect a leader"
    )]
    internal static partial void StillLed(ILogger logger, int groups);

    [LoggerMessage(
        4040,
        LogLevel.Warning,
        "{Location} was copied, moved or rolled back: {Reason}. Acknowledged writes may be missing, so this broker's {Replicas} replicas are suspect: their votes do not count toward a majority until a leader has resynchronized them. That is automatic. A partition without a majority of other replicas has no leader until all its replicas are online"
    )]
    internal static partial void DirectoryWentBack(ILogger logger, string location, string reason, int replicas);

    [LoggerMessage(
        4041,
        LogLevel.Information,
        "The file system of {Location} does not report file creation times: if this directory is replaced by a copy, only other brokers can detect it"
    )]
    internal static partial void CopiesLookAlike(ILogger logger, string location);

    [LoggerMessage(
        4037,
        LogLevel.Warning,
        "meta.properties cannot be written to the data directory, so kafka-metadata-quorum add-controller does not work for this broker: {Reason}"
    )]
    internal static partial void NoMetaProperties(ILogger logger, string reason);

    [LoggerMessage(
        6000,
        LogLevel.Warning,
        "Write-ahead log write failed: {Reason}. No acknowledged record is lost. Small appends are slower until the file is recreated. Check the disk"
    )]
    internal static partial void WalFailed(ILogger logger, string reason);

    [LoggerMessage(
        6001,
        LogLevel.Error,
        "Write-ahead log {Path} is corrupt or missing after an unclean shutdown. The local replicas are suspect until they have caught up with their leaders. After a power loss, partitions without another replica may lack their latest records. Check the disk"
    )]
    internal static partial void WalCorrupt(ILogger logger, string path);

    [LoggerMessage(
        6002,
        LogLevel.Warning,
        "Write-ahead log replay or checkpoint failed: {Reason}. The records stay in the write-ahead log, and the broker retries. A replica whose records cannot be replayed stays offline. Check the disk"
    )]
    internal static partial void WalCheckpointFailed(ILogger logger, string reason);

    [LoggerMessage(
        6003,
        LogLevel.Warning,
        "Write-ahead log {Path} ends in a torn or corrupt frame. A torn frame is normal after a power loss, and was never acknowledged. Corruption looks the same, so the local replicas are suspect until they have caught up with their leaders, and partitions without another replica may lack their latest records"
    )]
    internal static partial void WalEndInvalid(ILogger logger, string path);

    [LoggerMessage(
        6004,
        LogLevel.Warning,
        "Write-ahead log quarantined as {Path}, because it may hold records that were not replayed. The broker does not read this file again. Delete it once all partitions are online and complete"
    )]
    internal static partial void WalQuarantined(ILogger logger, string path);

    [LoggerMessage(
        6005,
        LogLevel.Error,
        "Write-ahead log records cannot be replayed into {Folder}, because their segment is missing or was replaced. The records are kept in {Path}. If the folder is missing, restore it and restart the broker to replay them"
    )]
    internal static partial void WalRecordsOrphaned(ILogger logger, string folder, string path);

    [LoggerMessage(
        6010,
        LogLevel.Warning,
        "Disk probe failed: {Reason}. If writes keep failing for storage.slowDiskThreshold, the disk counts as failed. Check the volume of the data directory"
    )]
    internal static partial void DiskProbeFailed(ILogger logger, string reason);
}
