using RaftLog.Primitives;

namespace RaftLog.Storage.Log;

/// <content>Where one segment ends and the next begins, and what retention is told of them.</content>
public sealed partial class PartitionLog
{
    /// <summary>The segments, oldest first: what retention decides by.</summary>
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
                        segment.FirstIndex, segment.BaseOffset, segment.LogicalBytes, segment.MaxTimestampMs, segment.LastAppendTimeMs)
                    {
                        NewestTimeMs = segment.NewestTimeMs(nextCreatedMs),
                        HasSnapshot = segment.HasSnapshot,
                        CreatedTimeMs = segment.CreatedTimeMs,
                        IsRewritten = segment.IsRewritten,
                    };
                    if (segment.CreatedTimeMs > 0) nextCreatedMs = Math.Min(nextCreatedMs, segment.CreatedTimeMs);
                }

                return boundaries;
            }
        }
    }

    /// <summary>The first index of the segment that is written to (pump).</summary>
    public LogIndex LastSegmentIndex => _state.ActiveSegment.FirstIndex;

    /// <summary>Size of the segments from the last one that begins with a snapshot on, in bytes; of all when none does.</summary>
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
                    if (_state.Segments[i].HasSnapshot) break;
                }

                return bytes;
            }
        }
    }

    /// <summary>True while the segment that is written to holds no batch, whose time would say how old the segment is (pump).</summary>
    public bool AwaitsFirstBatch
    {
        get { lock (_state.Gate) return _state.ActiveSegment.FirstTimestampMs is null; }
    }

    /// <summary>True when <see cref="Roll"/> should come before an entry is appended: size, age, or a full index (pump).</summary>
    /// <param name="payloadBytes">The entry's payload, with headers and payloads of entries that will be appended before it.</param>
    /// <param name="nowMs">The wall clock, for the segment's age.</param>
    /// <param name="forgetsAll">The entry does away with everything before it, which can be deleted once it is in segments of its own.</param>
    /// <param name="timestampMs">The largest record timestamp of the batch to append, -1 when its records have none; null for what is no batch.</param>
    public bool ShouldRollBefore(long payloadBytes, long nowMs, bool forgetsAll = false, long? timestampMs = null)
    {
        lock (_state.Gate)
        {
            var active = _state.ActiveSegment;
            if (LastIndex < active.FirstIndex) return false;
            if (forgetsAll) return true;
            if (active.LogicalBytes + EntryHeaderBytes + payloadBytes > _options.Current.SegmentBytes) return true;
            if (active.Index is { } index && index.EncodedBytes >= _options.Current.SegmentIndexBytes) return true;
            return RollAge.IsReached(active, Group, _options.Current, timestampMs, nowMs);
        }
    }

    /// <summary>
    /// Starts a new segment after <see cref="LastIndex"/>, behind a snapshot of the state as of that index (pump). The snapshot is durable
    /// before the segment is used; from then on <see cref="TrimTo"/> may drop what lies before.
    /// </summary>
    /// <param name="snapshotState">The state machine's bytes; not copied, so they must not change.</param>
    /// <param name="configuration">The configuration in force at that index; null when only the log's own entries tell.</param>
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
    /// Starts a new segment after <see cref="LastIndex"/> without a snapshot (pump): the log cannot be trimmed to it, and a start replays the segment
    /// before as well. For a state that is larger than what was appended since the last snapshot (<see cref="BytesSinceSnapshot"/>).
    /// </summary>
    public void RollWithoutSnapshot(long nowMs)
    {
        lock (_state.Gate) Begin(snapshot: null, nowMs);
        _services.Scheduler.Schedule(this);
    }

    /// <summary>Begins the next segment, behind a snapshot or without (with the gate held).</summary>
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
