using System.Buffers;
using RaftLog.Primitives;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// A state machine whose log holds no Kafka records. Its log is never trimmed by offset or compacted, and its replay
/// needs every entry.
/// </summary>
public abstract class RecordlessState : IReplicatedState
{
    /// <inheritdoc/>
    public bool MayLackEntries => false;

    /// <inheritdoc/>
    public Offset CleanedByAll => Offset.Zero;

    /// <inheritdoc/>
    public Offset CompactionEnd => Offset.Zero;

    /// <inheritdoc/>
    public long SnapshotBytes => 0;

    /// <inheritdoc/>
    public bool TrimsWholeLog(EntryKind kind, ReadOnlySpan<byte> payload, Offset endOffset) => false;

    /// <inheritdoc/>
    public void OnRecordsSkipped(Offset from)
    {
        // There are no records to skip.
    }

    /// <inheritdoc/>
    public bool HasSkippedRecords(Offset from) => false;

    /// <inheritdoc/>
    public abstract void Replay(in LogEntry entry, ReadOnlySpan<byte> payload);

    /// <inheritdoc/>
    public abstract void WriteSnapshot(IBufferWriter<byte> output);

    /// <inheritdoc/>
    public abstract void Restore(LogIndex lastIndex, ReadOnlySpan<byte> snapshot);

    void IReplicatedState.Committed(LogIndex index) => OnCommitted(index);

    /// <inheritdoc cref="IReplicatedState.Committed"/>
    protected abstract void OnCommitted(LogIndex index);
}
