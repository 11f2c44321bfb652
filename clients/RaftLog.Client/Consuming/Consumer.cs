using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using Microsoft.Extensions.Logging;
using RaftLog.Client.Consuming;
using RaftLog.Client.Telemetry;

namespace RaftLog.Client;

/// <summary>
/// Reads topics together with the other consumers of its group: each partition has one of them at a time. Made by
/// <see cref="RaftLogClient.CreateConsumer{TKey,TValue}"/>.
/// </summary>
/// <remarks>
/// Each record comes at least once. Asking for the next record says that the program is done with the last one; a loop that ends otherwise, by an exception
/// or by <c>break</c>, gets its last record again.
/// </remarks>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public sealed partial class Consumer<TKey, TValue> : IRaftLogConsumer<TKey, TValue>
{
    /// <summary>An estimate of what a record in a lane takes besides its key and value.</summary>
    private const int QueuedRecordBytes = 128;

    private readonly ConsumerFlow _flow;
    private readonly IDeserializer<TKey> _keys;
    private readonly IDeserializer<TValue> _values;
    private readonly ConsumerTelemetry _telemetry;
    private readonly ILogger _log;
    private readonly bool _isExplicit;
    private readonly bool _isHosted;
    private volatile bool _hasAcknowledged;

    internal Consumer(RaftLogClient client, ConsumerSettings settings, IDeserializer<TKey> keys, IDeserializer<TValue> values)
    {
        (_keys, _values, _log) = (keys, values, ConsumerLog.Of(client));
        _flow = new ConsumerFlow(client, settings, forget: () => client.Forget(this));
        _telemetry = new ConsumerTelemetry(client.Options, settings.Group.GroupId);
        (_isExplicit, _isHosted) = (settings.AckMode == AckMode.Explicit, settings.Group.IsHosted);
    }

    /// <summary>The partitions that it has now, each from the time at which its start offset is known.</summary>
    public IReadOnlyCollection<TopicPartition> Partitions => [.. _flow.Owned.Values.Where(static p => p.IsVisible).Select(static p => p.Id.Name)];

    /// <summary>For a host that commits the offsets in transactions of its own.</summary>
    internal ConsumerFlow Flow => _flow;

    /// <summary>Tells such a host that another record of <see cref="RunAsync"/> is done.</summary>
    internal Action? OnFinished { get; set; }

    /// <summary>True while such a host has no room for what it makes of records behind one that is not done.</summary>
    internal Func<bool>? IsCrowded { get; set; }

    /// <summary>
    /// Reads record by record, and joins the group first if need be. Ends only by <paramref name="ct"/> or an exception. A later call goes on at the first
    /// record that is not proven; two at once are an error.
    /// </summary>
    /// <param name="ct">Ends the reading. The consumer stays in its group until it is disposed.</param>
    /// <exception cref="RaftLogException">The group refuses this consumer, or nothing could be read for as long as a call is tried.</exception>
    /// <exception cref="RecordFormatException">A record cannot be deserialized. All before it in its partition were delivered, and a later call stays at it.</exception>
    /// <exception cref="InvalidOffsetException">An offset is missing or out of range, and the options forbid a reset.</exception>
    public async IAsyncEnumerable<ConsumedRecord<TKey, TValue>> ReadAsync([EnumeratorCancellation] CancellationToken ct = default)
    {
        using var reading = _flow.Begin();
        var decoder = NewDecoder();
        while (true)
        {
            var batch = await _flow.NextAsync(ct).ConfigureAwait(false);
            var passage = batch.Passage;
            await decoder.PrepareAsync(batch, ct).ConfigureAwait(false);
            var records = decoder.Decode(batch, out var failure);
            if (failure is not null) await decoder.SkipAsync(batch, failure, ct).ConfigureAwait(false);
            for (var i = 0; i < records.Count && batch.IsWanted; i++)
            {
                var offset = records[i].Offset;
                if (passage.Partition.IsPaused)
                {
                    passage.Rewind(offset);
                    break;
                }

                if (_isExplicit) passage.Begin(offset);
                else passage.Deliver(offset + 1);
                _telemetry.Consumed(passage.Partition.Id.Name, records: 1);
                yield return records[i];

                // The program is back, and has not failed.
                if (!_isExplicit) passage.Prove(offset + 1);
                _flow.Pulse.Beat();
                ct.ThrowIfCancellationRequested();
                if (_flow.HasNews) await _flow.TendAsync(ct).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Reads as <see cref="ReadAsync"/> does, but as many records at a time as came together from one partition. Asking for the next batch proves the last.</summary>
    /// <inheritdoc cref="ReadAsync"/>
    public async IAsyncEnumerable<ConsumedBatch<TKey, TValue>> ReadBatchesAsync([EnumeratorCancellation] CancellationToken ct = default)
    {
        using var reading = _flow.Begin(inBatches: true);
        var decoder = NewDecoder();
        var records = new List<ConsumedRecord<TKey, TValue>>();
        while (true)
        {
            var batch = await _flow.NextAsync(ct).ConfigureAwait(false);
            var passage = batch.Passage;
            records.Clear();
            RecordFormatException? failure;
            do
            {
                await decoder.PrepareAsync(batch, ct).ConfigureAwait(false);
                records.AddRange(decoder.Decode(batch, out failure));
            }
            while (_flow.TryTakeMore(ref batch));
            if (records.Count == 0 && failure is not null) await decoder.SkipAsync(batch, failure, ct).ConfigureAwait(false);
            if (records.Count == 0 || passage.IsOver) continue;
            if (_isExplicit)
            {
                foreach (var record in records) passage.Begin(record.Offset);
            }

            _telemetry.Consumed(passage.Partition.Id.Name, records.Count);
            var origin = passage.Claims.HandOut(_flow, records[^1].Offset + 1);
            passage.Deliver(origin.End);
            yield return new ConsumedBatch<TKey, TValue>(passage.Partition.Id.Topic, passage.Partition.Id.Partition, [.. records], origin);
            if (!_isExplicit && !_flow.Offsets.IsTransactional) passage.Prove(origin.End);
            _flow.Pulse.Beat();
        }
    }

    /// <summary>
    /// Calls a handler for each record, for many at once. A record is proven when its handler has ended, or by <see cref="Acknowledge"/> with
    /// <see cref="AckMode.Explicit"/>. Offsets are committed up to the first record that is not proven. Ends only by <paramref name="ct"/> or an exception.
    /// </summary>
    /// <param name="handler">
    /// Works on one record. If it throws, no more are begun, and those under way end; then the exception comes out here, and a later call gets the record
    /// again.
    /// </param>
    /// <param name="options">Order and concurrency; null for 16 at once, in order for each key.</param>
    /// <param name="ct">Ends the reading, and is handed to the handler.</param>
    /// <exception cref="RaftLogException">The group refuses this consumer, or nothing could be read for as long as a call is tried.</exception>
    /// <exception cref="RecordFormatException">A record cannot be deserialized. All before it in its partition were delivered, and a later call stays at it.</exception>
    /// <exception cref="InvalidOffsetException">An offset is missing or out of range, and the options forbid a reset.</exception>
    public async Task RunAsync(
        Func<ConsumedRecord<TKey, TValue>, CancellationToken, ValueTask> handler, ProcessingOptions? options = null, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(handler);
        options ??= new ProcessingOptions();
        options.Check();
        while (true) await RunLanesAsync(handler, options, ct).ConfigureAwait(false);
    }

    /// <summary>
    /// Says that the program is done with a record, which <see cref="AckMode.Explicit"/> needs for each one, in any order. What is no longer this consumer's is
    /// passed over.
    /// </summary>
    public void Acknowledge(in ConsumedRecord<TKey, TValue> record)
    {
        if (!_isExplicit) throw new InvalidOperationException("Asking for the next record acknowledges the last one. To do it yourself, set AckMode to Explicit.");
        _hasAcknowledged = true;
        OwnerOf(record)?.Acknowledge(record.Offset);
    }

    /// <summary>
    /// Commits now what is proven, which is not the record that the program is working on: <see cref="CommitThroughAsync"/> includes that. What has gone to
    /// others meanwhile is left out, and comes again there.
    /// </summary>
    /// <exception cref="RaftLogException">The coordinator refuses, or could not be reached for as long as a call is tried.</exception>
    public Task CommitAsync(CancellationToken ct = default) => _flow.CommitAsync([.. _flow.Owned.Values], ct);

    /// <summary>
    /// Marks a record of <see cref="ReadAsync"/> or <see cref="ReadBatchesAsync"/> as done, with all before it in its partition, and commits as
    /// <see cref="CommitAsync"/> does. For a batch, pass its last record. Records that the loop has already moved past are committed too: to commit no
    /// more than given records, call <see cref="CommitRecordsAsync"/>.
    /// </summary>
    /// <remarks>In a <see cref="RunAsync"/> handler it marks only this record, and commits up to the partition's first unfinished record.</remarks>
    /// <exception cref="RaftLogException">The coordinator refuses, or could not be reached for as long as a call is tried.</exception>
    /// <exception cref="InvalidOperationException">The mode is <see cref="AckMode.Explicit"/> or <see cref="AckMode.Transactional"/>.</exception>
    public Task CommitThroughAsync(ConsumedRecord<TKey, TValue> record, CancellationToken ct = default)
    {
        if (_isExplicit || _flow.Offsets.IsTransactional)
            throw new InvalidOperationException("CommitThroughAsync needs AckMode.OnNext or Manual. With Explicit call Acknowledge and CommitAsync; with Transactional call SendOffsetsAsync.");
        var passage = OwnerOf(record)?.Passage;
        passage?.Finish(record.Offset);
        passage?.ProveThrough(record.Offset);
        return CommitAsync(ct);
    }

    /// <summary>
    /// Moves the consumer in those partitions of a topic that it has now, or that <see cref="ConsumerOptions{TKey,TValue}.Partitions"/> names. The next record
    /// comes from there. A group member has no partitions before its first read: seek in <see cref="ConsumerOptions{TKey,TValue}.OnPartitionsAssigned"/>.
    /// </summary>
    /// <remarks>
    /// The new position is what is committed next. The exception is a seek to <see cref="RecordFormatException.Offset"/> + 1 with
    /// <see cref="AckMode.Explicit"/>: the records before it still have to be acknowledged.
    /// </remarks>
    /// <param name="topic">The topic.</param>
    /// <param name="position">Where; partitions that it does not name stay where they are.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <exception cref="RaftLogException">A partition has no leader to ask.</exception>
    public Task SeekAsync(string topic, Position position, CancellationToken ct = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        ArgumentNullException.ThrowIfNull(position);
        return _flow.SeekAsync([.. _flow.Owned.Values], topic, only: null, position, ct);
    }

    /// <summary>As <see cref="SeekAsync"/>, but for one partition. A partition that the consumer does not own is ignored.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="position">The new position.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <exception cref="RaftLogException">The partition has no leader to ask.</exception>
    public Task SeekPartitionAsync(TopicPartition partition, Position position, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(position);
        return _flow.SeekAsync([.. _flow.Owned.Values], partition.Topic, partition.Partition, position, ct);
    }

    /// <summary>Delivers no more records of some partitions, and keeps them. Those that it does not have are passed over.</summary>
    public void Pause(IEnumerable<TopicPartition> partitions) => _flow.Pause(partitions, isPaused: true);

    /// <summary>Goes on with partitions that were paused.</summary>
    public void Resume(IEnumerable<TopicPartition> partitions) => _flow.Pause(partitions, isPaused: false);

    /// <summary>
    /// Calls <see cref="ConsumerOptions{TKey,TValue}.OnPartitionsRevoked"/>, commits what is proven, and leaves the group. Who still reads gets an
    /// <see cref="ObjectDisposedException"/>. Each call waits until that is done, but not one that comes from a callback of the consumer or from a handler of
    /// <see cref="RunAsync"/>: the consumer ends after those.
    /// </summary>
    public ValueTask DisposeAsync() => _flow.DisposeAsync();

    /// <summary>As <see cref="DisposeAsync"/>, but without waiting for records that are being worked on: they come again elsewhere.</summary>
    internal Task LeaveAsync() => _flow.LeaveAsync();

    /// <summary>Cancelled when the partition of a record that is being worked on goes to others.</summary>
    internal CancellationToken EndingOf(in ConsumedRecord<TKey, TValue> record) =>
        _flow.Owned.TryGetValue(new TopicPartition(record.Topic, record.Partition), out var partition)
            ? partition.Passage.Ending
            : new CancellationToken(canceled: true);

    /// <summary>Ends without a word to the group, as the process may.</summary>
    internal Task AbandonAsync() => _flow.AbandonAsync();

    /// <summary>Returns only if the lanes were drained for an undeserializable record that the consumer no longer has to report.</summary>
    private async Task RunLanesAsync(Func<ConsumedRecord<TKey, TValue>, CancellationToken, ValueTask> handler, ProcessingOptions options, CancellationToken ct)
    {
        using var reading = _flow.Begin();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        using var call = _flow.BeginCall(); // the lanes take it along

        // A hosted record is tried until it succeeds. When the reading fails, the next run does that: this one would never end.
        var lanes = _isHosted
            ? new WorkLanes<TKey, TValue>(handler, options, _flow.Pulse, stop, stop.Token) { OnRoom = _flow.Wake, OnFinished = OnFinished }
            : new WorkLanes<TKey, TValue>((record, token) => _telemetry.ProcessAsync(handler, record, token), options, _flow.Pulse, stop, ct)
            { OnRoom = _flow.Wake, IsExplicit = _isExplicit };
        (_flow.Settle, _flow.OnResumed) = (lanes.SettleAsync, lanes.Wake);
        Exception? failure;
        try
        {
            await FeedAsync(lanes, options.Ordering, stop.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // A record has failed, or the program ends.
        }
        finally
        {
            failure = await lanes.EndAsync().ConfigureAwait(false);
            (_flow.Settle, _flow.OnResumed) = (null, null);
        }

        if (_isExplicit && !_hasAcknowledged && failure is null && _flow.Owned.Values.Any(static p => p.Passage.HasUnfinished))
            ConsumerLog.NothingAcknowledged(_log, _flow.Offsets.GroupId);
        if (failure is not null) ExceptionDispatchInfo.Throw(failure);
        ct.ThrowIfCancellationRequested();
    }

    private async Task FeedAsync(WorkLanes<TKey, TValue> lanes, Ordering ordering, CancellationToken ct)
    {
        var decoder = NewDecoder(hashesKeys: true);
        while (true)
        {
            var batch = await _flow.NextAsync(ct).ConfigureAwait(false);
            var passage = batch.Passage;
            await decoder.PrepareAsync(batch, ct).ConfigureAwait(false);
            var records = decoder.Decode(batch, out var failure);
            try
            {
                if (failure is not null) await decoder.SkipAsync(batch, failure, ct).ConfigureAwait(false);
            }
            catch (Exception e)
            {
                // The program may go on behind this record, so those before it are worked on first. One of them may fail.
                await _flow.WaitAsync(lanes.DrainAsync(passage), ct).ConfigureAwait(false);
                ct.ThrowIfCancellationRequested();

                // A revocation drops the queued records, and a seek past this one would then commit them unprocessed.
                if (passage.IsOver && e == failure) return;
                throw;
            }

            var decoded = decoder.Of(passage.Partition.Id.Topic);
            var keys = decoded.KeyHashes!; // asked for

            // The partitions of a topic get consecutive lanes.
            var partitionLane = (passage.Partition.Id.Topic.GetHashCode(StringComparison.Ordinal) & short.MaxValue) + passage.Partition.Id.Partition;
            for (var i = 0; i < records.Count && batch.IsWanted; i++)
            {
                if (passage.Partition.IsPaused || !passage.TryBegin(records[i].Offset, _flow.Wake, alone: IsCrowded?.Invoke() == true))
                {
                    if (_isExplicit && passage.IsFull) ReportStall(passage);
                    passage.Rewind(records[i].Offset);
                    break;
                }

                int? order = ordering switch
                {
                    Ordering.PerKey => keys[i],
                    Ordering.PerPartition => partitionLane,
                    _ => null,
                };
                var bytes = ordering == Ordering.PerPartition && i == records.Count - 1 ? decoded.Bytes + ((long)records.Count * QueuedRecordBytes) : 0;
                while (!lanes.TryAdd(records[i], passage, order, bytes) && batch.IsWanted)
                {
                    var room = lanes.NextFinished();
                    if (lanes.TryAdd(records[i], passage, order, bytes)) break;
                    await _flow.WaitAsync(room, ct).ConfigureAwait(false);
                }

                _telemetry.Consumed(passage.Partition.Id.Name, records: 1);
                _flow.Pulse.Beat();
                if (_flow.HasNews) await _flow.TendAsync(ct).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Logs once for each passage: a program that acknowledges slowly reaches the limit again and again.</summary>
    private void ReportStall(Passage passage)
    {
        if (passage.IsStallReported) return;
        passage.IsStallReported = true;
        ConsumerLog.StalledByUnacknowledged(_log, _flow.Offsets.GroupId, passage.Partition.Id.Name, passage.Proven, OffsetTracker.UnfinishedMax);
    }

    private ConsumerDecoder<TKey, TValue> NewDecoder(bool hashesKeys = false) => new(_flow, _keys, _values, hashesKeys);
}
