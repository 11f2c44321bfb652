using RaftLog.Client.Sharing;

namespace RaftLog.Client;

/// <summary>The application's acknowledgement of a <see cref="ShareDelivery{TKey,TValue}"/>.</summary>
public enum ShareOutcome
{
    /// <summary>The record is not acknowledged yet.</summary>
    None = 0,

    /// <summary>The record was processed.</summary>
    Accepted = 1,

    /// <summary>The record should be delivered again.</summary>
    Released = 2,

    /// <summary>The record cannot be processed.</summary>
    Rejected = 3,
}

/// <summary>
/// One delivery of a record to a share consumer. The consumer renews the record's lock until the application accepts,
/// releases or rejects the record. Thread-safe.
/// </summary>
public sealed class ShareDelivery<TKey, TValue>
{
    private readonly HeldRecord? _held;

    /// <summary>The outcome of a delivery without a consumer.</summary>
    private int _outcome;

    /// <summary>Creates a delivery without a consumer, for unit tests. Its acknowledgement always succeeds.</summary>
    public ShareDelivery(ConsumedRecord<TKey, TValue> record, int deliveryCount) =>
        (Record, DeliveryCount) = (record, deliveryCount);

    internal ShareDelivery(ConsumedRecord<TKey, TValue> record, HeldRecord held)
        : this(record, held.DeliveryCount) => (_held, RawRecord) = (held, held.Record.GetValueOrDefault());

    /// <summary>The record.</summary>
    public ConsumedRecord<TKey, TValue> Record { get; }

    /// <summary>
    /// The number of this delivery, starting at 1. A change of the partition's leader can repeat a number.
    /// </summary>
    public int DeliveryCount { get; }

    /// <summary>
    /// Cancelled when the consumer learns that it has lost the lock, so that another member may get the record.
    /// </summary>
    public CancellationToken LockLost => _held?.LockLost ?? default;

    /// <summary>The application's acknowledgement so far.</summary>
    public ShareOutcome Outcome => _held?.Acknowledgement?.Outcome ?? (ShareOutcome)Volatile.Read(ref _outcome);

    /// <summary>The bytes of <see cref="Record"/>; the default for a delivery without a consumer.</summary>
    internal ConsumedRecord<byte[], byte[]> RawRecord { get; private init; }

    /// <summary>Returns the same delivery with another instance of its record.</summary>
    internal ShareDelivery<TKey, TValue> With(ConsumedRecord<TKey, TValue> record) =>
        _held is null ? new(record, DeliveryCount) : new(record, _held) { RawRecord = RawRecord };

    /// <summary>
    /// Reports that the record was processed. The acknowledgement is sent even if the task is not awaited.
    /// </summary>
    /// <returns>
    /// True once the broker has stored the outcome. False if the lock was lost; the record may then return.
    /// </returns>
    /// <exception cref="InvalidOperationException">The delivery is already acknowledged.</exception>
    public Task<bool> AcceptAsync() => AcknowledgeAsync(Acknowledgement.Accepted);

    /// <summary>
    /// Returns the record to the group. After its last allowed delivery, it becomes a dead letter instead.
    /// </summary>
    /// <param name="delay">
    /// The time until the next delivery; null for the group's retry backoff. Apache Kafka ignores it.
    /// </param>
    /// <param name="reason">
    /// The failure, for the dead letter. The broker keeps 512 bytes of it. Apache Kafka ignores it.
    /// </param>
    /// <exception cref="RaftLogException">The delay exceeds the topic's retention.</exception>
    /// <inheritdoc cref="AcceptAsync"/>
    public Task<bool> ReleaseAsync(TimeSpan? delay = null, string? reason = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(delay.GetValueOrDefault(), TimeSpan.Zero, nameof(delay));
        return AcknowledgeAsync(Acknowledgement.Failed(ShareOutcome.Released, reason, delay));
    }

    /// <summary>Sends the record to the group's dead-letter topic, or discards it if the group has none.</summary>
    /// <param name="reason">
    /// The failure, for the dead letter. The broker keeps 512 bytes of it. Apache Kafka ignores it.
    /// </param>
    /// <inheritdoc cref="AcceptAsync"/>
    public Task<bool> RejectAsync(string? reason) =>
        AcknowledgeAsync(Acknowledgement.Failed(ShareOutcome.Rejected, reason));

    /// <inheritdoc cref="RejectAsync(string)"/>
    public Task<bool> RejectAsync() => RejectAsync(reason: null);

    private bool TryAcknowledge(Acknowledgement acknowledgement) =>
        _held?.TryAcknowledge(acknowledgement)
        ?? Interlocked.CompareExchange(ref _outcome, (int)acknowledgement.Outcome, 0) == 0;

    private Task<bool> AcknowledgeAsync(Acknowledgement acknowledgement) =>
        TryAcknowledge(acknowledgement)
            ? _held?.Confirmed ?? Task.FromResult(true)
            : throw new InvalidOperationException(
                $"Offset {Record.Offset} of {Record.Topic}-{Record.Partition} is already acknowledged as {Outcome}."
            );
}
