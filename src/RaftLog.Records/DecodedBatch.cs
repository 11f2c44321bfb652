using System.Buffers.Binary;
using RaftLog.Primitives;

namespace RaftLog.Records;

/// <summary>
/// An uncompressed copy of a batch with an index of its records, from which smaller batches are cut without decoding
/// it again. Immutable.
/// </summary>
public sealed class DecodedBatch
{
    private readonly byte[] _batch;
    private readonly int[] _offsetDeltas;

    // The start of each record in the batch, and then the batch's end.
    private readonly int[] _positions;

    private DecodedBatch(byte[] batch, int[] offsetDeltas, int[] positions) =>
        (_batch, _offsetDeltas, _positions) = (batch, offsetDeltas, positions);

    /// <summary>The memory that this instance takes.</summary>
    public long RetainedBytes => _batch.Length + (2L * sizeof(int) * _positions.Length);

    /// <summary>The whole batch without compression. Its length and CRC fields are those of the original.</summary>
    public ReadOnlySpan<byte> Uncompressed => _batch;

    /// <summary>Returns null if the records cannot be read.</summary>
    /// <param name="batch">One whole batch whose frame and CRC have been checked.</param>
    /// <param name="decompressedBytesMax">The limit on the decompressed size.</param>
    public static DecodedBatch? TryDecode(ReadOnlySpan<byte> batch, int decompressedBytesMax)
    {
        using var reader = new RecordBatchReader(batch, decompressedBytesMax);
        List<int> offsetDeltas = [];
        List<int> positions = [RecordBatchHeader.Bytes];
        var records = reader.Records;
        while (records.MoveNext())
        {
            if (offsetDeltas is [.., var previous] && previous >= records.Current.OffsetDelta)
                return null;
            offsetDeltas.Add(records.Current.OffsetDelta);
            positions.Add(RecordBatchHeader.Bytes + records.Position);
        }

        if (reader.Fault != RecordFault.None || records.Fault != RecordFault.None)
            return null;
        byte[] copy = [.. batch[..RecordBatchHeader.Bytes], .. reader.Block];
        BinaryPrimitives.WriteInt16BigEndian(
            copy.AsSpan(RecordBatchHeader.AttributesAt),
            (short)(reader.Header.Attributes & ~BatchAttributes.CodecMask)
        );
        return new DecodedBatch(copy, [.. offsetDeltas], [.. positions]);
    }

    /// <summary>
    /// Returns an uncompressed batch with the records in some offset ranges. Like a compacted batch, it keeps the
    /// original's offset range, so the records are copied byte for byte.
    /// </summary>
    /// <param name="ranges">Disjoint ranges with exclusive ends, in order. They may extend beyond the batch.</param>
    /// <param name="bytesMax">The size above which the result is null.</param>
    public byte[]? TryCut(IEnumerable<(Offset First, Offset End)> ranges, int bytesMax)
    {
        List<(int First, int End)> parts = [.. ranges.Select(range => (IndexOf(range.First), IndexOf(range.End)))];
        var bytes = RecordBatchHeader.Bytes + parts.Sum(part => _positions[part.End] - _positions[part.First]);
        if (bytes > bytesMax)
            return null;

        var cut = new byte[bytes];
        _batch.AsSpan(0, RecordBatchHeader.Bytes).CopyTo(cut);
        var (position, count) = (RecordBatchHeader.Bytes, 0);
        foreach (var (first, end) in parts)
        {
            var records = _batch.AsSpan(_positions[first].._positions[end]);
            records.CopyTo(cut.AsSpan(position));
            (position, count) = (position + records.Length, count + end - first);
        }

        BinaryPrimitives.WriteInt32BigEndian(cut.AsSpan(RecordBatchHeader.RecordsCountAt), count);
        RecordBatch.Seal(cut);
        return cut;
    }

    /// <summary>Returns the index of the first record at or after an offset.</summary>
    private int IndexOf(Offset offset)
    {
        var delta = (int)Math.Clamp(offset - new RecordBatchHeader(_batch).BaseOffset, 0, int.MaxValue);
        var index = Array.BinarySearch(_offsetDeltas, delta);
        return index < 0 ? ~index : index;
    }
}
