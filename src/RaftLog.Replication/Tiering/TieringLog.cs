using Microsoft.Extensions.Logging;
using RaftLog.Primitives;

namespace RaftLog.Replication.Tiering;

/// <summary>Log messages for tiered storage. Event ids 6500-6549.</summary>
internal static partial class TieringLog
{
    [LoggerMessage(
        6500,
        LogLevel.Error,
        "Object store request failed: {Reason} The broker retries, and keeps records on disk until they are uploaded"
    )]
    internal static partial void StoreFailed(ILogger logger, string reason);

    [LoggerMessage(6501, LogLevel.Information, "Object store requests succeed again")]
    internal static partial void StoreRecovered(ILogger logger);

    [LoggerMessage(6502, LogLevel.Warning, "Upload of {Partition} failed: {Reason} The leader retries")]
    internal static partial void UploadFailed(ILogger logger, TopicPartition partition, string reason);

    [LoggerMessage(
        6503,
        LogLevel.Error,
        "Upload of {Partition} failed unexpectedly. The leader retries; please report this"
    )]
    internal static partial void UploadFailedUnexpectedly(
        ILogger logger,
        TopicPartition partition,
        Exception exception
    );

    [LoggerMessage(
        6504,
        LogLevel.Error,
        "Remote read of {Partition} at offset {Offset} failed: {Reason} The client gets a retriable error. To check all objects: raftlog cluster backup"
    )]
    internal static partial void ReadFailed(ILogger logger, TopicPartition partition, Offset offset, string reason);

    [LoggerMessage(
        6505,
        LogLevel.Warning,
        "Objects of {Partition} were missing or corrupt in the object store, and {Count} were uploaded again. Check that all brokers have the same tiering.url, and that no lifecycle rule deletes objects"
    )]
    internal static partial void ObjectsUploadedAgain(ILogger logger, TopicPartition partition, int count);

    [LoggerMessage(
        6506,
        LogLevel.Error,
        "Objects of {Partition} are lost: {Reason} Check tiering.url, put the objects back, or skip their offsets with 'raftlog topic skip-lost'"
    )]
    internal static partial void ObjectsLost(ILogger logger, TopicPartition partition, string reason);

    [LoggerMessage(
        6507,
        LogLevel.Error,
        "Eviction of {Partition} is blocked: {Reason} This broker keeps the records on disk. Check that all brokers have the same tiering.url and tiering.endpoint"
    )]
    internal static partial void EvictionBlocked(ILogger logger, TopicPartition partition, string reason);

    [LoggerMessage(
        6508,
        LogLevel.Warning,
        "Unlisted objects of {Partition} may hold the only copy of lost records. The leader keeps {Count} objects up to term {Term} in {Folder}. To recover the records, see docs/operating/backup.md"
    )]
    internal static partial void UnlistedObjectsKept(
        ILogger logger,
        TopicPartition partition,
        int count,
        Term term,
        string folder
    );

    [LoggerMessage(
        6520,
        LogLevel.Warning,
        "Offsets {First} to {Last} of {Partition} were skipped, because their object {Key} is lost"
    )]
    internal static partial void OffsetsSkipped(
        ILogger logger,
        TopicPartition partition,
        Offset first,
        Offset last,
        string key
    );

    [LoggerMessage(
        6521,
        LogLevel.Error,
        "Offsets {First} to {Last} of {Partition} were skipped, because their segments were deleted before their upload. If a crash interrupted a trim, repeat the trim"
    )]
    internal static partial void HoleSkipped(ILogger logger, TopicPartition partition, Offset first, Offset last);
}
