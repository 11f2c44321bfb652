using System.Buffers;
using RaftLog.Protocol;
using RaftLog.Records;

namespace RaftLog.Server.KafkaApi.Legacy;

/// <summary>Converts the record batches of one fetch response to uncompressed messages.</summary>
/// <remarks>
/// As in Kafka, headers and transaction markers are dropped, aborted records are not, and zstd is an error.
/// </remarks>
/// <param name="magic">The message format.</param>
/// <param name="requestedBytesMax">The client's limit for the response.</param>
internal sealed class DownConverter(byte magic, int requestedBytesMax)
{
    private long _decompressedBytes;
    private int _bytesMax;
    private bool _mayExceedLimits;

    /// <summary>The size of the messages of all partitions.</summary>
    internal long Bytes { get; private set; }

    /// <summary>Also bounds the CPU time of a response with many partitions that each need part of a batch.</summary>
    private bool IsFull => Bytes > 0 && (Bytes >= _bytesMax || _decompressedBytes > RecordBatch.DecompressedBytesMax);

    /// <summary>Sets the limit for the next conversions.</summary>
    /// <param name="bytesAvailable">The memory for the response.</param>
    /// <param name="mayExceedLimits">True to write the response's first message even if it does not fit.</param>
    internal void LimitTo(int bytesAvailable, bool mayExceedLimits) =>
        (_bytesMax, _mayExceedLimits) = (Math.Min(requestedBytesMax, bytesAvailable), mayExceedLimits);

    /// <summary>Appends the records from the partition's position on, as far as they fit.</summary>
    /// <returns>The error of a batch that cannot be converted, unless messages precede it.</returns>
    internal ErrorCode Convert(ReadOnlySpan<byte> batches, FetchedMessages partition)
    {
        while (!IsFull && RecordBatch.ReadFrame(batches, out var length) == OperationStatus.Done)
        {
            var header = new RecordBatchHeader(batches);
            var error =
                header.IsControl || header.RecordsCount == 0 ? ErrorCode.None : Append(batches[..length], partition);
            if (error is not ErrorCode.None)
                return partition.HasResult ? ErrorCode.None : error ?? ErrorCode.None;
            partition.Position = Math.Max(partition.Position, header.LastOffset.Value + 1);
            batches = batches[length..];
        }

        return ErrorCode.None;
    }

    /// <returns>Null if a record does not fit.</returns>
    private ErrorCode? Append(ReadOnlySpan<byte> batch, FetchedMessages partition)
    {
        if (new RecordBatchHeader(batch).Codec == CompressionCodec.Zstd)
            return ErrorCode.UnsupportedCompressionType;
        using var reader = new RecordBatchReader(batch, RecordBatch.DecompressedBytesMax);
        _decompressedBytes += reader.Block.Length;
        var header = reader.Header;
        var hasAppendTime = header.TimestampType == TimestampType.LogAppendTime;
        var records = reader.Records;

        // A batch that Kafka has accepted can have several records with one offset.
        var start = partition.Position;
        while (records.MoveNext())
        {
            var record = records.Current;
            var offset = header.BaseOffset.Value + record.OffsetDelta;
            if (offset < start)
                continue;
            var message = new LegacyMessage
            {
                Magic = magic,
                Attributes = hasAppendTime && magic > 0 ? BatchAttributes.LogAppendTime : default,
                Timestamp = hasAppendTime ? header.MaxTimestamp : header.BaseTimestamp + record.TimestampDelta,
                Key = record.Key,
                Value = record.Value,
            };

            // A partition's first message may exceed the limit that its compressed batch has met.
            var written = partition.Messages.WrittenCount;
            var room = Math.Min(_bytesMax - Bytes, written == 0 ? long.MaxValue : (long)partition.BytesMax - written);

            // The next fetch starts after the last offset, so one response must have all records of that offset.
            if (message.Bytes > room && offset >= partition.Position && !(Bytes == 0 && _mayExceedLimits))
                return null;
            message.WriteTo(partition.Messages, offset);
            Bytes += message.Bytes;
            partition.Position = offset + 1;
        }

        return reader.Fault == RecordFault.None && records.Fault == RecordFault.None
            ? ErrorCode.None
            : ErrorCode.CorruptMessage;
    }
}
