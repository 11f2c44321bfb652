using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Replication.Producers;
using RaftLog.Replication.Replicas;

namespace RaftLog.Replication.Writing;

/// <summary>Tracks one produced batch from the mailbox to its response.</summary>
internal sealed class PendingProduce(
    ProduceQueue queue,
    ProducedBatch batch,
    AckLevel acks,
    IProduceObserver? observer,
    int slot
) : ReplicaOperation, IDeferred
{
    private Payload? _payload = batch.Payload;
    private ProduceOutcome _outcome;
    private bool _isPaused;

    internal ProducedBatch Batch { get; } = batch;

    internal AckLevel Acks => acks;

    /// <summary>The index whose commit the batch waits for. For a duplicate, the original batch's index.</summary>
    internal LogIndex Index { get; private set; }

    internal Offset BaseOffset { get; private set; } = new(-1);

    internal long LogAppendTimeMs { get; private set; } = -1;

    /// <summary>True if the batch had already been appended earlier.</summary>
    internal bool IsDuplicate { get; private set; }

    /// <summary>The monotonic timestamp when the batch was posted, for metrics.</summary>
    internal long PostedAt { get; set; }

    /// <summary>The monotonic timestamp when the batch was appended, for metrics.</summary>
    internal long AppendedAt { get; set; }

    internal ProduceTimes Times { get; set; }

    /// <summary>The term in which the coordinator verified the batch's transaction; null if unverified.</summary>
    internal Term? VerifiedIn { get; set; }

    internal bool HasResponse { get; private set; }

    /// <summary>False once the produce request has timed out.</summary>
    internal bool IsAwaited => observer is null || observer.IsAwaited(slot);

    internal Payload TakePayload()
    {
        var payload = _payload!;
        _payload = null;
        return payload;
    }

    internal void StampAppendTime(long timeMs)
    {
        // _payload is not null: TakePayload has not run yet.
        RecordBatch.StampLogAppendTime(_payload!.Span, timeMs);
        LogAppendTimeMs = timeMs;
    }

    /// <summary>
    /// Records the append, and stamps the base offset and leader epoch into the batch, outside its CRC.
    /// </summary>
    internal void Appended(in LogEntry entry)
    {
        (Index, BaseOffset) = (entry.Index, entry.BaseOffset);
        // Payload is not null: a data entry always has a payload.
        var batch = entry.Payload!.Span;
        RecordBatch.StampBaseOffset(batch, entry.BaseOffset);
        RecordBatch.StampLeaderEpoch(batch, entry.Term);
    }

    internal void MarkDuplicate(in BatchMetadata original) =>
        (IsDuplicate, Index, BaseOffset, LogAppendTimeMs) = (
            true,
            original.Index,
            original.BaseOffset,
            original.LogAppendTimeMs
        );

    /// <summary>Pauses or resumes reading from the producer's connection.</summary>
    internal void Pause(bool isPaused)
    {
        if (isPaused == _isPaused)
            return;
        _isPaused = isPaused;
        observer?.Paused(slot, isPaused);
    }

    /// <summary>Releases the payload of a batch that will not be appended.</summary>
    internal void ReleasePayload()
    {
        _payload?.Release();
        _payload = null;
    }

    /// <summary>Sets the outcome, which <see cref="Deliver"/> passes to the observer.</summary>
    internal void SetOutcome(in ProduceOutcome outcome)
    {
        ReleasePayload();
        HasResponse = true;
        _outcome = outcome;
    }

    internal override void Execute() => queue.Arrived(this);

    internal override void Abandon() => queue.Abandon(this);

    internal override void OnException() => Abandon();

    public void Deliver() => observer?.Produced(slot, _outcome);
}
