using RaftLog.Configs;
using RaftLog.Primitives;
using RaftLog.Replication.Settings;

namespace RaftLog.Replication.Partitions;

/// <summary>
/// Pauses retention after a recovery, which can rewind groups into expired records (ADR 0044). The pause ends when
/// producers have written for an hour, or as much as the topic retains. A new leader counts from its own first check.
/// </summary>
internal sealed class RetentionPause
{
    private const long WritingMsMax = 3_600_000;

    private volatile bool _hasWrite;
    private long? _recoveredAtMs;

    /// <summary>The log end at the last check before producers resumed.</summary>
    private Offset _idleEnd;
    private long? _resumedAtMs;

    /// <summary>Notes a producer's batch. Markers and mirrored records do not count. Thread-safe.</summary>
    internal void NoteWrite()
    {
        if (!_hasWrite)
            _hasWrite = true;
    }

    /// <summary>Call at each retention check, on the pump.</summary>
    /// <param name="settings">The topic's settings.</param>
    /// <param name="logEnd">The log end offset.</param>
    /// <param name="excessEnd">The end of the records that exceed <c>retention.bytes</c>.</param>
    /// <param name="nowMs">The current time.</param>
    internal bool Check(PartitionSettings settings, Offset logEnd, Offset excessEnd, long nowMs)
    {
        // A recovery far in the future comes from a wrong clock.
        if (settings.RecoveredAtMs is not { } atMs || Math.Abs(nowMs - atMs) >= TopicSettings.RetentionPauseMsMax)
            return false;
        if (_recoveredAtMs != atMs)
            (_recoveredAtMs, _resumedAtMs, _hasWrite) = (atMs, null, false);
        if (!_hasWrite)
        {
            _idleEnd = logEnd;
            return true;
        }

        _resumedAtMs ??= nowMs;
        var writingMsMax = settings.RetentionMs < 0 ? WritingMsMax : Math.Min(settings.RetentionMs, WritingMsMax);
        return nowMs - _resumedAtMs < writingMsMax && excessEnd <= _idleEnd;
    }
}
