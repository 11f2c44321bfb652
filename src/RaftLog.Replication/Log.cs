using Microsoft.Extensions.Logging;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Replication;

/// <summary>Log messages for replication. Event ids 2000-2999.</summary>
internal static partial class Log
{
    [LoggerMessage(2000, LogLevel.Debug, "{Replica}: this broker is {Role} in term {Term}, the leader is {Leader}")]
    internal static partial void RoleChanged(ILogger logger, string replica, RaftRole role, Term term, NodeId leader);

    [LoggerMessage(
        2001,
        LogLevel.Critical,
        "Replica {Replica} stopped after an unexpected error or a violated invariant. Its data is kept. Restart the broker to reopen it, and please report this"
    )]
    internal static partial void GroupFailed(ILogger logger, string replica, Exception exception);

    [LoggerMessage(
        2002,
        LogLevel.Error,
        "I/O error: {Replica} is offline on this broker because a write or fsync failed. Check the disk; the broker retries opening the replica automatically"
    )]
    internal static partial void StorageFailed(ILogger logger, string replica, Exception exception);

    [LoggerMessage(
        2003,
        LogLevel.Warning,
        "Writes to {Replica} are rejected because the disk is full. Reads continue, and writes resume automatically when space is available"
    )]
    internal static partial void DiskFull(ILogger logger, string replica);

    [LoggerMessage(2026, LogLevel.Information, "Deleting offsets {From} to {Last} of {Partition}: {Reason}")]
    internal static partial void DeletingRecords(
        ILogger logger,
        Offset from,
        Offset last,
        TopicPartition partition,
        string reason
    );

    [LoggerMessage(
        2027,
        LogLevel.Information,
        "Truncated offsets {From} to {Last} of {Replica} on this broker: the leader of term {Term} does not have them. Records that were acknowledged with acks=1 may be among them"
    )]
    internal static partial void RecordsTruncated(ILogger logger, Offset from, Offset last, string replica, Term term);

    [LoggerMessage(
        2025,
        LogLevel.Warning,
        "Writes to {Replica} are stalled and will be retried: {Cause}. Check the limits on open files (ulimit -n, fs.file-max) and the free memory"
    )]
    internal static partial void OutOfResources(ILogger logger, string replica, string cause);

    [LoggerMessage(2004, LogLevel.Information, "Writes to {Replica} have resumed")]
    internal static partial void WritesResumed(ILogger logger, string replica);

    [LoggerMessage(
        2005,
        LogLevel.Error,
        "{Replica} is corrupt and offline on this broker, and its files are left unchanged: {Reason}"
    )]
    internal static partial void ReplicaDamaged(ILogger logger, string replica, string reason);

    [LoggerMessage(
        2006,
        LogLevel.Warning,
        "Truncated the torn tail of {Replica}: removed {Bytes} bytes of a write that was incomplete and not fsynced when the broker stopped"
    )]
    internal static partial void TornTail(ILogger logger, string replica, long bytes);

    [LoggerMessage(
        2140,
        LogLevel.Error,
        "Corrupt entry in the last write of {Replica}: {Reason}. The entry may have been acknowledged. The log is truncated there, and the replica is suspect until it has caught up with its leader. Without another replica, the records are lost. Check the disk"
    )]
    internal static partial void CorruptTailTruncated(ILogger logger, string replica, string reason);

    [LoggerMessage(
        2007,
        LogLevel.Warning,
        "Disk full: {Free} bytes are free, and produces are rejected below {Reserve} (storage.minFreeDisk). 'raftlog cluster health' names the holders of the space"
    )]
    internal static partial void DiskReserveReached(ILogger logger, long free, long reserve);

    [LoggerMessage(
        2035,
        LogLevel.Warning,
        "Disk full: only {Free} of {Total} inodes are free, so produces are rejected. 'raftlog cluster health' names their holders"
    )]
    internal static partial void InodesExhausted(ILogger logger, long free, long total);

    [LoggerMessage(
        2033,
        LogLevel.Warning,
        "Deleted the quarantined log {Path}, because disk space is low and the other replicas of {Replica} have its records"
    )]
    internal static partial void QuarantineReleased(ILogger logger, string path, string replica);

    [LoggerMessage(
        2008,
        LogLevel.Information,
        "Disk space recovered: {Free} bytes are free, and produces are accepted"
    )]
    internal static partial void DiskReserveRestored(ILogger logger, long free);

    [LoggerMessage(
        2009,
        LogLevel.Warning,
        "The wall clock jumped by {Deviation}, or the machine was suspended. Time-based retention is paused until the clock is corrected or has been stable for {SettlingTime}"
    )]
    internal static partial void ClockJumped(ILogger logger, TimeSpan deviation, TimeSpan settlingTime);

    [LoggerMessage(
        2011,
        LogLevel.Error,
        "Failed to read {Partition} at offset {Offset}; returned a retriable error to the client"
    )]
    internal static partial void ReadFailed(
        ILogger logger,
        TopicPartition partition,
        Offset offset,
        Exception exception
    );

    [LoggerMessage(
        2036,
        LogLevel.Information,
        "Retention of {Partition} is paused after a recovery, so that rewound groups can read the expired records below offset {Offset}. It resumes within a day. To delete them now, use raftlog topic trim"
    )]
    internal static partial void RetentionPaused(ILogger logger, TopicPartition partition, Offset offset);

    [LoggerMessage(
        2015,
        LogLevel.Warning,
        "Time-based retention of {Partition} is blocked at offset {Offset}: a record in that segment has the timestamp {TimestampMs} ms, which is in the future"
    )]
    internal static partial void RecordsOfTheFuture(
        ILogger logger,
        TopicPartition partition,
        Offset offset,
        long timestampMs
    );

    [LoggerMessage(
        2114,
        LogLevel.Error,
        "Missing segments in {Partition}: this leader's log starts at offset {First}, but the partition starts at {Start}. Fetches of the offsets between fail until every other replica has responded. If one has them, it takes over and refills this one. Otherwise consumers skip them; restore the files from a backup. To skip them now, run 'raftlog topic trim'"
    )]
    internal static partial void OldestSegmentsMissing(ILogger logger, string partition, Offset first, Offset start);

    [LoggerMessage(
        2012,
        LogLevel.Error,
        "Possible data loss in {Replica}: acknowledged records may be missing starting at offset {EndOffset}. No majority of replicas is known to have every acknowledged record, after a power failure (with raftlog.durability=quorum-memory) or a rollback of data directories"
    )]
    internal static partial void MayHaveLostAcknowledged(ILogger logger, string replica, Offset endOffset);

    [LoggerMessage(
        2023,
        LogLevel.Error,
        "{Replica} has lost the end of its log on this broker: {Reason}. The replica keeps the rest and gets the missing entries from the leader"
    )]
    internal static partial void EndLost(ILogger logger, string replica, string reason);

    [LoggerMessage(
        2024,
        LogLevel.Warning,
        "The log of {Replica} has diverged: an unclean election without this broker led to epoch {Epoch}, but the local replica is at epoch {OldEpoch}. The local replica is left unchanged, and will be quarantined once this broker has applied the election's metadata"
    )]
    internal static partial void LeftBehind(ILogger logger, string replica, Term epoch, Term oldEpoch);

    [LoggerMessage(
        2022,
        LogLevel.Warning,
        "Possible data loss in {Replica}: records may be missing starting at offset {EndOffset}. The leader was elected with votes from suspect replicas, which may have lost acknowledged records through corruption or a rollback of the data directory. The logs of the partition's brokers identify those replicas"
    )]
    internal static partial void MayHaveLostWithEnd(ILogger logger, string replica, Offset endOffset);

    [LoggerMessage(
        2013,
        LogLevel.Error,
        "{Replica} is corrupt on this broker: {Reason}. Its files are moved to the folder 'quarantine'. The replica is refilled from the leader"
    )]
    internal static partial void ReplicaQuarantined(ILogger logger, string replica, string reason);

    [LoggerMessage(
        2014,
        LogLevel.Error,
        "Failed to reopen {Replica}, which stays offline on this broker; will retry automatically"
    )]
    internal static partial void ReopenFailed(ILogger logger, string replica, Exception exception);

    [LoggerMessage(
        2021,
        LogLevel.Warning,
        "The witness of {Replica} on this broker is corrupt: {Reason}. Recreating the witness"
    )]
    internal static partial void WitnessBeginsAnew(ILogger logger, string replica, string reason);

    [LoggerMessage(2020, LogLevel.Error, "Corruption detected in {Replica} on this broker: {Reason}. {Consequence}")]
    internal static partial void ReplicaDamagedInUse(ILogger logger, string replica, string reason, string consequence);

    [LoggerMessage(2110, LogLevel.Information, "Corrupt segment repaired for {Replica}: {Path}")]
    internal static partial void SegmentRepaired(ILogger logger, string replica, string path);

    [LoggerMessage(2111, LogLevel.Warning, "Corrupt segment not repaired for {Replica}: {Path}: {Reason}")]
    internal static partial void RepairPostponed(ILogger logger, string replica, string path, string reason);

    [LoggerMessage(
        2120,
        LogLevel.Warning,
        "Scrub skipped a segment of {Replica} that cannot be opened. Check the file and the disk: {Reason}"
    )]
    internal static partial void ScrubSkippedSegment(ILogger logger, string replica, string? reason);

    [LoggerMessage(2112, LogLevel.Warning, "Discarding corrupt entries of {Replica} at an operator's request: {Range}")]
    internal static partial void DiscardingCorruptRange(ILogger logger, string replica, string range);

    [LoggerMessage(
        2116,
        LogLevel.Warning,
        "Aborting transactions in {Partition} after an unclean election: producers {Producers} had open transactions, starting at offset {Offset}. Their records are hidden from read_committed consumers, even if they are committed in other partitions"
    )]
    internal static partial void ElectionAbortsTransactions(
        ILogger logger,
        TopicPartition partition,
        string producers,
        Offset offset
    );

    [LoggerMessage(
        2115,
        LogLevel.Warning,
        "Aborting transactions in {Replica}: producers {Producers} had open transactions at discarded offset {Offset}. Their records before it are hidden from read_committed consumers, even if they were committed"
    )]
    internal static partial void DiscardAbortsTransactions(
        ILogger logger,
        string replica,
        string producers,
        Offset offset
    );

    [LoggerMessage(
        2113,
        LogLevel.Critical,
        "Repair of {Replica} failed with an unexpected exception, and will be retried. Please report this"
    )]
    internal static partial void RepairFailedUnexpectedly(ILogger logger, string replica, Exception exception);

    [LoggerMessage(
        2016,
        LogLevel.Error,
        "Failed to remove the files of {Count} deleted replicas, including {Directory}. They still use disk space; retrying every second"
    )]
    internal static partial void DeletionFailed(ILogger logger, long count, string directory, Exception exception);

    [LoggerMessage(
        2017,
        LogLevel.Warning,
        "Unclean election: {Partition} has permanently lost its majority and continues from this broker's replica alone, in term {Term}. Records may be missing starting at offset {EndOffset}, or at an earlier offset that the controller logs"
    )]
    internal static partial void GoesOnAlone(ILogger logger, TopicPartition partition, Term term, Offset endOffset);

    [LoggerMessage(
        2018,
        LogLevel.Warning,
        "Quarantining the diverged replica of {Partition}: another broker's replica won an unclean election. The local files are moved to the folder 'quarantine', and the replica is refilled from the leader. Look there for missing records. When you no longer need them, delete only this partition's folder there"
    )]
    internal static partial void HistorySetAside(ILogger logger, TopicPartition partition);

    [LoggerMessage(
        2034,
        LogLevel.Warning,
        "The log in {Folder} was moved to the folder 'quarantine': a restore has replaced its topic, and could not upload this partition first. Look there for missing records. When you no longer need them, delete only this partition's folder there"
    )]
    internal static partial void ReplacedLogKept(ILogger logger, string folder);

    [LoggerMessage(
        2100,
        LogLevel.Information,
        "Compacted {Partition} up to offset {End} on this broker: removed {Records} records and {Bytes} bytes in {DurationMs} ms"
    )]
    internal static partial void Compacted(
        ILogger logger,
        TopicPartition partition,
        Offset end,
        long records,
        long bytes,
        long durationMs
    );

    [LoggerMessage(
        2101,
        LogLevel.Warning,
        "Compaction of {Partition} failed on this broker. No records are lost; retrying in {Pause}: {Reason}"
    )]
    internal static partial void CompactionFailed(
        ILogger logger,
        TopicPartition partition,
        TimeSpan pause,
        string reason
    );

    [LoggerMessage(
        2102,
        LogLevel.Critical,
        "Compaction of {Partition} failed with an unexpected exception. Please report this"
    )]
    internal static partial void CompactionBroke(ILogger logger, TopicPartition partition, Exception exception);

    internal static void DiskStateChanged(ILogger logger, DiskReport disk, TimeSpan threshold)
    {
        if (disk.State == DiskState.Failed)
            DiskFailed(logger, disk.Latency.TotalSeconds, threshold.TotalSeconds);
        else if (disk.State == DiskState.Slow)
            DiskSlow(logger, disk.Latency.TotalSeconds, threshold.TotalSeconds);
        else
            DiskRecovered(logger);
    }

    [LoggerMessage(
        2030,
        LogLevel.Error,
        "Disk is slow or hung: a write has waited {Seconds} s (storage.slowDiskThreshold is {ThresholdSeconds} s). This broker is not ready, and transfers its partitions and the controller role to replicas with faster disks. Check the volume of the data directory"
    )]
    private static partial void DiskFailed(ILogger logger, double seconds, double thresholdSeconds);

    [LoggerMessage(
        2031,
        LogLevel.Warning,
        "Disk is slow: a write has waited {Seconds} s (storage.slowDiskThreshold is {ThresholdSeconds} s). The disks of other brokers are slow too, so leadership does not move. Check the volumes, or reduce the load"
    )]
    private static partial void DiskSlow(ILogger logger, double seconds, double thresholdSeconds);

    [LoggerMessage(2032, LogLevel.Information, "Disk latency is normal again")]
    private static partial void DiskRecovered(ILogger logger);

    [LoggerMessage(
        2010,
        LogLevel.Information,
        "The wall clock is trusted again: it is {Now}, and retention by age resumes"
    )]
    internal static partial void ClockIsTrusted(ILogger logger, DateTimeOffset now);
}
