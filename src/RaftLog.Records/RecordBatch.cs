using System.Buffers;
using System.Buffers.Binary;
using RaftLog.Primitives;
using RaftLog.Records.Compression;

namespace RaftLog.Records;

/// <summary>
/// Operations on a whole record batch v2: framing, CRC checks and stamping of header fields. The batch is modified in
/// place and never rebuilt, except by
/// <see cref="Recompress(ReadOnlySpan{byte}, CompressionCodec, int?, int, IBufferWriter{byte})"/>.
/// </summary>
/// <remarks>
/// The <c>Stamp</c> methods assume a batch that <see cref="ReadFrame"/> or <see cref="BatchValidator"/> has accepted.
/// They throw <see cref="ArgumentException"/> if the input is shorter than a header.
/// </remarks>
public static class RecordBatch
{
    /// <summary>Kafka's default of <c>max.message.bytes</c>: one MiB and the length prefix.</summary>
    public const int DefaultBytesMax = (1 << 20) + RecordBatchHeader.LengthPrefixBytes;

    /// <summary>
    /// The most that a stored batch holds after decompression. Compaction, timestamp searches and share groups cannot
    /// read a larger batch, so every append path must reject it.
    /// </summary>
    public const int DecompressedBytesMax = 128 << 20;

    /// <summary>
    /// Finds the end of the first batch in <paramref name="source"/>. Checks only the frame: the magic and the length.
    /// </summary>
    /// <param name="source">Consecutive batches. The last may be truncated, as in a fetch response.</param>
    /// <param name="length">Length of the first batch in bytes when done, otherwise 0.</param>
    /// <returns>
    /// <see cref="OperationStatus.Done"/>; <see cref="OperationStatus.NeedMoreData"/> if the source is empty or ends
    /// inside the batch; <see cref="OperationStatus.InvalidData"/> if the magic is not 2 or the length is smaller than
    /// a header. After invalid data, the start of the next batch is unknown.
    /// </returns>
    public static OperationStatus ReadFrame(ReadOnlySpan<byte> source, out int length)
    {
        length = 0;
        if (source.Length <= RecordBatchHeader.MagicAt)
            return OperationStatus.NeedMoreData;
        if (source[RecordBatchHeader.MagicAt] != RecordBatchHeader.CurrentMagic)
            return OperationStatus.InvalidData;
        var total =
            (long)BinaryPrimitives.ReadInt32BigEndian(source[RecordBatchHeader.BatchLengthAt..])
            + RecordBatchHeader.LengthPrefixBytes;
        if (total < RecordBatchHeader.Bytes)
            return OperationStatus.InvalidData;
        if (total > source.Length)
            return OperationStatus.NeedMoreData;
        length = (int)total;
        return OperationStatus.Done;
    }

    /// <summary>CRC-32C of bytes 21 to the end of <paramref name="batch"/>, which is one whole batch.</summary>
    public static uint ComputeCrc(ReadOnlySpan<byte> batch) => Crc32C.Compute(batch[RecordBatchHeader.AttributesAt..]);

    /// <summary>True if the stored CRC matches. The CRC covers all but the first 21 bytes.</summary>
    public static bool HasValidCrc(ReadOnlySpan<byte> batch) => new RecordBatchHeader(batch).Crc == ComputeCrc(batch);

    /// <summary>Assigns the offset of the first record. The CRC does not cover this field.</summary>
    public static void StampBaseOffset(Span<byte> batch, Offset baseOffset) =>
        BinaryPrimitives.WriteInt64BigEndian(HeaderOf(batch)[RecordBatchHeader.BaseOffsetAt..], baseOffset.Value);

    /// <summary>Sets the partition leader epoch to the term of the append. The CRC does not cover this field.</summary>
    public static void StampLeaderEpoch(Span<byte> batch, Term term) =>
        BinaryPrimitives.WriteInt32BigEndian(HeaderOf(batch)[RecordBatchHeader.LeaderEpochAt..], term.Value);

    /// <summary>Makes a batch neither idempotent nor transactional, and updates its CRC.</summary>
    public static void ClearProducer(Span<byte> batch)
    {
        var attributes = new RecordBatchHeader(batch).Attributes & ~BatchAttributes.Transactional;
        BinaryPrimitives.WriteInt16BigEndian(batch[RecordBatchHeader.AttributesAt..], (short)attributes);

        // The producer id, its epoch and the base sequence are adjacent, and each is -1 when absent.
        batch[RecordBatchHeader.ProducerIdAt..RecordBatchHeader.RecordsCountAt].Fill(0xFF);
        StampCrc(batch);
    }

    /// <summary>
    /// Sets the timestamp of all records to <paramref name="nowMs"/> (<c>message.timestamp.type=LogAppendTime</c>):
    /// sets attribute bit 3 and the max timestamp, and recomputes the CRC. The record bytes and the base timestamp are
    /// unchanged.
    /// </summary>
    public static void StampLogAppendTime(Span<byte> batch, long nowMs)
    {
        var attributes = new RecordBatchHeader(batch).Attributes | BatchAttributes.LogAppendTime;
        BinaryPrimitives.WriteInt16BigEndian(batch[RecordBatchHeader.AttributesAt..], (short)attributes);
        RepairMaxTimestamp(batch, nowMs);
    }

    /// <summary>Corrects a max timestamp that does not match the records, and recomputes the CRC.</summary>
    /// <param name="batch">One whole batch.</param>
    /// <param name="maxTimestampMs">The right value: <see cref="BatchSummary.MaxTimestamp"/>.</param>
    public static void RepairMaxTimestamp(Span<byte> batch, long maxTimestampMs)
    {
        BinaryPrimitives.WriteInt64BigEndian(HeaderOf(batch)[RecordBatchHeader.MaxTimestampAt..], maxTimestampMs);
        StampCrc(batch);
    }

    /// <summary>Sets the producer id, epoch and base sequence (KIP-98), and recomputes the CRC.</summary>
    public static void StampProducer(Span<byte> batch, long producerId, short producerEpoch, int baseSequence)
    {
        BinaryPrimitives.WriteInt64BigEndian(HeaderOf(batch)[RecordBatchHeader.ProducerIdAt..], producerId);
        BinaryPrimitives.WriteInt16BigEndian(batch[RecordBatchHeader.ProducerEpochAt..], producerEpoch);
        BinaryPrimitives.WriteInt32BigEndian(batch[RecordBatchHeader.BaseSequenceAt..], baseSequence);
        StampCrc(batch);
    }

    /// <summary>
    /// Rewrites a batch with another codec, for topics whose <c>compression.type</c> is not <c>producer</c>. In the
    /// header, only the length, the codec bits and the CRC change.
    /// </summary>
    /// <param name="batch">One whole batch whose frame has been checked.</param>
    /// <param name="codec">The codec to write with.</param>
    /// <param name="level">See <see cref="RecordCompression.Compress"/>.</param>
    /// <param name="decompressedBytesMax">The limit on the batch's decompressed size.</param>
    /// <param name="destination">Receives the new batch. Nothing is written on failure.</param>
    /// <returns><see cref="RecordFault.None"/>, or why the batch could not be decompressed.</returns>
    public static RecordFault Recompress(
        ReadOnlySpan<byte> batch,
        CompressionCodec codec,
        int? level,
        int decompressedBytesMax,
        IBufferWriter<byte> destination
    )
    {
        ArgumentNullException.ThrowIfNull(destination);
        using var rewritten = new PooledBuffer(batch.Length);
        var fault = Rewrite(batch, codec, level, decompressedBytesMax, rewritten);
        if (fault == RecordFault.None)
            destination.Write(rewritten.Written);
        return fault;
    }

    /// <summary>Rewrites a batch with another codec, into a buffer rented from <paramref name="pool"/>.</summary>
    /// <param name="batch">One whole batch whose frame has been checked.</param>
    /// <param name="codec">The codec to write with.</param>
    /// <param name="level">See <see cref="RecordCompression.Compress"/>.</param>
    /// <param name="decompressedBytesMax">The limit on the batch's decompressed size.</param>
    /// <param name="pool">The pool for the new batch.</param>
    /// <param name="recompressed">The new batch, which the caller must release; null on failure.</param>
    public static RecordFault Recompress(
        ReadOnlySpan<byte> batch,
        CompressionCodec codec,
        int? level,
        int decompressedBytesMax,
        PayloadPool pool,
        out Payload? recompressed
    )
    {
        ArgumentNullException.ThrowIfNull(pool);
        using var rewritten = new PooledBuffer(batch.Length);
        var fault = Rewrite(batch, codec, level, decompressedBytesMax, rewritten);
        recompressed = fault == RecordFault.None ? pool.Copy(rewritten.Written) : null;
        return fault;
    }

    /// <summary>
    /// Returns the size of a batch's records after decompression, or null if it exceeds
    /// <see cref="DecompressedBytesMax"/>. Does not keep the records in memory, and stops at a malformed record.
    /// </summary>
    public static int? MeasureRecords(ReadOnlySpan<byte> batch)
    {
        if (new RecordBatchHeader(batch).Codec == CompressionCodec.None)
            return batch.Length - RecordBatchHeader.Bytes;
        var scanner = new RecordScanner(batch, DecompressedBytesMax);
        try
        {
            while (scanner.MoveNext()) { }
            return scanner.Fault == RecordFault.DecompressedTooLarge ? null : scanner.DecompressedBytes;
        }
        finally
        {
            scanner.Dispose();
        }
    }

    /// <summary>Sets length and CRC of a batch whose other bytes are final.</summary>
    internal static void Seal(Span<byte> batch)
    {
        BinaryPrimitives.WriteInt32BigEndian(
            batch[RecordBatchHeader.BatchLengthAt..],
            batch.Length - RecordBatchHeader.LengthPrefixBytes
        );
        StampCrc(batch);
    }

    private static RecordFault Rewrite(
        ReadOnlySpan<byte> batch,
        CompressionCodec codec,
        int? level,
        int decompressedBytesMax,
        PooledBuffer rewritten
    )
    {
        using var reader = new RecordBatchReader(batch, decompressedBytesMax);
        if (reader.Fault != RecordFault.None)
            return reader.Fault;
        rewritten.Write(batch[..RecordBatchHeader.Bytes]);
        RecordCompression.Compress(codec, reader.Block, rewritten, level);
        var attributes =
            (new RecordBatchHeader(batch).Attributes & ~BatchAttributes.CodecMask) | (BatchAttributes)codec;
        BinaryPrimitives.WriteInt16BigEndian(rewritten.Written[RecordBatchHeader.AttributesAt..], (short)attributes);
        Seal(rewritten.Written);
        return RecordFault.None;
    }

    private static void StampCrc(Span<byte> batch) =>
        BinaryPrimitives.WriteUInt32BigEndian(batch[RecordBatchHeader.CrcAt..], ComputeCrc(batch));

    private static Span<byte> HeaderOf(Span<byte> batch)
    {
        if (batch.Length < RecordBatchHeader.Bytes)
            throw new ArgumentException("A record batch has at least 61 bytes.", nameof(batch));
        return batch;
    }
}
