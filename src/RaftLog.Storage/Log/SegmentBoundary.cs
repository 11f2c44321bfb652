using RaftLog.Primitives;

namespace RaftLog.Storage.Log;

/// <summary>One segment as retention sees it.</summary>
/// <param name="FirstIndex">Its first index: where the log would start if the segments before were trimmed.</param>
/// <param name="BaseOffset">The offset of its first record.</param>
/// <param name="Bytes">Its size in bytes, with what is still pending.</param>
/// <param name="MaxTimestampMs">The largest record timestamp in it, in ms since the Unix epoch; -1 when it holds no records.</param>
/// <param name="LastAppendTimeMs">The append time of its last entry; -1 when it is empty.</param>
public readonly record struct SegmentBoundary(
    LogIndex FirstIndex, Offset BaseOffset, long Bytes, long MaxTimestampMs, long LastAppendTimeMs)
{
    /// <summary>
    /// What its age is counted from, in ms since the Unix epoch: its newest record, where one without a timestamp is as old as its being written;
    /// -1 when that is not known.
    /// </summary>
    public long NewestTimeMs { get; init; } = -1;

    /// <summary>True when it begins behind a snapshot, so that the log may be trimmed to it.</summary>
    public bool HasSnapshot { get; init; }

    /// <summary>When this replica began it, in ms since the Unix epoch; 0 when that is not known.</summary>
    public long CreatedTimeMs { get; init; }

    /// <summary>True when compaction has written it in the place of others.</summary>
    public bool IsRewritten { get; init; }
}
