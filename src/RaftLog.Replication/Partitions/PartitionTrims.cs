using RaftLog.Primitives;
using RaftLog.Replication.Replicas;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Partitions;

/// <summary>
/// Moves a log's start by committed entries, so that every replica forgets the same records (ADR 0007), and drops the segments that lie before it. For
/// the pump only, unless a member says otherwise.
/// </summary>
internal sealed class PartitionTrims(Partition partition, RaftReplica replica, PartitionState state, ReplicationServices services)
{
    /// <summary>What clocks may differ by; Kafka's default for <c>message.timestamp.after.max.ms</c>.</summary>
    internal const long FutureMsMax = 3600 * 1000;

    private readonly PartitionLog _log = replica.Store;
    private LogIndex _warnedOfFuture;
    private bool _isOwed;

    // The log start and the last segment when it was last clear that nothing more can go before one of them moves.
    private (Offset LogStart, LogIndex LastSegment) _settled;

    /// <summary>Moves the log's start to <paramref name="before"/> (exclusive end of what goes); -1 stands for the high watermark (KP-37). Any thread.</summary>
    internal Task<TrimOutcome> TrimAsync(Offset before)
    {
        var decision = new TrimDecision(partition, services.Payloads, before);
        replica.Decisions.Submit(decision);
        return decision.Task;
    }

    /// <summary>Looks for whole segments that retention no longer keeps, and trims them by a committed entry. Only a leader does. Any thread.</summary>
    /// <returns>Completes when that is committed, or cannot be.</returns>
    internal Task EnforceRetentionAsync()
    {
        var decision = new RetentionDecision(this, partition, services);
        replica.Decisions.Submit(decision);
        return decision.Task;
    }

    /// <summary>Drops the segments that lie wholly before the log start and the commit; up to the last boundary that has a snapshot.</summary>
    internal void DropSegments()
    {
        _isOwed = false;
        if (state.LogStartOffset <= _log.FirstOffset) return;
        var current = (state.LogStartOffset, _log.LastSegmentIndex);
        if (_settled == current) return;
        var boundary = _log.FirstIndex;
        var awaitsCommit = false;
        foreach (var segment in _log.SegmentBoundaries)
        {
            if (segment.BaseOffset > state.LogStartOffset) break;
            awaitsCommit = segment.FirstIndex - 1 > replica.CommitIndex;
            if (awaitsCommit) break;
            if (!segment.HasSnapshot) continue;

            // A segment's snapshot is certainly on the disk once a later entry is.
            _isOwed = segment.FirstIndex > _log.AckableIndex;
            if (_isOwed) break;
            boundary = segment.FirstIndex;
        }

        if (boundary > _log.FirstIndex) _log.TrimTo(boundary);
        if (!_isOwed && !awaitsCommit) _settled = current;
    }

    /// <summary>At the end of each round: something more may be on the disk.</summary>
    internal void RoundEnded()
    {
        if (_isOwed && replica.Health < PartitionHealth.Failed) DropSegments();
    }

    /// <summary>Logs once for each segment why retention by age stops there, so that an operator can find the reason.</summary>
    private void WarnOfFuture(in SegmentBoundary segment, long nowMs)
    {
        if (segment.NewestTimeMs - nowMs <= FutureMsMax || segment.FirstIndex == _warnedOfFuture) return;
        _warnedOfFuture = segment.FirstIndex;
        Log.RecordsOfTheFuture(services.Logger, partition.Name, segment.BaseOffset, segment.NewestTimeMs);
    }

    private sealed class TrimDecision(Partition partition, PayloadPool payloads, Offset before) : ReplicatedCommand
    {
        private readonly TaskCompletionSource<TrimOutcome> _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private bool _isOutOfRange;

        internal Task<TrimOutcome> Task => _completion.Task;

        protected internal override Payload? Decide(long nowMs)
        {
            var highWatermark = partition.Replica.HighWatermark;
            var target = before.Value == -1 ? highWatermark : before;
            _isOutOfRange = target > highWatermark || target.Value < 0;
            if (_isOutOfRange || target <= partition.Status.LogStartOffset) return null;
            return TrimCommand.Write(payloads, target);
        }

        protected internal override void Completed(CommandOutcome outcome)
        {
            var status = outcome switch
            {
                CommandOutcome.Committed => _isOutOfRange ? ReadStatus.OffsetOutOfRange : ReadStatus.Ok,
                CommandOutcome.NotLeader => ReadStatus.NotLeader,
                CommandOutcome.StorageError => ReadStatus.StorageError,
                CommandOutcome.Closed => ReadStatus.Closed,
                _ => throw new InvariantBrokenException($"Unknown outcome {outcome}."),
            };
            _completion.TrySetResult(new TrimOutcome(status, partition.Status.LogStartOffset));
        }
    }

    /// <summary>
    /// Retention by size and age of whole segments; by age also of the one that is written to, once everything in it is too old. Ages compare the
    /// leader's clock with the newest record of a segment, which may lie in the future and then keeps what follows as well; the leader does not judge
    /// by age while its clock cannot be trusted (<see cref="ReplicationServices.IsClockTrusted"/>).
    /// </summary>
    private sealed class RetentionDecision(PartitionTrims trims, Partition partition, ReplicationServices services) : ReplicatedCommand
    {
        private readonly TaskCompletionSource _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal Task Task => _completion.Task;

        protected internal override Payload? Decide(long nowMs)
        {
            var settings = partition.Settings;
            if (!settings.DeletesOldSegments) return null;
            var newStart = RetentionStart(settings, nowMs);
            return newStart > partition.Status.LogStartOffset ? TrimCommand.Write(services.Payloads, newStart) : null;
        }

        /// <summary>However it ended, the next sweep decides anew.</summary>
        protected internal override void Completed(CommandOutcome outcome) => _completion.TrySetResult();

        private Offset RetentionStart(PartitionSettings settings, long nowMs)
        {
            var log = partition.Replica.Store;
            var highWatermark = partition.Replica.HighWatermark;
            var judgesAge = settings.RetentionMs >= 0 && services.IsClockTrusted;
            var excess = settings.RetentionBytes >= 0 ? log.Bytes - settings.RetentionBytes : 0;
            var start = log.FirstOffset;
            var segments = log.SegmentBoundaries;
            for (var i = 0; i < segments.Length; i++)
            {
                var segment = segments[i];
                var isActive = i + 1 == segments.Length;
                var end = isActive ? log.EndOffset : segments[i + 1].BaseOffset;

                // On a full disk the last records may commit only together with a trim.
                if (partition.Replica.Health == PartitionHealth.DiskFull) end = Offset.Min(end, highWatermark);
                if (end > highWatermark) break;
                var isTooOld = judgesAge && segment.NewestTimeMs >= 0 && nowMs - segment.NewestTimeMs > settings.RetentionMs;
                var isTooMuch = !isActive && excess >= segment.Bytes && segment.Bytes > 0;

                // One without records was begun by a trim, and is in nobody's way.
                if (!isTooOld && !isTooMuch && end > segment.BaseOffset)
                {
                    if (judgesAge && !isActive) trims.WarnOfFuture(segment, nowMs);
                    break;
                }

                excess -= segment.Bytes;
                start = end;
            }

            return start;
        }
    }
}
