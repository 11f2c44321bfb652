using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace RaftLog.Records;

/// <summary>
/// Removes records from batches. Retained records are copied byte for byte, so their offsets, timestamps and headers
/// cannot change. The batch keeps its offset range, producer and sequence numbers. Filtering in two passes gives the
/// same bytes as filtering in one. Not thread-safe.
/// </summary>
/// <param name="decompressedBytesMax">The limit on a batch's decompressed size.</param>
public sealed class BatchFilter(int decompressedBytesMax)
{
    private readonly ArrayBufferWriter<byte> _batch = new();
    private readonly ArrayBufferWriter<byte> _uncompressed = new();

    /// <summary>Makes a batch of the records that <paramref name="selector"/> keeps, with the same codec.</summary>
    /// <param name="batch">One whole batch whose frame and CRC have been checked.</param>
    /// <param name="selector">Selects the records to keep.</param>
    /// <param name="filtered">The new batch, valid until the next call.</param>
    /// <returns>False if the batch must stay unchanged: all records are kept, or some cannot be read.</returns>
    public bool TryFilter(ReadOnlySpan<byte> batch, IRecordSelector selector, out ReadOnlySpan<byte> filtered)
    {
        ArgumentNullException.ThrowIfNull(selector);
        filtered = default;
        using var reader = new RecordBatchReader(batch, decompressedBytesMax);
        if (reader.Fault != RecordFault.None)
            return false;
        var (codec, baseOffset, baseTimestampMs) = (
            reader.Header.Codec,
            reader.Header.BaseOffset,
            reader.Header.BaseTimestamp
        );
        Begin(batch);
        var kept = codec == CompressionCodec.None ? _batch : _uncompressed;

        // A run of kept records is copied only when a dropped record ends it, so an unchanged batch is never copied.
        var (runStart, runEnd, count, maxTimestampMs) = (0, 0, 0, RecordBatchHeader.NoTimestamp);
        var records = reader.Records;
        while (records.MoveNext())
        {
            var record = records.Current;
            if (selector.Keeps(baseOffset + record.OffsetDelta, record))
            {
                count++;
                maxTimestampMs = Math.Max(maxTimestampMs, unchecked(baseTimestampMs + record.TimestampDelta));
            }
            else
            {
                if (runEnd > runStart)
                    kept.Write(reader.Block[runStart..runEnd]);
                runStart = records.Position;
            }

            runEnd = records.Position;
        }

        if (records.Fault != RecordFault.None || count == reader.Header.RecordsCount)
            return false;
        kept.Write(reader.Block[runStart..runEnd]);
        if (codec != CompressionCodec.None && count > 0)
            RecordCompression.Compress(codec, kept.WrittenSpan, _batch);
        filtered = Finish(count, maxTimestampMs);
        return true;
    }

    /// <summary>Returns the batch with all records removed, valid until the next call.</summary>
    public ReadOnlySpan<byte> Empty(ReadOnlySpan<byte> batch)
    {
        Begin(batch);
        return Finish(0, RecordBatchHeader.NoTimestamp);
    }

    private void Begin(ReadOnlySpan<byte> batch)
    {
        _uncompressed.ResetWrittenCount();
        _batch.ResetWrittenCount();
        _batch.Write(batch[..RecordBatchHeader.Bytes]);
    }

    private Span<byte> Finish(int count, long maxTimestampMs)
    {
        var batch = MemoryMarshal.AsMemory(_batch.WrittenMemory).Span;
        var header = new RecordBatchHeader(batch);
        BinaryPrimitives.WriteInt32BigEndian(batch[RecordBatchHeader.RecordsCountAt..], count);
        if (header.TimestampType == TimestampType.CreateTime)
            BinaryPrimitives.WriteInt64BigEndian(batch[RecordBatchHeader.MaxTimestampAt..], maxTimestampMs);

        // Clear the codec bits: clients would try to decompress the empty body, which no codec accepts.
        if (count == 0)
            BinaryPrimitives.WriteInt16BigEndian(
                batch[RecordBatchHeader.AttributesAt..],
                (short)(header.Attributes & ~BatchAttributes.CodecMask)
            );
        RecordBatch.Seal(batch);
        return batch;
    }
}
