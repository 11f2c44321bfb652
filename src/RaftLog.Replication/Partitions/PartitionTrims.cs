using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.State;
using RaftLog.Replication.Tiering;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Partitions;

/// <summary>
/// Advances the log start offset through committed trim entries, so that every replica drops the same records (ADR
/// 0007), and deletes the segments below it. Used only on the pump, except through <see cref="ILogTrimmer"/>.
/// </summary>
internal sealed class PartitionTrims(
    PublishedPartition partition,
    ReplicatedLog log,
    ReplicaPump pump,
    ReplicatedCommands commands,
    TrimNotices notices,
    PartitionState state,
    ILogger logger
) : ILogTrimmer
{
    private readonly PartitionLog _log = log.Store;
    private long _verifiedEnd;
    private bool _isDeletionPending;

    // The log start and last segment at the last complete check. No more segments can be deleted until either changes.
    private (Offset LogStart, LogIndex LastSegment) _settled;

    public Offset VerifiedEnd
    {
        get => new(Volatile.Read(ref _verifiedEnd));
        set => Volatile.Write(ref _verifiedEnd, value.Value);
    }

    /// <summary>True while a trim is appended but not committed.</summary>
    internal bool IsInProgress => state.PendingLogStartOffset > state.LogStartOffset;

    public Task<TrimOutcome> TrimAsync(Offset before, string reason)
    {
        var decided = ReadStatus.Ok;
        return commands.SubmitAsync(
            Decide,
            outcome => new TrimOutcome(StatusOf(outcome), partition.Status.LogStartOffset),
            freesSpace: true
        );

        byte[]? Decide(long nowMs)
        {
            var target = before.Value == -1 ? log.HighWatermark : before;

            // A new leader's high watermark may be too low, so the client must retry.
            if (target > log.HighWatermark || target.Value < 0)
                decided = log.CanServe ? ReadStatus.OffsetOutOfRange : ReadStatus.NotLeader;
            return decided != ReadStatus.Ok || target <= partition.Status.LogStartOffset ? null : Begin(target, reason);
        }

        ReadStatus StatusOf(CommandOutcome outcome) =>
            outcome switch
            {
                CommandOutcome.Committed => decided,
                CommandOutcome.NotLeader => ReadStatus.NotLeader,
                CommandOutcome.StorageError => ReadStatus.StorageError,
                CommandOutcome.Closed => ReadStatus.Closed,
                _ => throw new InvariantBrokenException($"Unknown outcome {outcome}."),
            };
    }

    /// <summary>
    /// Logs a deletion of records, and returns the command to append for it. Every trim is created here.
    /// </summary>
    internal byte[] Begin(Offset logStart, string reason)
    {
        var from = Offset.Max(partition.Status.LogStartOffset, state.PendingLogStartOffset);
        if (from < logStart)
            Log.DeletingRecords(logger, from, logStart - 1, partition.Name, reason);
        return TrimCommand.ToBytes(logStart);
    }

    internal void Ticked() =>
        notices.Ticked(Offset.Max(state.LogStartOffset, VerifiedEnd), state.PendingLogStartOffset);

    public void PostDropSegments() => pump.Post(DropSegments);

    /// <summary>
    /// Deletes the committed segments that are entirely trimmed or evicted, up to the last segment boundary
    /// with a snapshot.
    /// </summary>
    internal void DropSegments()
    {
        _isDeletionPending = false;
        if (state.Remote.HasPendingEviction)
        {
            var synced = _log.Options.SyncMode == SyncMode.Durable ? _log.AckableIndex : _log.Synced?.SyncedIndex;
            state.Remote.Durable(LogIndex.Min(log.CommitIndex, synced ?? LogIndex.Zero));
        }

        var localStart = Offset.Max(Offset.Max(state.LogStartOffset, notices.LogStartOffset), VerifiedEnd);

        // If the two offsets are equal, the log may still start with segments that have no records.
        if (localStart < _log.FirstOffset || localStart == Offset.Zero)
            return;
        var current = (localStart, _log.LastSegmentIndex);
        if (_settled == current)
            return;
        var boundary = _log.FirstIndex;
        var awaitsCommit = false;
        foreach (var segment in _log.SegmentBoundaries)
        {
            if (segment.BaseOffset > localStart)
                break;
            awaitsCommit = segment.FirstIndex - 1 > log.CommitIndex;
            if (awaitsCommit)
                break;
            if (!segment.HasSnapshot)
                continue;

            // A segment's snapshot is guaranteed to be on disk only once a later entry is on disk.
            _isDeletionPending = segment.FirstIndex > _log.AckableIndex;
            if (_isDeletionPending)
                break;
            boundary = segment.FirstIndex;
        }

        if (boundary > _log.FirstIndex)
            _log.TrimTo(boundary);
        if (!_isDeletionPending && !awaitsCommit)
            _settled = current;
    }

    /// <summary>
    /// Deletes the segments that waited for a flush or a notice. Called at the end of each pump round.
    /// </summary>
    internal void RoundEnded()
    {
        if ((_isDeletionPending || notices.LogStartOffset > _log.FirstOffset) && !log.IsStopped)
            DropSegments();
    }
}
