using System.Runtime.CompilerServices;
using RaftLog.Client.Connections;
using RaftLog.Client.Reading;

namespace RaftLog.Client;

/// <summary>
/// Reads a topic without a consumer group. The caller chooses the start position, and no offsets are committed. Created
/// by <see cref="RaftLogClient.CreateReader{TKey,TValue}"/>.
/// </summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public sealed class Reader<TKey, TValue> : IAsyncDisposable
{
    private readonly ClientCore _client;
    private readonly ConnectionSet _connections;
    private readonly FetchLimits _limits;
    private readonly IDeserializer<TKey> _keys;
    private readonly IDeserializer<TValue> _values;

    internal Reader(
        ClientCore client,
        string topic,
        FetchLimits limits,
        IDeserializer<TKey> keys,
        IDeserializer<TValue> values
    )
    {
        (_client, Topic, _limits, _keys, _values) = (client, topic, limits, keys, values);
        _connections = new ConnectionSet(client.Services);
    }

    /// <summary>The topic.</summary>
    public string Topic { get; }

    /// <summary>
    /// Reads all partitions that exist when the call starts. Partitions are interleaved, each in offset order. Repeated
    /// and concurrent calls are allowed.
    /// </summary>
    /// <param name="from">The start position. Earlier records are not delivered, even from the same batch.</param>
    /// <param name="until">The exclusive end position; null to wait for new records indefinitely.</param>
    /// <param name="ct">Stops reading.</param>
    /// <exception cref="RaftLogException">
    /// A partition could not be read. A new call can resume after the last record.
    /// </exception>
    /// <exception cref="RecordFormatException">
    /// A record cannot be deserialized. All earlier records of its partition were delivered; a new call can resume
    /// after the record.
    /// </exception>
    public IAsyncEnumerable<ConsumedRecord<TKey, TValue>> ReadAsync(
        Position from,
        Position? until = null,
        CancellationToken ct = default
    ) => ReadFromAsync(from, until, offsets: null, ct);

    /// <summary>
    /// Like <see cref="ReadAsync"/>, but starts at offsets that the application stores, and updates them while reading.
    /// </summary>
    /// <param name="offsets">
    /// The next offset of each partition. An unlisted partition starts at its earliest record. An offset advances past
    /// a record before that record is delivered. Unlike <c>record.Offset + 1</c>, the offsets also advance past
    /// transaction markers, so store them again when the loop ends.
    /// </param>
    /// <param name="until">The exclusive end position; null to wait for new records indefinitely.</param>
    /// <param name="ct">Stops reading.</param>
    /// <exception cref="RaftLogException">
    /// A partition could not be read, or retention has deleted records that were not read.
    /// </exception>
    /// <exception cref="RecordFormatException">
    /// A record cannot be deserialized. To skip the record, set the partition's offset to the record's offset plus 1.
    /// </exception>
    public IAsyncEnumerable<ConsumedRecord<TKey, TValue>> ResumeAsync(
        IDictionary<int, long> offsets,
        Position? until = null,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(offsets);
        return ReadFromAsync(Position.AtOffsets(offsets.AsReadOnly(), others: Position.Earliest), until, offsets, ct);
    }

    /// <summary>Closes the reader's connections. Reads in progress fail.</summary>
    public ValueTask DisposeAsync()
    {
        _connections.Dispose();
        _client.Unregister(this);
        return ValueTask.CompletedTask;
    }

    private async IAsyncEnumerable<ConsumedRecord<TKey, TValue>> ReadFromAsync(
        Position from,
        Position? until,
        IDictionary<int, long>? offsets,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        ArgumentNullException.ThrowIfNull(from);
        var decoder = new BatchDecoder<TKey, TValue>(Topic, _keys, _values);
        var fetcher = new TopicFetcher(_client, _connections, Topic, _limits)
        {
            OnReached = offsets is null ? null : (partition, next) => offsets[partition] = next,
        };
        await foreach (var batch in fetcher.ReadAsync(from, until, ct).ConfigureAwait(false))
        {
            await decoder.PrepareAsync(batch, ct).ConfigureAwait(false);
            var records = decoder.Decode(batch, out var rejection);
            foreach (var record in records)
            {
                ct.ThrowIfCancellationRequested();
                offsets?[record.Partition] = record.Offset + 1;
                yield return record;
            }

            if (rejection is not null)
                throw rejection.WithRecordOf(batch);
        }
    }
}
