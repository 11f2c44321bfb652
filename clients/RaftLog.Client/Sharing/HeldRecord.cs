using System.Diagnostics.CodeAnalysis;
using RaftLog.Client.Consuming;

namespace RaftLog.Client.Sharing;

/// <summary>
/// An offset that this member has locked. The application acknowledges it; the flow's loop owns the rest.
/// </summary>
[SuppressMessage(
    "Design",
    "CA1001",
    Justification = "The token source has no timer, and its token may outlive the lock."
)]
internal sealed class HeldRecord(GroupPartition partition, long offset, int deliveryCount, AsyncSignal changed)
{
    private readonly TaskCompletionSource<bool> _confirmed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _lockLost = new();
    private Acknowledgement? _acknowledgement;
    private long _begunAtTicks = -1;
    private volatile bool _isInHandler;

    internal GroupPartition Partition => partition;

    internal long Offset => offset;

    internal int DeliveryCount => deliveryCount;

    /// <summary>
    /// Null for a gap, because Kafka also locks transaction markers and compacted offsets. Also null for a record that
    /// was released because it could not be decoded.
    /// </summary>
    internal ConsumedRecord<byte[], byte[]>? Record { get; set; }

    internal Acknowledgement? Acknowledgement => Volatile.Read(ref _acknowledgement);

    internal Task<bool> Confirmed => _confirmed.Task;

    internal CancellationToken LockLost => _lockLost.Token;

    /// <summary>The start of the current attempt on the flow's clock; null while the record waits.</summary>
    internal TimeSpan? BegunAt
    {
        get => Volatile.Read(ref _begunAtTicks) is >= 0 and var ticks ? new TimeSpan(ticks) : null;
        set => Volatile.Write(ref _begunAtTicks, value?.Ticks ?? -1);
    }

    /// <summary>The time of the acquisition or the last renewal.</summary>
    internal TimeSpan LockedAt { get; set; }

    /// <summary>The group's lock duration at <see cref="LockedAt"/>. A change affects only later locks.</summary>
    internal TimeSpan? LockDuration { get; set; }

    internal bool MayRenew { get; set; } = true;

    /// <summary>
    /// True to acknowledge this record alone, after the broker has rejected a request with several records.
    /// </summary>
    internal bool IsIsolated { get; set; }

    /// <summary>True if the record has an outcome to send.</summary>
    internal bool IsSettled => Record is null || Acknowledgement is not null;

    /// <summary>True while the record counts towards the consumer's concurrency.</summary>
    internal bool IsOccupying => _isInHandler || !(IsSettled || Confirmed.IsCompleted);

    internal void SetInHandler(bool isInHandler)
    {
        _isInHandler = isInHandler;
        if (!isInHandler)
            changed.Set();
    }

    /// <summary>Returns false if the record is already acknowledged.</summary>
    internal bool TryAcknowledge(Acknowledgement acknowledgement)
    {
        if (Interlocked.CompareExchange(ref _acknowledgement, acknowledgement, null) is not null)
            return false;
        changed.Set();
        return true;
    }

    internal void Confirm() => _confirmed.TrySetResult(true);

    internal void Lose(Exception? error = null)
    {
        if (error is null ? _confirmed.TrySetResult(false) : _confirmed.TrySetException(error))
            _ = _lockLost.CancelAsync();
    }
}
