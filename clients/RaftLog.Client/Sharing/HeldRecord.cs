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
    private volatile ShareOutcome _outcome;
    private volatile bool _isInHandler;

    internal GroupPartition Partition => partition;

    internal long Offset => offset;

    internal int DeliveryCount => deliveryCount;

    /// <summary>Null for a gap. Kafka also locks transaction markers and compacted offsets.</summary>
    internal ConsumedRecord<byte[], byte[]>? Record { get; set; }

    internal ShareOutcome Outcome => _outcome;

    internal long DelayMs { get; private set; } = -1;

    internal Task<bool> Confirmed => _confirmed.Task;

    internal CancellationToken LockLost => _lockLost.Token;

    /// <summary>The time of the acquisition, on the flow's clock.</summary>
    internal TimeSpan AcquiredAt { get; init; }

    /// <summary>The time of the acquisition or the last renewal.</summary>
    internal TimeSpan LockedAt { get; set; }

    internal bool MayRenew { get; set; } = true;

    /// <summary>
    /// True to acknowledge this record alone, after the broker has rejected a request with several records.
    /// </summary>
    internal bool IsIsolated { get; set; }

    /// <summary>True if the record has an outcome to send.</summary>
    internal bool IsSettled => Record is null || _outcome != ShareOutcome.None;

    /// <summary>True while the record counts towards the consumer's concurrency.</summary>
    internal bool IsOccupying => _isInHandler || !(IsSettled || Confirmed.IsCompleted);

    internal void SetInHandler(bool isInHandler)
    {
        _isInHandler = isInHandler;
        if (!isInHandler)
            changed.Set();
    }

    internal void Acknowledge(ShareOutcome outcome, TimeSpan? delay = null)
    {
        DelayMs = delay is { } time ? (long)Math.Ceiling(time.TotalMilliseconds) : -1;
        _outcome = outcome;
        changed.Set();
    }

    internal void Confirm() => _confirmed.TrySetResult(true);

    internal void Lose(Exception? error = null)
    {
        if (error is null ? _confirmed.TrySetResult(false) : _confirmed.TrySetException(error))
            _ = _lockLost.CancelAsync();
    }
}
