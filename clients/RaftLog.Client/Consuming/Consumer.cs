using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using RaftLog.Client.Consuming;

namespace RaftLog.Client;

/// <summary>
/// Consumes topics as a member of a consumer group, in which each partition is assigned to one consumer at a time.
/// Created by <see cref="RaftLogClient.CreateConsumer{TKey,TValue}"/>.
/// </summary>
/// <remarks>
/// Delivery is at least once. Requesting the next record acknowledges the previous record. If the loop exits through an
/// exception or <c>break</c>, its last record is redelivered.
/// </remarks>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public sealed partial class Consumer<TKey, TValue> : IRaftLogConsumer<TKey, TValue>
{
    private readonly ConsumerFlow _flow;
    private readonly IDeserializer<TKey> _keys;
    private readonly IDeserializer<TValue> _values;
    private readonly ConsumerTelemetry _telemetry;
    private readonly ILogger _log;
    private readonly bool _isExplicit;
    private readonly bool _isHosted;
    private volatile bool _hasAcknowledged;

    internal Consumer(
        ClientCore client,
        ConsumerSettings settings,
        IDeserializer<TKey> keys,
        IDeserializer<TValue> values
    )
    {
        (_keys, _values, _log) = (keys, values, ConsumerLog.Of(client));
        _flow = new ConsumerFlow(client, settings, unregister: () => client.Unregister(this));
        _telemetry = new ConsumerTelemetry(client.Options, settings.Group.GroupId);
        (_isExplicit, _isHosted) = (settings.AckMode == AckMode.Explicit, settings.Group.IsHosted);
    }

    /// <summary>The currently assigned partitions. A partition appears once its start offset is known.</summary>
    public IReadOnlyCollection<TopicPartition> Partitions =>
        [.. _flow.Owned.Values.Where(static p => p.IsVisible).Select(static p => p.Id.Name)];

    /// <summary>Exposed for exactly-once handlers, which commit offsets in their own transactions.</summary>
    internal ConsumerFlow Flow => _flow;

    /// <summary>Set for the consumer of a retry topic.</summary>
    internal DueTimes? DueTimes { get; set; }

    /// <summary>
    /// Reads one record at a time, joining the group first if needed. Runs until <paramref name="ct"/> is cancelled or
    /// an exception occurs. A later call resumes at the first unacknowledged record. Concurrent reads are not allowed.
    /// </summary>
    /// <param name="ct">Stops reading. The consumer stays in its group until it is disposed.</param>
    /// <exception cref="RaftLogException">
    /// The group rejected this consumer, or reading kept failing for the whole call timeout.
    /// </exception>
    /// <exception cref="RecordFormatException">
    /// A record cannot be deserialized. All earlier records of its partition were delivered, and a later call retries
    /// the same record.
    /// </exception>
    /// <exception cref="InvalidOffsetException">
    /// An offset is missing or out of range, and the options forbid a reset.
    /// </exception>
    public async IAsyncEnumerable<ConsumedRecord<TKey, TValue>> ReadAsync(
        [EnumeratorCancellation] CancellationToken ct = default
    )
    {
        using var reading = _flow.BeginReading();
        var decoder = NewDecoder();
        while (true)
        {
            var batch = await _flow.NextAsync(ct).ConfigureAwait(false);
            var fetchState = batch.FetchState;
            await decoder.PrepareAsync(batch, ct).ConfigureAwait(false);
            var records = decoder.Decode(batch, out var failure);
            if (failure is not null)
                await decoder.SkipAsync(batch, failure, ct).ConfigureAwait(false);
            for (var i = 0; i < records.Count && batch.IsCurrent; i++)
            {
                var offset = records[i].Offset;
                if (fetchState.Partition.IsPaused)
                {
                    fetchState.Rewind(offset);
                    break;
                }

                if (_isExplicit)
                    fetchState.Begin(offset);
                else
                    fetchState.MarkDelivered(offset + 1);
                _telemetry.Consumed(fetchState.Partition.Id.Name, records: 1);
                yield return records[i];

                // The application requested the next record, so this record was processed.
                if (!_isExplicit)
                    fetchState.MarkProcessed(offset + 1);
                _flow.PollTimer.RecordProgress();
                ct.ThrowIfCancellationRequested();
                if (_flow.NeedsReconciliation)
                    await _flow.ReconcileAsync(ct).ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// Like <see cref="ReadAsync"/>, but returns the records fetched together from one partition as a batch. Requesting
    /// the next batch acknowledges the previous batch.
    /// </summary>
    /// <inheritdoc cref="ReadAsync"/>
    public async IAsyncEnumerable<ConsumedBatch<TKey, TValue>> ReadBatchesAsync(
        [EnumeratorCancellation] CancellationToken ct = default
    )
    {
        using var reading = _flow.BeginReading(inBatches: true);
        var decoder = NewDecoder();
        var records = new List<ConsumedRecord<TKey, TValue>>();
        while (true)
        {
            var batch = await _flow.NextAsync(ct).ConfigureAwait(false);
            var fetchState = batch.FetchState;
            records.Clear();
            RecordFormatException? failure;
            do
            {
                await decoder.PrepareAsync(batch, ct).ConfigureAwait(false);
                records.AddRange(decoder.Decode(batch, out failure));
            } while (_flow.TryTakeMore(ref batch));
            if (records.Count == 0 && failure is not null)
                await decoder.SkipAsync(batch, failure, ct).ConfigureAwait(false);
            if (records.Count == 0 || fetchState.IsEnded)
                continue;
            if (_isExplicit)
            {
                foreach (var record in records)
                    fetchState.Begin(record.Offset);
            }

            _telemetry.Consumed(fetchState.Partition.Id.Name, records.Count);
            var origin = fetchState.Claims.Deliver(_flow, records[^1].Offset + 1);
            fetchState.MarkDelivered(origin.End);
            yield return new ConsumedBatch<TKey, TValue>(
                fetchState.Partition.Id.Topic,
                fetchState.Partition.Id.Partition,
                [.. records],
                origin
            );
            if (!_isExplicit && !_flow.Offsets.IsTransactional)
                fetchState.MarkProcessed(origin.End);
            _flow.PollTimer.RecordProgress();
        }
    }

    /// <summary>
    /// Marks a record as processed. With <see cref="AckMode.Explicit"/>, call it for every record, in any order.
    /// Records of partitions that are no longer assigned are ignored.
    /// </summary>
    public void Acknowledge(in ConsumedRecord<TKey, TValue> record)
    {
        if (!_isExplicit)
            throw new InvalidOperationException(
                "Acknowledge is not available in this AckMode. To acknowledge records yourself, set AckMode to Explicit."
            );
        _hasAcknowledged = true;
        OwnerOf(record)?.Acknowledge(record.Offset);
    }

    /// <summary>
    /// Commits the acknowledged offsets now. This excludes the record being processed; use
    /// <see cref="CommitThroughAsync"/> to include it. Partitions that are no longer assigned are skipped, and their
    /// new owner receives the records again.
    /// </summary>
    /// <exception cref="RaftLogException">
    /// The coordinator rejected the commit, or was unreachable until the call timed out.
    /// </exception>
    public Task CommitAsync(CancellationToken ct = default) => _flow.CommitAsync([.. _flow.Owned.Values], ct);

    /// <summary>
    /// Acknowledges a record from <see cref="ReadAsync"/> or <see cref="ReadBatchesAsync"/> and all earlier records of
    /// its partition, then commits like <see cref="CommitAsync"/>. For a batch, pass its last record. The commit also
    /// includes the records that your read loop has finished in other partitions. To commit only up to specific
    /// records, call <see cref="CommitRecordsAsync"/>.
    /// </summary>
    /// <remarks>
    /// In a <see cref="RunAsync"/> handler it marks only this record, and commits up to the partition's first
    /// unfinished record.
    /// </remarks>
    /// <exception cref="RaftLogException">
    /// The coordinator rejected the commit, or was unreachable until the call timed out.
    /// </exception>
    /// <exception cref="InvalidOperationException">
    /// The mode is <see cref="AckMode.Explicit"/> or <see cref="AckMode.Transactional"/>.
    /// </exception>
    public Task CommitThroughAsync(ConsumedRecord<TKey, TValue> record, CancellationToken ct = default)
    {
        if (_isExplicit || _flow.Offsets.IsTransactional)
            throw new InvalidOperationException(
                "CommitThroughAsync needs AckMode.OnNext or AckMode.Manual. "
                    + "With AckMode.Explicit, call Acknowledge and then CommitAsync. "
                    + "With AckMode.Transactional, call SendOffsetsAsync."
            );
        var fetchState = OwnerOf(record)?.FetchState;
        fetchState?.Finish(record.Offset);
        fetchState?.MarkProcessedThrough(record.Offset);
        return CommitAsync(ct);
    }

    /// <summary>
    /// Seeks in the partitions of a topic that are currently assigned or listed in
    /// <see cref="ConsumerOptions{TKey,TValue}.Partitions"/>. A group member has no partitions before its first read,
    /// so seek in <see cref="ConsumerOptions{TKey,TValue}.OnPartitionsAssigned"/>.
    /// </summary>
    /// <remarks>
    /// The next commit stores the new position, except after a seek to <see cref="RecordFormatException.Offset"/> + 1
    /// with <see cref="AckMode.Explicit"/>: the earlier records must still be acknowledged. During
    /// <see cref="RunAsync"/>, a seek to the offset of a started record, or just past it, skips no queued record: the
    /// partition continues at the first of them, so later records can repeat.
    /// </remarks>
    /// <param name="topic">The topic.</param>
    /// <param name="position">The new position. Partitions that it does not name are unchanged.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <exception cref="RaftLogException">A partition has no leader.</exception>
    public Task SeekAsync(string topic, Position position, CancellationToken ct = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        ArgumentNullException.ThrowIfNull(position);
        return _flow.SeekAsync([.. _flow.Owned.Values], topic, only: null, position, ct);
    }

    /// <summary>
    /// Like <see cref="SeekAsync"/>, for one partition. A partition that the consumer does not own is ignored.
    /// </summary>
    /// <param name="partition">The partition.</param>
    /// <param name="position">The new position.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <exception cref="RaftLogException">The partition has no leader.</exception>
    public Task SeekPartitionAsync(TopicPartition partition, Position position, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(position);
        return _flow.SeekAsync([.. _flow.Owned.Values], partition.Topic, partition.Partition, position, ct);
    }

    /// <summary>
    /// Pauses delivery from the given partitions, which stay assigned. Unassigned partitions are ignored.
    /// </summary>
    public void Pause(IEnumerable<TopicPartition> partitions) => _flow.Pause(partitions, isPaused: true);

    /// <summary>Resumes delivery from paused partitions.</summary>
    public void Resume(IEnumerable<TopicPartition> partitions) => _flow.Pause(partitions, isPaused: false);

    /// <summary>
    /// Calls <see cref="ConsumerOptions{TKey,TValue}.OnPartitionsRevoked"/>, commits the acknowledged offsets, and
    /// leaves the group. An active read throws <see cref="ObjectDisposedException"/>. Waits for the shutdown, unless
    /// called from a consumer callback or a <see cref="RunAsync"/> handler; the shutdown then completes after that code
    /// returns.
    /// </summary>
    public ValueTask DisposeAsync() => _flow.DisposeAsync();

    /// <summary>
    /// Like <see cref="DisposeAsync"/>, but does not wait for records in progress. They are redelivered to the next
    /// owner.
    /// </summary>
    internal Task LeaveAsync() => _flow.LeaveAsync();

    /// <summary>Returns a token that is cancelled when the record's partition is revoked or lost.</summary>
    internal CancellationToken EndTokenOf(in ConsumedRecord<TKey, TValue> record) =>
        _flow.Owned.TryGetValue(new TopicPartition(record.Topic, record.Partition), out var partition)
            ? partition.FetchState.EndToken
            : new CancellationToken(canceled: true);

    /// <summary>Stops without notifying the group, like a process crash.</summary>
    internal Task AbandonAsync() => _flow.AbandonAsync();

    private ConsumerDecoder<TKey, TValue> NewDecoder(bool summarizes = false) => new(_flow, _keys, _values, summarizes);
}
