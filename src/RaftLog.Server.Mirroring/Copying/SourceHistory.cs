using RaftLog.Records;
using RaftLog.Replication.Mirroring;

namespace RaftLog.Server.Mirroring.Copying;

/// <summary>
/// Decides whether the source's log still continues the copy. Each method returns the reason that it does not, or null.
/// </summary>
internal static class SourceHistory
{
    private const string Cause = "It was truncated, restored or recreated.";

    /// <summary>Judges the source's response to OffsetForLeaderEpoch for the epoch of the last copied batch.</summary>
    /// <param name="position">The end of the copy.</param>
    /// <param name="epoch">The source's highest epoch up to that epoch.</param>
    /// <param name="endOffset">The end of that epoch; -1 if the source has not reached the epoch.</param>
    /// <param name="isCompacted">
    /// True if a replica of the source may have lost all batches of an epoch to compaction.
    /// </param>
    internal static string? CheckEpoch(MirrorPosition position, int epoch, long endOffset, bool isCompacted)
    {
        var copied = position.State.SourceEpoch;
        if (endOffset < 0 || (epoch < copied && !isCompacted))
            return $"The source's log lacks leader epoch {copied}, in which offset {position.End - 1} was copied. {Cause}";
        return endOffset < position.End.Value
            ? $"The source's log lacks the copied offsets {endOffset} to {position.End - 1}. {Cause}"
            : null;
    }

    /// <summary>
    /// Judges the batch that the source now has at the offset of the last copied batch. A source that was restored with
    /// its metadata can repeat its leader epochs, so the epochs alone prove nothing.
    /// </summary>
    internal static string? CheckBatch(BatchFingerprint copied, RecordBatchHeader found) =>
        found.BaseOffset <= copied.LastOffset && BatchFingerprint.Of(found) is { } current && current != copied
            ? OtherRecords(copied.LastOffset)
            : null;

    /// <summary>Judges the source's high watermark after it has rejected the end of the copy as out of range.</summary>
    internal static string? CheckEnd(MirrorPosition position, long sourceEnd) =>
        sourceEnd < position.End.Value
            ? $"The source's log ends at offset {sourceEnd}, but the copy ends at {position.End}. {Cause}"
            : null;

    /// <summary>
    /// Judges a range from which the source's compaction has removed records. The source keeps a tombstone or marker
    /// for <c>delete.retention.ms</c>. A copy that fell further behind may keep deleted or aborted records forever.
    /// </summary>
    internal static string? CheckCompaction(MirrorPosition position, long behindMs, long deleteRetentionMs) =>
        behindMs > deleteRetentionMs
            ? $"The copy fell {DisplayFormat.Duration(TimeSpan.FromMilliseconds(behindMs))} behind, and the source keeps tombstones and markers for {deleteRetentionMs} ms (delete.retention.ms). Its compaction may have removed some after offset {position.End - 1}."
            : null;

    internal static string OtherRecords(Offset offset) =>
        $"The source has other records at offset {offset} than were copied. {Cause}";
}
