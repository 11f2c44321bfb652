using RaftLog.Primitives;

namespace RaftLog.Replication.Shares;

/// <summary>The leader's view of one share group's progress in one partition.</summary>
/// <param name="GroupId">The share group.</param>
/// <param name="Epoch">The state epoch.</param>
/// <param name="StartOffset">All records below this offset are finished.</param>
/// <param name="Cursor">No record at or above this offset has been delivered.</param>
public sealed record ShareProgress(string GroupId, long Epoch, Offset StartOffset, Offset Cursor)
{
    /// <summary>The number of records below the cursor that can be delivered now.</summary>
    public long Available { get; init; }

    /// <summary>The number of records that members have locked.</summary>
    public long Locked { get; init; }

    /// <summary>The number of records that wait for their due time.</summary>
    public long Waiting { get; init; }

    /// <summary>The number of failed records whose dead letters are not committed yet.</summary>
    public long Archiving { get; init; }

    /// <summary>True if the group has reached its limit of records in flight.</summary>
    public bool IsInFlightFull { get; init; }

    /// <summary>True if the cursor has stopped because the group has too many waiting records.</summary>
    public bool IsWaitingFull { get; init; }

    /// <summary>The reason why the last dead-letter write failed; null if it succeeded.</summary>
    public string? DeadLetterFailure { get; init; }

    /// <summary>The timestamp of the first unfinished record's batch, read each second; negative if unknown.</summary>
    public long OldestTimestampMs { get; init; } = -1;

    /// <summary>The totals since this replica became the leader.</summary>
    public ShareTotals Totals { get; init; }

    /// <summary>Returns the number of unfinished offsets (KIP-1226).</summary>
    public long LagAt(Offset highWatermark) =>
        Math.Max(0, highWatermark - Cursor) + Available + Locked + Waiting + Archiving;

    /// <summary>Returns the age of the first unfinished record: 0 if there is none, and null if unknown.</summary>
    public long? OldestAgeMsAt(Offset highWatermark, long unixMs) =>
        LagAt(highWatermark) == 0 ? 0
        : OldestTimestampMs < 0 ? null
        : Math.Max(0, unixMs - OldestTimestampMs);
}

/// <summary>Counts of records by event.</summary>
/// <param name="Accepted">Accepted by a member.</param>
/// <param name="Redelivered">Delivered again.</param>
/// <param name="Isolated">Delivered alone, because the record may crash its worker.</param>
/// <param name="Expired">Released because the lock expired.</param>
/// <param name="DeadLettered">Written to the dead-letter topic.</param>
/// <param name="Discarded">Failed in a group without a dead-letter topic.</param>
/// <param name="Trimmed">Deleted by retention or DeleteRecords before they were finished.</param>
public record struct ShareTotals(
    long Accepted,
    long Redelivered,
    long Isolated,
    long Expired,
    long DeadLettered,
    long Discarded,
    long Trimmed
);
