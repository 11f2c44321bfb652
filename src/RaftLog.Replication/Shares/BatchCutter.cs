using RaftLog.Primitives;
using RaftLog.Records;

namespace RaftLog.Replication.Shares;

/// <summary>
/// Cuts batches down to the records that a fetch has acquired. Many fetches take records from one large batch, so the
/// broker's recently cut batches stay decoded. Thread-safe; must not run on a pump.
/// </summary>
internal sealed class BatchCutter(long cacheBytesMax = 64 << 20)
{
    /// <summary>A smaller batch is cheap to decode again.</summary>
    private const int CachedBytesMin = 16 << 10;

    private readonly Lock _gate = new();
    private readonly Dictionary<Key, LinkedListNode<(Key Key, DecodedBatch Batch)>> _cached = [];
    private readonly LinkedList<(Key Key, DecodedBatch Batch)> _leastRecentFirst = new();
    private long _cachedBytes;

    /// <summary>Returns the batch in its decoded form, if that is cached.</summary>
    internal DecodedBatch? Find(RaftGroupId partition, ReadOnlySpan<byte> batch)
    {
        lock (_gate)
        {
            if (!_cached.TryGetValue(Key.Of(partition, batch), out var node))
                return null;
            _leastRecentFirst.Remove(node);
            _leastRecentFirst.AddLast(node);
            return node.Value.Batch;
        }
    }

    /// <summary>Returns the smaller of the batch itself and an uncompressed batch of the acquired records.</summary>
    internal ReadOnlyMemory<byte> Cut(
        RaftGroupId partition,
        ReadOnlyMemory<byte> batch,
        IEnumerable<ShareRange> acquired
    )
    {
        var header = new RecordBatchHeader(batch.Span);
        var (first, end) = (header.BaseOffset, header.LastOffset + 1);
        List<ShareRange> ranges =
        [
            .. acquired.Select(range => range.Clip(first, end)).Where(static range => range.Count > 0),
        ];
        if (ranges.Sum(static range => range.Count) >= header.RecordsCount)
            return batch;
        var decoded = Find(partition, batch.Span)
            ?? DecodedBatch.TryDecode(batch.Span, RecordBatch.DecompressedBytesMax);
        if (decoded is null)
            return batch;

        // A group that has reached the batch's end rarely returns to it.
        Update(Key.Of(partition, batch.Span), ranges[^1].End < end ? decoded : null);
        return decoded.TryCut(ranges.Select(static range => (range.First, range.End)), batch.Length) is { } cut
            ? cut
            : batch;
    }

    /// <summary>A batch above the limit is kept too, alone, because it is the most expensive to decode.</summary>
    private void Update(Key key, DecodedBatch? batch)
    {
        lock (_gate)
        {
            Remove(key);
            if (batch is not { RetainedBytes: >= CachedBytesMin })
                return;
            while (_cachedBytes + batch.RetainedBytes > cacheBytesMax && _leastRecentFirst.First is { } oldest)
                Remove(oldest.Value.Key);
            _cached.Add(key, _leastRecentFirst.AddLast((key, batch)));
            _cachedBytes += batch.RetainedBytes;
        }
    }

    private void Remove(Key key)
    {
        if (!_cached.Remove(key, out var node))
            return;
        _leastRecentFirst.Remove(node);
        _cachedBytes -= node.Value.Batch.RetainedBytes;
    }

    /// <summary>The CRC distinguishes a batch from its compacted form.</summary>
    private readonly record struct Key(RaftGroupId Partition, Offset BaseOffset, uint Crc)
    {
        internal static Key Of(RaftGroupId partition, ReadOnlySpan<byte> batch)
        {
            var header = new RecordBatchHeader(batch);
            return new(partition, header.BaseOffset, header.Crc);
        }
    }
}
