using RaftLog.Client.Reading;

namespace RaftLog.Client.Consuming;

/// <summary>Deserializes the fetched batches of one reading loop.</summary>
internal sealed class ConsumerDecoder<TKey, TValue>(
    ConsumerFlow flow,
    IDeserializer<TKey> keys,
    IDeserializer<TValue> values,
    bool summarizes
)
{
    private readonly Dictionary<string, BatchDecoder<TKey, TValue>> _decoders = [];

    /// <summary>The record that last failed with a transient error.</summary>
    private (TopicPartition Partition, long Offset, long Since, Backoff Backoff)? _waiting;

    /// <summary>Returns a topic's decoder, which holds the summaries of the last batch that it decoded.</summary>
    internal BatchDecoder<TKey, TValue> Of(string topic)
    {
        if (_decoders.TryGetValue(topic, out var decoder))
            return decoder;

        // ProcessingTimeMax limits the deserialization of one record, not of a whole batch.
        return _decoders[topic] = new BatchDecoder<TKey, TValue>(topic, keys, values)
        {
            Summaries = summarizes ? [] : null,
            OnProgress = flow.PollTimer.RecordProgress,
        };
    }

    /// <summary>Awaits async deserializers. <see cref="Decode"/> must follow for the same batch.</summary>
    internal ValueTask PrepareAsync(in ReadyBatch batch, CancellationToken ct) =>
        For(batch).PrepareAsync(batch.Batch, ct);

    /// <summary>
    /// Returns a batch's records up to the first record that cannot be deserialized. The result is valid until the next
    /// call. The rest of the batch is requeued as the consumer's next batch.
    /// </summary>
    /// <param name="batch">The batch.</param>
    /// <param name="failure">
    /// The deserialization error. It is set only if the first record fails, so that the application gets all earlier
    /// records before the failure.
    /// </param>
    internal IReadOnlyList<ConsumedRecord<TKey, TValue>> Decode(in ReadyBatch batch, out RecordFormatException? failure)
    {
        var records = For(batch).Decode(batch.Batch, out failure);
        if (failure is null)
            return records;
        if (!batch.IsCurrent)
        {
            // A seek or disposal occurred during deserialization, so the batch's bytes may have been released.
            failure = null;
            return [];
        }

        flow.PutBack(batch, failure.Offset);
        failure = records.Count == 0 ? failure.WithRecordOf(batch.Batch) : null;
        return records;
    }

    /// <summary>
    /// Skips an undeserializable record if OnDeserializationError allows it; otherwise throws. Later commits cover the
    /// skipped offset. After a transient failure it only waits, and the next batch starts with the same record.
    /// </summary>
    internal async ValueTask SkipAsync(ReadyBatch batch, RecordFormatException failure, CancellationToken ct)
    {
        if (!batch.IsCurrent)
            return;
        if (failure.IsRetriable && await TryWaitAsync(failure, ct).ConfigureAwait(false))
            return;
        if (flow.Settings.AckMode == AckMode.Explicit)
            batch.FetchState.UnreadableOffset = failure.Offset;
        if (failure.IsRetriable || flow.Settings.OnDeserializationError is not { } onError)
            throw failure;
        await onError(failure, ct).ConfigureAwait(false);
        batch.FetchState.UnreadableOffset = null;
        flow.PutBack(batch, failure.Offset + 1);
        ConsumerLog.RecordSkipped(
            flow.Log,
            flow.Offsets.GroupId,
            failure.Offset,
            failure.Partition,
            failure.InnerException?.Message
        );
    }

    /// <returns>False if the record has failed for the call timeout, like any other outage that ends a read.</returns>
    private async ValueTask<bool> TryWaitAsync(RecordFormatException failure, CancellationToken ct)
    {
        var (options, time) = (flow.ClientOptions, flow.ClientOptions.TimeProvider);
        if (_waiting is not { } waiting || (waiting.Partition, waiting.Offset) != (failure.Partition, failure.Offset))
        {
            var backoff = new Backoff(options.RetryBackoff, options.RetryBackoffMax);
            _waiting = waiting = (failure.Partition, failure.Offset, time.GetTimestamp(), backoff);
        }

        if (!flow.Settings.RetryIndefinitely && time.GetElapsedTime(waiting.Since) >= options.CallTimeout)
            return false;
        ConsumerLog.DeserializationRetried(flow.Log, failure, flow.Offsets.GroupId, failure.Offset, failure.Partition);
        await Task.Delay(waiting.Backoff.Next(), time, ct).ConfigureAwait(false);
        return true;
    }

    private BatchDecoder<TKey, TValue> For(in ReadyBatch batch)
    {
        var decoder = Of(batch.FetchState.Partition.Id.Topic);
        decoder.TopicHash = TopicIdHash.Of(batch.FetchState.Partition.TopicId);
        return decoder;
    }
}
