using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Replication;

/// <summary>Log messages for replication. Event ids 2000-2999.</summary>
internal static partial class Log
{
    [LoggerMessage(2000, LogLevel.Debug, "{Replica}: this broker is {Role} in term {Term}, the leader is {Leader}")]
    internal static partial void RoleChanged(ILogger logger, string replica, RaftRole role, Term term, NodeId leader);

    [LoggerMessage(2001, LogLevel.Critical, "{Replica} is stopped on this broker, and its data are kept: what it was to do contradicts what it has, or failed. Restart the broker to open it again, and please report this")]
    internal static partial void GroupFailed(ILogger logger, string replica, Exception exception);

    [LoggerMessage(2002, LogLevel.Error, "{Replica} serves nothing on this broker, because the disk refused a write or a sync. Check the disk; the broker tries to open it again by itself")]
    internal static partial void StorageFailed(ILogger logger, string replica, Exception exception);

    [LoggerMessage(2003, LogLevel.Warning, "{Replica} takes no writes, because the disk is full; reads go on. Writes go on by themselves once there is room")]
    internal static partial void DiskFull(ILogger logger, string replica);

    [LoggerMessage(2025, LogLevel.Warning, "Writes to {Replica} are stalled and will be retried: {Cause}. Check the limits on open files (ulimit -n, fs.file-max) and the free memory")]
    internal static partial void OutOfResources(ILogger logger, string replica, string cause);

    [LoggerMessage(2004, LogLevel.Information, "Writes to {Replica} have resumed")]
    internal static partial void WritesResumed(ILogger logger, string replica);

    [LoggerMessage(2005, LogLevel.Error, "{Replica} is damaged on this broker, which keeps the data as they are and does not serve them: {Reason}")]
    internal static partial void ReplicaDamaged(ILogger logger, string replica, string reason);

    [LoggerMessage(2006, LogLevel.Warning, "{Replica} was being written to when the broker last ended: {Bytes} bytes of an unfinished write, which nobody was told is stored, are cut off")]
    internal static partial void TornTail(ILogger logger, string replica, long bytes);

    [LoggerMessage(2007, LogLevel.Warning, "Disk full: {Free} bytes are free, and produces are rejected below {Reserve} (storage.minFreeDisk). Trim or delete a topic, or enlarge the volume")]
    internal static partial void DiskReserveReached(ILogger logger, long free, long reserve);

    [LoggerMessage(2008, LogLevel.Information, "Disk space recovered: {Free} bytes are free, and produces are accepted")]
    internal static partial void DiskReserveRestored(ILogger logger, long free);

    [LoggerMessage(2009, LogLevel.Warning, "The wall clock jumped by {Deviation}, or the machine slept: nothing is deleted by age until the clock is back, or has gone on evenly for {SettlingTime}")]
    internal static partial void ClockJumped(ILogger logger, TimeSpan deviation, TimeSpan settlingTime);

    [LoggerMessage(2011, LogLevel.Error, "{Partition} could not be read at offset {Offset}; the client was told to try again")]
    internal static partial void ReadFailed(ILogger logger, TopicPartition partition, Offset offset, Exception exception);

    [LoggerMessage(2015, LogLevel.Warning, "{Partition} keeps its records from offset {Offset} on, however old the later ones get: one of them has the timestamp {TimestampMs} ms, which is in the future")]
    internal static partial void RecordsOfTheFuture(ILogger logger, TopicPartition partition, Offset offset, long timestampMs);

    [LoggerMessage(2114, LogLevel.Error, "Missing segments in {Partition}: this leader's log starts at offset {First}, but the partition starts at {Start}. Consumers skip the offsets between. If another replica still has them, that replica takes over and refills this one. Otherwise restore the files from a backup")]
    internal static partial void OldestSegmentsMissing(ILogger logger, string partition, Offset first, Offset start);

    [LoggerMessage(2012, LogLevel.Error, "{Replica} has no majority of replicas that are sure to hold all they acknowledged, after a power cut (with raftlog.durability=quorum-memory) or because data directories went back in time: records that were acknowledged may be missing from offset {EndOffset} on")]
    internal static partial void MayHaveLostAcknowledged(ILogger logger, string replica, Offset endOffset);

    [LoggerMessage(2023, LogLevel.Error, "{Replica} has lost the end of its log on this broker: {Reason}. It goes on with the rest, and its leader sends it what is missing")]
    internal static partial void EndLost(ILogger logger, string replica, string reason);

    [LoggerMessage(2024, LogLevel.Warning, "{Replica} has gone on without this broker after an unclean election, in epoch {Epoch}, and the copy here is of epoch {OldEpoch}: it stays as it is until the metadata that say so are applied here, and is set aside then")]
    internal static partial void LeftBehind(ILogger logger, string replica, Term epoch, Term oldEpoch);

    [LoggerMessage(2022, LogLevel.Warning, "{Replica} has a leader that was elected with votes of replicas that may have lost what they acknowledged, because a log was damaged or a data directory went back in time: records may be missing from offset {EndOffset} on. The logs of its brokers say which replicas")]
    internal static partial void MayHaveLostWithEnd(ILogger logger, string replica, Offset endOffset);

    [LoggerMessage(2013, LogLevel.Error, "{Replica} is damaged on this broker: {Reason}. Its data are set aside in the folder 'quarantine', where they stay until somebody deletes them, and its leader sends it everything again")]
    internal static partial void ReplicaQuarantined(ILogger logger, string replica, string reason);

    [LoggerMessage(2014, LogLevel.Error, "{Replica} could not be opened again and serves nothing on this broker; it is tried again by itself")]
    internal static partial void ReopenFailed(ILogger logger, string replica, Exception exception);

    [LoggerMessage(2021, LogLevel.Warning, "The witness of {Replica} on this broker is damaged: {Reason}. It begins anew")]
    internal static partial void WitnessBeginsAnew(ILogger logger, string replica, string reason);

    [LoggerMessage(2020, LogLevel.Error, "{Replica} does not read back everywhere on this broker: {Reason}. {Consequence}")]
    internal static partial void ReplicaDamagedInUse(ILogger logger, string replica, string reason, string consequence);

    [LoggerMessage(2110, LogLevel.Information, "Corrupt segment repaired for {Replica}: {Path}")]
    internal static partial void SegmentRepaired(ILogger logger, string replica, string path);

    [LoggerMessage(2111, LogLevel.Warning, "Corrupt segment not repaired for {Replica}: {Path}: {Reason}")]
    internal static partial void RepairPostponed(ILogger logger, string replica, string path, string reason);

    [LoggerMessage(2112, LogLevel.Warning, "Discarding corrupt entries of {Replica} at an operator's request: {Range}")]
    internal static partial void DiscardingCorruptRange(ILogger logger, string replica, string range);

    [LoggerMessage(2113, LogLevel.Critical, "Repair of {Replica} failed with an unexpected exception, and will be retried. Please report this")]
    internal static partial void RepairFailedUnexpectedly(ILogger logger, string replica, Exception exception);

    [LoggerMessage(2016, LogLevel.Error, "{Count} deleted replicas, {Directory} among them, could not be thrown away and still take room on the disk; the broker tries again every second")]
    internal static partial void DeletionFailed(ILogger logger, long count, string directory, Exception exception);

    [LoggerMessage(2017, LogLevel.Warning, "{Partition} has lost its majority for good, and goes on from this broker's replica alone, in term {Term}: records from offset {EndOffset} on may be missing")]
    internal static partial void GoesOnAlone(ILogger logger, TopicPartition partition, Term term, Offset endOffset);

    [LoggerMessage(2018, LogLevel.Warning, "{Partition} went on from another broker's replica after its majority was lost: what this broker had of it is set aside in the folder 'quarantine', and the leader sends it everything again. Look there for records that are missing. When you need none, delete this partition's folder there, and no other")]
    internal static partial void HistorySetAside(ILogger logger, TopicPartition partition);

    [LoggerMessage(2100, LogLevel.Information, "{Partition} is compacted up to offset {End} on this broker: {Records} records and {Bytes} bytes went in {DurationMs} ms")]
    internal static partial void Compacted(ILogger logger, TopicPartition partition, Offset end, long records, long bytes, long durationMs);

    [LoggerMessage(2101, LogLevel.Warning, "{Partition} could not be compacted on this broker, which keeps the records and tries again in {Pause}: {Reason}")]
    internal static partial void CompactionFailed(ILogger logger, TopicPartition partition, TimeSpan pause, string reason);

    [LoggerMessage(2102, LogLevel.Critical, "Compaction of {Partition} met an error that it does not expect. Please report this")]
    internal static partial void CompactionBroke(ILogger logger, TopicPartition partition, Exception exception);

    [LoggerMessage(2010, LogLevel.Information, "The wall clock is trusted again: it is {Now}, and retention by age resumes")]
    internal static partial void ClockIsTrusted(ILogger logger, DateTimeOffset now);
}
