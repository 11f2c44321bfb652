using System.Runtime.CompilerServices;
using RaftLog.Client.Connections;
using RaftLog.Client.Reading;

namespace RaftLog.Client;

/// <summary>
/// Reads a topic without a group: it commits nothing, and its user says where to start. Made by <see cref="RaftLogClient.CreateReader{TKey,TValue}"/>.
/// </summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public sealed class Reader<TKey, TValue> : IAsyncDisposable
{
    private readonly RaftLogClient _client;
    private readonly ConnectionSet _connections;
    private readonly FetchLimits _limits;
    private readonly IDeserializer<TKey> _keys;
    private readonly IDeserializer<TValue> _values;

    internal Reader(RaftLogClient client, string topic, FetchLimits limits, IDeserializer<TKey> keys, IDeserializer<TValue> values)
    {
        (_client, Topic, _limits, _keys, _values) = (client, topic, limits, keys, values);
        _connections = new ConnectionSet(client.Services);
    }

    /// <summary>The topic.</summary>
    public string Topic { get; }

    /// <summary>
    /// Reads all partitions that there are when the call begins: each in order, and one beside the other. May be called again, also while an earlier call
    /// goes on.
    /// </summary>
    /// <param name="from">Where to start. In the middle of a batch too, no earlier record is delivered.</param>
    /// <param name="until">Where to end; null to wait for new records for ever.</param>
    /// <param name="ct">Ends the reading.</param>
    /// <exception cref="RaftLogException">A partition could not be read. A new call can go on behind the last record.</exception>
    /// <exception cref="RecordFormatException">
    /// A record cannot be deserialized. All before it in its partition were delivered; a new call can go on behind it.
    /// </exception>
    public IAsyncEnumerable<ConsumedRecord<TKey, TValue>> ReadAsync(Position from, Position? until = null, CancellationToken ct = default) =>
        ReadFromAsync(from, until, offsets: null, ct);

    /// <summary>Reads as <see cref="ReadAsync"/> does, from offsets that the program keeps, and updates them.</summary>
    /// <param name="offsets">
    /// The next offset of each partition; a partition without one starts at its first record. While the program holds a record, they include that record. They
    /// also move past transaction markers, which <c>record.Offset + 1</c> does not: store them again when the loop ends.
    /// </param>
    /// <param name="until">Where to end; null to wait for new records for ever.</param>
    /// <param name="ct">Ends the reading.</param>
    /// <exception cref="RaftLogException">A partition could not be read, or retention has deleted records that were not read.</exception>
    /// <exception cref="RecordFormatException">A record cannot be deserialized. To skip it, set its partition's offset to the next one.</exception>
    public IAsyncEnumerable<ConsumedRecord<TKey, TValue>> ResumeAsync(IDictionary<int, long> offsets, Position? until = null, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(offsets);
        return ReadFromAsync(Position.AtOffsets(offsets.AsReadOnly(), others: Position.Earliest), until, offsets, ct);
    }

    /// <summary>Closes its connections. Calls that still read fail.</summary>
    public ValueTask DisposeAsync()
    {
        _connections.Dispose();
        _client.Forget(this);
        return ValueTask.CompletedTask;
    }

    private async IAsyncEnumerable<ConsumedRecord<TKey, TValue>> ReadFromAsync(
        Position from, Position? until, IDictionary<int, long>? offsets, [EnumeratorCancellation] CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(from);
        var decoder = new BatchDecoder<TKey, TValue>(Topic, _keys, _values);
        var fetcher = new TopicFetcher(_client, _connections, Topic, _limits) { OnReached = offsets is null ? null : (partition, next) => offsets[partition] = next };
        await foreach (var batch in fetcher.ReadAsync(from, until, ct).ConfigureAwait(false))
        {
            await decoder.PrepareAsync(batch, ct).ConfigureAwait(false);
            var records = decoder.Decode(batch, out var refusal);
            foreach (var record in records)
            {
                ct.ThrowIfCancellationRequested();
                offsets?[record.Partition] = record.Offset + 1;
                yield return record;
            }

            if (refusal is not null) throw refusal.WithRecordOf(batch);
        }
    }
}
