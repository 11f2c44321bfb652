using RaftLog.Records;
using RaftLog.Records.Compression;

namespace RaftLog.Server.KafkaApi.Legacy;

/// <summary>Converts one produced message set to one record batch. Never throws on bad input.</summary>
/// <param name="decompressedBytesMax">The limit on the size of all messages after decompression.</param>
/// <param name="nowMs">The timestamp for a message without one, which a lookup by time would pass over.</param>
internal sealed class UpConverter(int decompressedBytesMax, long nowMs)
{
    private readonly RecordBatchBuilder _batch = new();

    /// <summary>The size of the messages that were read, including those of a rejected set.</summary>
    internal int DecompressedBytes { get; private set; }

    /// <summary>Returns <see cref="BatchValidationResult.Valid"/> and the batch, or the reason to reject it.</summary>
    /// <remarks>The batch has the codec of the last compressed message, as in Kafka.</remarks>
    internal BatchValidationResult Convert(ReadOnlySpan<byte> messages, out byte[] batch)
    {
        batch = [];
        var codec = CompressionCodec.None;
        while (!messages.IsEmpty)
        {
            if (!LegacyMessage.TryRead(ref messages, out var message))
                return BatchValidationResult.CrcMismatch;
            var isCompressed = message.Codec != CompressionCodec.None;
            if ((isCompressed ? Unwrap(message) : Add(message)) is not BatchValidationResult.Valid and var rejection)
                return rejection;
            if (isCompressed)
                codec = message.Codec;
        }

        if (_batch.Count == 0)
            return BatchValidationResult.Empty;
        batch = _batch.Compress(codec).ToArray();
        return BatchValidationResult.Valid;
    }

    private BatchValidationResult Add(in LegacyMessage message)
    {
        if (message.Bytes > decompressedBytesMax - DecompressedBytes)
            return BatchValidationResult.DecompressedTooLarge;
        DecompressedBytes += message.Bytes;
        return Append(message);
    }

    private BatchValidationResult Unwrap(in LegacyMessage wrapper)
    {
        if (wrapper.Codec >= CompressionCodec.Zstd)
            return BatchValidationResult.CodecNotAllowed;
        var block = wrapper is { Magic: 0, Codec: CompressionCodec.Lz4 }
            ? Lz4Framing.WithHeaderChecksum(wrapper.Value.Span)
            : wrapper.Value.Span;
        using var inner = new PooledBuffer(block.Length);
        var fault = RecordCompression.Decompress(wrapper.Codec, block, inner, decompressedBytesMax - DecompressedBytes);
        DecompressedBytes += inner.Written.Length;
        if (fault != RecordFault.None)
            return fault == RecordFault.DecompressedTooLarge
                ? BatchValidationResult.DecompressedTooLarge
                : BatchValidationResult.CompressionInvalid;
        var result = BatchValidationResult.Empty;
        for (ReadOnlySpan<byte> messages = inner.Written; !messages.IsEmpty; )
        {
            result = LegacyMessage.TryRead(ref messages, out var message)
                ? Append(message)
                : BatchValidationResult.CrcMismatch;
            if (result != BatchValidationResult.Valid)
                break;
        }

        return result;
    }

    private BatchValidationResult Append(in LegacyMessage message)
    {
        if (message.Codec != CompressionCodec.None)
            return BatchValidationResult.RecordMalformed;
        if (message.Magic > 0 && message.Attributes.HasFlag(BatchAttributes.LogAppendTime))
            return BatchValidationResult.LogAppendTimeSet;
        var timestamp = message.Timestamp == RecordBatchHeader.NoTimestamp ? nowMs : message.Timestamp;
        _batch.Append(timestamp, message.Key, message.Value);
        return BatchValidationResult.Valid;
    }
}
