using RaftLog.Primitives;

namespace RaftLog.Storage.Log;

/// <content>Segment rolling, and segment metadata for retention.</content>
public sealed partial class PartitionLog
{
    /// <summary>The segments' metadata for retention, oldest first.</summary>
    public SegmentBoundary[] SegmentBoundaries
    {
        get
        {
            lock (_state.Gate)
            {
                var boundaries = new SegmentBoundary[_state.Segments.Length];
                var nextCreatedMs = long.MaxValue;
                for (var i = boundaries.Length - 1; i >= 0; i--)
                {
                    var segment = _state.Segments[i];
                    boundaries[i] = new SegmentBoundary(
                        segment.FirstIndex,
                        segment.BaseOffset,
                        segment.LogicalBytes,
                        segment.MaxTimestampMs,
                        segment.LastAppendTimeMs
                    )
                    {
                        NewestTimeMs = segment.NewestTimeMs(nextCreatedMs),
                        HasSnapshot = segment.HasSnapshot,
                        CreatedTimeMs = segment.CreatedTimeMs,
                        IsRewritten = segment.IsRewritten,
                    };
                    if (segment.CreatedTimeMs > 0)
                        nextCreatedMs = Math.Min(nextCreatedMs, segment.CreatedTimeMs);
                }

                return boundaries;
            }
        }
    }

    /// <summary>The first index of the active segment (pump).</summary>
    public LogIndex LastSegmentIndex => _state.ActiveSegment.FirstIndex;

    /// <summary>
    /// The size in bytes of the segments after the latest snapshot, or of all segments if there is no snapshot.
    /// </summary>
    public long BytesSinceSnapshot
    {
        get
        {
            lock (_state.Gate)
            {
                var bytes = 0L;
                for (var i = _state.Segments.Length - 1; i >= 0; i--)
                {
                    bytes += _state.Segments[i].LogicalBytes;
                    if (_state.Segments[i].HasSnapshot)
                        break;
                }

                return bytes;
            }
        }
    }

    /// <summary>
    /// True until the active segment has its first batch, whose timestamp determines the segment's age (pump).
    /// </summary>
    public bool AwaitsFirstBatch
    {
        get
        {
            lock (_state.Gate)
                return _state.ActiveSegment.FirstTimestampMs is null;
        }
    }

    /// <summary>
    /// True if the segment's size, age or index size requires a <see cref="Roll"/> before the next append (pump).
    /// </summary>
    /// <param name="payloadBytes">
    /// The entry's payload size, plus the full size of any entries that will be appended before it.
    /// </param>
    /// <param name="nowMs">The wall clock, for the segment's age.</param>
    /// <param name="trimsWholeLog">
    /// True if the entry makes all earlier entries obsolete. Rolling lets their segments be deleted.
    /// </param>
    /// <param name="timestampMs">
    /// The batch's largest timestamp; -1 if its records have none; null if the entry is not a batch.
    /// </param>
    public bool ShouldRollBefore(long payloadBytes, long nowMs, bool trimsWholeLog = false, long? timestampMs = null)
    {
        lock (_state.Gate)
        {
            var active = _state.ActiveSegment;
            if (LastIndex < active.FirstIndex)
                return false;
            if (trimsWholeLog)
                return true;
            if (active.LogicalBytes + EntryHeaderBytes + payloadBytes > _options.Current.SegmentBytes)
                return true;
            if (active.Index is { } index && index.EncodedBytes >= _options.Current.SegmentIndexBytes)
                return true;
            return RollAge.IsReached(active, Group, _options.Current, timestampMs, nowMs);
        }
    }

    /// <summary>
    /// Starts a new segment after <see cref="LastIndex"/>, with a snapshot of the state at that index (pump). The
    /// snapshot is durable before the segment is used. <see cref="TrimTo"/> may then drop the earlier segments.
    /// </summary>
    /// <param name="snapshotState">The state machine's bytes; not copied, so they must not change.</param>
    /// <param name="configuration">
    /// The configuration in force at that index; null to take it from the log's entries.
    /// </param>
    /// <param name="nowMs">The wall clock, for the new segment's age.</param>
    public void Roll(ReadOnlyMemory<byte> snapshotState, ConfigurationEntry? configuration, long nowMs)
    {
        lock (_state.Gate)
        {
            var snapshot = new LogSnapshot
            {
                LastIndex = LastIndex,
                LastTerm = LastTerm,
                EndOffset = EndOffset,
                Epochs = _state.Epochs,
                Configurations = LastConfigurations(configuration),
                State = snapshotState,
            };
            Begin(snapshot, nowMs);
        }

        _services.Scheduler.Schedule(this);
    }

    /// <summary>
    /// Starts a new segment after <see cref="LastIndex"/> without a snapshot (pump). Used when the snapshot would be
    /// larger than <see cref="BytesSinceSnapshot"/>. The log cannot be trimmed to this segment, and recovery also
    /// replays the previous segment.
    /// </summary>
    public void RollWithoutSnapshot(long nowMs)
    {
        lock (_state.Gate)
            Begin(snapshot: null, nowMs);
        _services.Scheduler.Schedule(this);
    }

    /// <summary>Starts the next segment, with an optional snapshot. The caller must hold the log's lock.</summary>
    private void Begin(LogSnapshot? snapshot, long nowMs)
    {
        CheckWritable();
        Invariant.Check(LastIndex >= _state.ActiveSegment.FirstIndex);
        var next = new Segment
        {
            FirstIndex = LastIndex + 1,
            BaseOffset = EndOffset,
            PreviousTerm = LastTerm,
            CreatedTimeMs = nowMs,
            HasSnapshot = snapshot is not null,
        };
        _state.Segments = [.. _state.Segments, next];
        _state.Queue.Add(new RollOperation(next, snapshot));
    }
}
