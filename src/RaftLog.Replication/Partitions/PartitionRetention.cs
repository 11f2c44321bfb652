using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Shares.Delivery;
using RaftLog.Replication.Tiering;
using RaftLog.Replication.Writing;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Partitions;

/// <summary>
/// Applies size- and time-based retention to whole segments. Time-based retention includes the active segment once
/// all its records have expired. A segment's age is the leader's clock minus its newest timestamp, so a future
/// timestamp also retains all later segments. Time-based retention is skipped while the clock is untrusted
/// (<see cref="ClockGuard"/>). Used only on the pump.
/// </summary>
internal sealed class PartitionRetention(
    PublishedPartition partition,
    ReplicatedLog log,
    PartitionState state,
    ProduceQueue produces,
    PartitionTrims trims,
    PartitionShares shares,
    ClockGuard clock,
    ILogger logger
)
{
    private readonly PartitionLog _log = log.Store;
    private readonly RetentionPause _pause = new();
    private LogIndex _warnedOfFuture;
    private long? _loggedRecoveryMs;

    private bool IsOutOfSpace => log.Health == ReplicaHealth.DiskFull || log.LacksSpaceToCommit;

    /// <summary>Returns the trim command for the records that exceed the limits, or null.</summary>
    internal byte[]? Decide(long nowMs)
    {
        var settings = partition.Settings;

        // A mirror's log start offset follows its source's.
        if (!settings.DeletesOldSegments || state.Mirror.IsReadOnly(settings.IsMirrored, _log.EndOffset))
            return null;
        var newStart = shares.LimitRetention(LimitAfterRecovery(ExpiredEnd(settings, nowMs), nowMs), settings);
        if (newStart <= Offset.Max(partition.Status.LogStartOffset, state.PendingLogStartOffset))
            return null;
        var reason =
            ExpiredEnd(settings with { RetentionBytes = -1 }, nowMs) >= newStart
                ? $"they are older than retention.ms={settings.RetentionMs}"
                : $"the partition exceeds retention.bytes={settings.RetentionBytes}";
        return trims.Begin(newStart, reason);
    }

    /// <summary>Applies the pause after a recovery, unless a replica's disk is low on space.</summary>
    private Offset LimitAfterRecovery(Offset expiredEnd, long nowMs)
    {
        var settings = partition.Settings;
        if (settings.RecoveredAtMs is null)
            return expiredEnd;
        var start = state.FirstReadable(_log.FirstOffset);
        var sizeLimit = ExpiredEnd(settings with { RetentionMs = -1 }, nowMs);
        var excessEnd = sizeLimit > start ? sizeLimit : (Offset?)null;
        var isPaused = _pause.Check(settings, log.Term, produces.AppendedBatches, _log.EndOffset, excessEnd, nowMs);
        if (!isPaused || IsOutOfSpace || log.WorstSpaceLevel != SpaceLevel.Sufficient)
            return expiredEnd;
        if (start < expiredEnd && _loggedRecoveryMs != settings.RecoveredAtMs)
        {
            _loggedRecoveryMs = settings.RecoveredAtMs;
            Log.RetentionPaused(logger, partition.Name, expiredEnd);
        }

        return start;
    }

    private Offset ExpiredEnd(PartitionSettings settings, long nowMs)
    {
        var end = state.FirstReadable(_log.FirstOffset);
        if (end < _log.FirstOffset)
        {
            var evicted = new TieredRetention(
                state.Remote.Catalog,
                _log.SegmentBoundaries,
                _log.EndOffset,
                clock.IfTrusted(nowMs)
            );
            end = evicted.LogStart(settings.RetentionMs, settings.RetentionBytes, end, CommandBytesFrom);
        }

        // Segments expire only after all evicted records.
        return end >= _log.FirstOffset ? Offset.Max(end, RetentionStart(settings, nowMs)) : end;
    }

    private Offset RetentionStart(PartitionSettings settings, long nowMs)
    {
        var highWatermark = log.HighWatermark;
        var checksAge = settings.RetentionMs >= 0 && clock.IsTrusted;
        var laterBytes = _log.Bytes;
        var start = _log.FirstOffset;
        var segments = _log.SegmentBoundaries;
        for (var i = 0; i < segments.Length; i++)
        {
            var segment = segments[i];
            var isActive = i + 1 == segments.Length;
            var end = isActive ? _log.EndOffset : segments[i + 1].BaseOffset;

            // On a full disk, the last records may be unable to commit until a trim is proposed. Trim up to the
            // high watermark instead of waiting for those records.
            if (IsOutOfSpace)
                end = Offset.Min(end, highWatermark);
            if (end > highWatermark)
                break;
            var isTooOld =
                checksAge && segment.NewestTimeMs >= 0 && nowMs - segment.NewestTimeMs > settings.RetentionMs;
            laterBytes -= segment.Bytes;
            var exceedsSize =
                !isActive
                && settings.RetentionBytes >= 0
                && Math.Max(0, laterBytes - CommandBytesFrom(segments[i + 1].FirstIndex)) >= settings.RetentionBytes;

            // A segment without records was started by a trim and does not block retention.
            if (!isTooOld && !exceedsSize && end > segment.BaseOffset)
            {
                if (checksAge && !isActive)
                    WarnOfFutureTimestamp(segment, nowMs);
                break;
            }

            start = end;
        }

        return start;
    }

    /// <summary>
    /// Logs that a future timestamp keeps time-based retention from deleting a segment, so that an operator can find
    /// the reason. Logs once per segment.
    /// </summary>
    private void WarnOfFutureTimestamp(in SegmentBoundary segment, long nowMs)
    {
        if (segment.NewestTimeMs - nowMs <= ClockGuard.SkewMsMax || segment.FirstIndex == _warnedOfFuture)
            return;
        _warnedOfFuture = segment.FirstIndex;
        Log.RecordsOfTheFuture(logger, partition.Name, segment.BaseOffset, segment.NewestTimeMs);
    }

    /// <summary>Returns the size of the commands at and after an index, unless compaction dropped them.</summary>
    private long CommandBytesFrom(LogIndex index)
    {
        if (partition.Settings.Compaction is not null)
        {
            var segments = _log.SegmentBoundaries;
            var firstDirty = Array.FindLastIndex(segments, static segment => segment.IsRewritten) + 1;
            index = LogIndex.Max(index, segments[Math.Min(firstDirty, segments.Length - 1)].FirstIndex);
        }

        return state.CommandSizes.BytesFrom(index);
    }
}
