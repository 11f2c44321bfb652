using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Replication.Replicas;

namespace RaftLog.Replication.Partitions;

/// <summary>One produced batch from the mailbox to its answer. Recycled, so that a steady stream allocates nothing.</summary>
internal sealed class PendingProduce(ProduceQueue queue) : ReplicaOperation, IDeferred
{
    private IProduceObserver? _observer;
    private Payload? _payload;
    private ProduceOutcome _outcome;
    private int _slot;
    private bool _isPaused;

    internal ProducedBatch Batch { get; private set; }

    internal AckLevel Acks { get; private set; }

    /// <summary>The entry it waits for: its own, or its original's.</summary>
    internal LogIndex Index { get; private set; }

    internal Offset BaseOffset { get; private set; }

    internal long LogAppendTimeMs { get; private set; }

    /// <summary>True when nothing was appended, because the batch had been before.</summary>
    internal bool IsDuplicate { get; private set; }

    /// <summary>When it was posted, by the monotonic clock; for metrics.</summary>
    internal long PostedAt { get; set; }

    /// <summary>When it was appended, likewise.</summary>
    internal long AppendedAt { get; set; }

    internal ProduceTimes Times { get; set; }

    /// <summary>The term in which its coordinator has allowed it to open a transaction; null when it has not.</summary>
    internal Term? VerifiedIn { get; set; }

    internal bool IsAnswered { get; private set; }

    /// <summary>False once its producer has been told that it took too long.</summary>
    internal bool IsAwaited => _observer is null || _observer.IsAwaited(_slot);

    internal void Start(in ProducedBatch batch, AckLevel acks, IProduceObserver? observer, int slot)
    {
        Batch = batch;
        Acks = acks;
        BaseOffset = new Offset(-1);
        IsDuplicate = false;
        VerifiedIn = null;
        Times = default;
        LogAppendTimeMs = -1;
        IsAnswered = false;
        _payload = batch.Payload;
        _observer = observer;
        _slot = slot;
    }

    internal Payload TakePayload()
    {
        var payload = _payload!;
        _payload = null;
        return payload;
    }

    internal void StampAppendTime(long timeMs)
    {
        RecordBatch.StampLogAppendTime(_payload!.Span, timeMs); // not taken yet
        LogAppendTimeMs = timeMs;
    }

    /// <summary>It has its place in the log: offset and epoch are stamped into the batch, outside its CRC.</summary>
    internal void Appended(in LogEntry entry)
    {
        (Index, BaseOffset) = (entry.Index, entry.BaseOffset);
        var batch = entry.Payload!.Span; // each batch has one
        RecordBatch.StampBaseOffset(batch, entry.BaseOffset);
        RecordBatch.StampLeaderEpoch(batch, entry.Term);
    }

    internal void AppendedBefore(in RememberedBatch original) =>
        (IsDuplicate, Index, BaseOffset, LogAppendTimeMs) = (true, original.Index, original.BaseOffset, original.LogAppendTimeMs);

    /// <summary>Tells the producer's connection to stop reading, or to go on.</summary>
    internal void Pause(bool isPaused)
    {
        if (isPaused == _isPaused) return;
        _isPaused = isPaused;
        _observer?.Paused(_slot, isPaused);
    }

    /// <summary>It will not be appended.</summary>
    internal void ReleasePayload()
    {
        _payload?.Release();
        _payload = null;
    }

    /// <summary>Sets how the batch ended. The producer is told after the round.</summary>
    internal void Answer(RaftReplica replica, in ProduceOutcome outcome)
    {
        ReleasePayload();
        IsAnswered = true;
        _outcome = outcome;
        replica.Defer(this);
    }

    internal override void Execute(RaftReplica replica) => queue.Arrived(this);

    internal override void Abandon(RaftReplica replica) =>
        queue.Answer(this, replica.Health == PartitionHealth.Closed ? ProduceStatus.Deleted : ProduceStatus.StorageError);

    internal override void Threw(RaftReplica replica)
    {
        if (!IsAnswered) Abandon(replica);
    }

    public void Deliver()
    {
        var (observer, slot, outcome) = (_observer, _slot, _outcome);
        _observer = null;
        Batch = default;
        queue.Recycle(this);
        observer?.Produced(slot, outcome);
    }
}
