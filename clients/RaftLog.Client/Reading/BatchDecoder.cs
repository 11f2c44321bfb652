using System.Text;
using RaftLog.Records;

namespace RaftLog.Client.Reading;

/// <summary>Decodes batches into records. Reused across batches. Not thread-safe.</summary>
internal sealed class BatchDecoder<TKey, TValue>(string topic, IDeserializer<TKey> keys, IDeserializer<TValue> values)
{
    private const int DecompressedBytesMax = 1 << 30;

    // The range of DateTimeOffset in Unix milliseconds. A producer may write any 64-bit value.
    private const long TimestampMin = -62_135_596_800_000;
    private const long TimestampMax = 253_402_300_799_999;

    private readonly List<ConsumedRecord<TKey, TValue>> _records = [];
    private readonly bool _isAsync =
        keys is IAsyncRecordDeserializer<TKey> || values is IAsyncRecordDeserializer<TValue>;
    private BatchDecoder<byte[], byte[]>? _rawDecoder;
    private RecordFormatException? _preparedFailure;
    private bool _isPrepared;

    /// <summary>An optional list that receives a summary of each record in the last batch.</summary>
    internal List<RecordSummary>? Summaries { get; init; }

    /// <summary>Called before each record that an async deserializer gets; null for none.</summary>
    internal Action? OnProgress { get; init; }

    /// <summary>The topic id hash to set on the records of the next batch.</summary>
    internal TopicIdHash TopicHash { get; set; }

    /// <summary>
    /// Awaits async deserializers, so that <see cref="Decode"/>, which must follow for the same batch, does not block
    /// on them.
    /// </summary>
    /// <exception cref="RaftLogException">The batch cannot be decompressed, or is malformed.</exception>
    internal ValueTask PrepareAsync(in FetchedBatch batch, CancellationToken ct)
    {
        if (!_isAsync)
            return ValueTask.CompletedTask;

        // Keys and values are copied first: the fetch's buffer may be released during an await.
        _rawDecoder ??= new BatchDecoder<byte[], byte[]>(topic, Serdes.ByteArray, Serdes.ByteArray)
        {
            Summaries = Summaries,
        };
        _rawDecoder.TopicHash = TopicHash;
        var raw = _rawDecoder.Decode(batch, out _preparedFailure);
        return DeserializeAllAsync(raw, ct);
    }

    /// <summary>
    /// Decodes the requested records of a batch, up to the first deserialization failure. The result is valid until the
    /// next call.
    /// </summary>
    /// <param name="batch">The batch.</param>
    /// <param name="rejection">The deserialization failure, or null.</param>
    /// <exception cref="RaftLogException">The batch cannot be decompressed, or is malformed.</exception>
    internal IReadOnlyList<ConsumedRecord<TKey, TValue>> Decode(
        in FetchedBatch batch,
        out RecordFormatException? rejection
    )
    {
        if (_isPrepared)
        {
            (rejection, _isPrepared) = (_preparedFailure, false);
            return _records;
        }

        rejection = null;
        _records.Clear();
        Summaries?.Clear();
        using var reader = new RecordBatchReader(batch.Bytes.Span, DecompressedBytesMax);
        if (reader.Fault != RecordFault.None)
            throw Corrupt(batch, reader.Fault);
        var header = reader.Header;
        var records = new RecordEnumerator(reader.Block, header.RecordsCount);
        while (records.MoveNext())
        {
            var offset = header.BaseOffset.Value + records.Current.OffsetDelta;
            if (offset < batch.From || offset >= batch.End)
                continue;
            try
            {
                _records.Add(Read(batch.Partition, offset, header, records.Current));
            }
            catch (Exception e)
            {
                rejection = new RecordFormatException(new TopicPartition(topic, batch.Partition), offset, e);
                return _records;
            }

            Summaries?.Add(SummaryOf(records.Current));
        }

        return records.Fault == RecordFault.None ? _records : throw Corrupt(batch, records.Fault);
    }

    private async ValueTask DeserializeAllAsync(IReadOnlyList<ConsumedRecord<byte[], byte[]>> raw, CancellationToken ct)
    {
        _records.Clear();
        foreach (var record in raw)
        {
            ct.ThrowIfCancellationRequested();
            OnProgress?.Invoke();
            try
            {
                _records.Add(await RawRecords.DeserializeAsync(record, keys, values, ct).ConfigureAwait(false));
            }
            catch (Exception e)
            {
                // A cancelled deserializer does not mean that the record is invalid.
                ct.ThrowIfCancellationRequested();
                _preparedFailure = new RecordFormatException(
                    new TopicPartition(topic, record.Partition),
                    record.Offset,
                    e
                );
                break;
            }
        }

        _isPrepared = true;
    }

    private ConsumedRecord<TKey, TValue> Read(
        int partition,
        long offset,
        RecordBatchHeader header,
        in RecordView record
    )
    {
        var timestamp =
            header.TimestampType == TimestampType.LogAppendTime
                ? header.MaxTimestamp
                : header.BaseTimestamp + record.TimestampDelta;
        var headers = record.HeadersCount == 0 ? [] : ReadHeaders(record);
        return new ConsumedRecord<TKey, TValue>
        {
            Topic = topic,
            Partition = partition,
            Offset = offset,
            Timestamp = DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(timestamp, TimestampMin, TimestampMax)),
            Key = record.Key.IsNull
                ? default
                : keys.Deserialize(record.Key.Span, new SerializationContext(topic, IsKey: true) { Headers = headers }),
            Value = record.Value.IsNull
                ? default
                : values.Deserialize(
                    record.Value.Span,
                    new SerializationContext(topic, IsKey: false) { Headers = headers }
                ),
            IsTombstone = record.Value.IsNull,
            Headers = headers,
            TopicHash = TopicHash,
        };
    }

    private static RecordSummary SummaryOf(in RecordView record)
    {
        var bytes = record.Key.Span.Length + record.Value.Span.Length;
        foreach (var header in record.Headers)
            bytes += header.Key.Length + header.Value.Span.Length;
        return new RecordSummary(record.Key.IsNull ? null : HashOf(record.Key.Span), bytes);
    }

    private static int HashOf(ReadOnlySpan<byte> key)
    {
        var hash = default(HashCode);
        hash.AddBytes(key);
        return hash.ToHashCode();
    }

    private static RecordHeader[] ReadHeaders(in RecordView record)
    {
        var headers = new RecordHeader[record.HeadersCount];
        var at = 0;
        foreach (var header in record.Headers)
            headers[at++] = new RecordHeader(Encoding.UTF8.GetString(header.Key), header.Value.ToArray());
        return headers;
    }

    private RaftLogException Corrupt(in FetchedBatch batch, RecordFault fault) =>
        new(
            $"Reading {topic}-{batch.Partition}",
            new Problem(ErrorCode.CorruptMessage, null, $"The batch at offset {batch.From} is corrupt: {fault}."),
            TimeSpan.Zero
        );
}
