namespace RaftLog.Admin.Models;

/// <summary>A share group's records in one partition. The totals start at 0 with each new partition leader.</summary>
/// <param name="Backlog">The records that the group has yet to receive, without those known to be delayed.</param>
/// <param name="InFlight">The records that members have locked.</param>
/// <param name="Waiting">The records that wait for a retry or their scheduled time.</param>
/// <param name="PendingDeadLetters">The failed records whose dead letters are not committed yet.</param>
/// <param name="Unstable">The offsets that an open transaction hides from a read_committed group.</param>
/// <param name="Accepted">The total of accepted records.</param>
/// <param name="Redelivered">The total of repeated deliveries.</param>
/// <param name="ExpiredLocks">The total of records whose locks expired.</param>
/// <param name="DeadLettered">The total of dead letters.</param>
/// <param name="Discarded">The total of records that failed without a dead-letter topic.</param>
/// <param name="IsInFlightFull">True at the group's limit of records in flight.</param>
/// <param name="IsWaitingFull">True if the limit of waiting records has stopped the group.</param>
/// <param name="DeadLetterFailure">The reason why the last dead-letter write failed.</param>
/// <param name="OldestAgeMs">The age of the oldest unfinished record; 0 if there is none.</param>
/// <param name="Isolated">The total of deliveries that went alone, because the record may crash its worker.</param>
/// <param name="Trimmed">The total of unfinished records that retention or DeleteRecords deleted.</param>
internal sealed record QueuePartition(
    long Backlog,
    long InFlight,
    long Waiting,
    long PendingDeadLetters,
    long Unstable,
    long Accepted,
    long Redelivered,
    long ExpiredLocks,
    long DeadLettered,
    long Discarded,
    bool IsInFlightFull,
    bool IsWaitingFull,
    string? DeadLetterFailure,
    long? OldestAgeMs,
    long Isolated,
    long Trimmed
);
