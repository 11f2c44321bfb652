using RaftLog.Primitives;
using RaftLog.Replication.Reading;

namespace RaftLog.Replication.Tiering;

/// <summary>Deletes a replica's oldest records for tiered storage. Thread-safe.</summary>
internal interface ILogTrimmer
{
    /// <summary>The offset below which this broker could read the objects of all local records.</summary>
    Offset VerifiedEnd { get; set; }

    /// <summary>
    /// Advances the log start offset to <paramref name="before"/>; -1 means the high watermark (KP-37). Logs the
    /// deletion with <paramref name="reason"/>.
    /// </summary>
    Task<TrimOutcome> TrimAsync(Offset before, string reason);

    /// <summary>Schedules the deletion of the segments that are trimmed, or evicted and verified.</summary>
    void PostDropSegments();
}
