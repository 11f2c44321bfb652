using RaftLog.Admin.Models;

namespace RaftLog.Admin.Lag;

/// <summary>The first readable offset that a group has not consumed.</summary>
internal sealed record UnreadPosition(string Topic, int Partition, long Offset);

/// <summary>A leader's report on the first record at or after an <see cref="UnreadPosition"/>.</summary>
/// <param name="AgeMs">
/// The age by the newest timestamp of the record's batch. It is a lower bound if the record is only in the object
/// store.
/// </param>
/// <param name="RetentionUsed">
/// The share of <c>retention.ms</c> or <c>retention.bytes</c> that the record has used. Retention deletes it at 1.
/// </param>
internal sealed record UnreadRecord(CountRange AgeMs, double RetentionUsed)
{
    /// <summary>The value of <see cref="RetentionUsed"/> above which the CLI, the console and the alert warn.</summary>
    internal const double RetentionWarning = 0.8;
}
