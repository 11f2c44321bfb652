using RaftLog.Configs;
using RaftLog.Primitives;
using RaftLog.Replication.Settings;

namespace RaftLog.Replication.Partitions;

/// <summary>
/// Pauses retention after a recovery, which can rewind groups into expired records (ADR 0044). Only the log's growth
/// ends the pause early: producers have written for an hour, or as much as the topic retains. A new leader counts from
/// its own first check. Used only on the pump.
/// </summary>
internal sealed class RetentionPause
{
    private const long WritingMsMax = 3_600_000;

    private (long? RecoveredAtMs, Term Term, long Batches, long AtMs) _lastCheck;

    /// <summary>The log end at the last check before producers resumed.</summary>
    private Offset _idleEnd;

    /// <summary>The sum of the intervals within a term that have a write; null until after the first.</summary>
    private long? _writingMs;
    private bool _hasEnded;

    /// <summary>Call at each retention check.</summary>
    /// <param name="settings">The topic's settings.</param>
    /// <param name="term">The current term.</param>
    /// <param name="batches">The number of producers' batches that this replica has appended.</param>
    /// <param name="logEnd">The log end offset.</param>
    /// <param name="excessEnd">The end of the records that exceed <c>retention.bytes</c>; null for none.</param>
    /// <param name="nowMs">The current time.</param>
    internal bool Check(
        PartitionSettings settings,
        Term term,
        long batches,
        Offset logEnd,
        Offset? excessEnd,
        long nowMs
    )
    {
        // A recovery far in the future comes from a wrong clock.
        if (settings.RecoveredAtMs is not { } atMs || Math.Abs(nowMs - atMs) >= TopicSettings.RetentionPauseMsMax)
            return false;
        if (_lastCheck.RecoveredAtMs != atMs)
            (_writingMs, _hasEnded) = (null, false);
        else if (_lastCheck.Batches != batches)
            _writingMs = _writingMs + (_lastCheck.Term == term ? nowMs - _lastCheck.AtMs : 0) ?? 0;
        _lastCheck = (atMs, term, batches, nowMs);
        if (_writingMs is null)
            _idleEnd = logEnd;
        var writingMsMax = settings.RetentionMs < 0 ? WritingMsMax : Math.Min(settings.RetentionMs, WritingMsMax);
        _hasEnded |= _writingMs >= writingMsMax || excessEnd > _idleEnd;
        return !_hasEnded;
    }
}
