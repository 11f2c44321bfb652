using System.Buffers;
using System.Text;
using RaftLog.Admin.Models;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Records;
using RaftLog.Schemas;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>
/// Scans one fetch response, skipping transaction markers and aborted records as a consumer does. Afterwards
/// <see cref="Found"/> holds every match from <see cref="Start"/> to <see cref="End"/>; that range is narrowed to at
/// most one page of matches.
/// </summary>
/// <param name="query">The record query.</param>
/// <param name="decoder">Decodes records for a search; null if the cluster has no schemas.</param>
/// <param name="partition">The partition that was fetched.</param>
/// <param name="from">The offset that was fetched.</param>
/// <param name="end">The exclusive end offset of the scan.</param>
internal sealed class RecordWindow(RecordQuery query, TypedRecordDecoder? decoder, int partition, long from, long end)
{
    /// <summary>
    /// No new batch is started after this many decompressed bytes, since a small fetch can expand enormously.
    /// </summary>
    private const int BytesMax = 4 << 20;

    /// <summary>The matching records, by ascending offset.</summary>
    internal Queue<StoredRecord> Found { get; } = [];

    /// <summary>The first offset of the scanned range.</summary>
    internal long Start { get; private set; } = from;

    /// <summary>The exclusive end offset of the scanned range.</summary>
    internal long End { get; private set; } = from;

    /// <summary>The timestamp of the last scanned record in query order, or null if none was scanned.</summary>
    internal long? LastScannedTimestamp { get; private set; }

    internal long Records { get; private set; }

    /// <summary>The decompressed size of the scanned batches, plus the size of any decoded records.</summary>
    internal long Bytes { get; private set; }

    private bool IsFull => !query.IsNewestFirst && Found.Count == query.Limit;

    /// <param name="fetched">The partition's fetch response.</param>
    /// <param name="logStart">The partition's first offset, which may be within a batch.</param>
    /// <param name="decompressedBytesMax">The maximum decompressed size of one batch.</param>
    /// <exception cref="ApiException">A batch cannot be read.</exception>
    internal async Task ScanAsync(FetchResponse.PartitionData fetched, long logStart, int decompressedBytesMax)
    {
        var aborted = new Queue<FetchResponse.AbortedTransaction>(
            (fetched.AbortedTransactions ?? []).OrderBy(static each => each.FirstOffset)
        );
        HashSet<long> aborting = [];
        var rest = fetched.Records.Bytes;
        while (
            End < end
            && Bytes < BytesMax
            && !IsFull
            && RecordBatch.ReadFrame(rest.Span, out var length) == OperationStatus.Done
        )
        {
            var batch = rest[..length];
            rest = rest[length..];
            var header = new RecordBatchHeader(batch.Span);

            // When reading backwards, include the first batch's records below the fetch offset: they are needed next
            // and already fetched.
            if (query.IsNewestFirst && Bytes == 0)
                Start = Math.Max(logStart, Math.Min(Start, header.BaseOffset.Value));
            End = Math.Min(end, header.LastOffset.Value + 1);
            while (aborted.TryPeek(out var next) && next.FirstOffset <= header.LastOffset.Value)
                aborting.Add(aborted.Dequeue().ProducerId);
            if (header.IsControl)
                aborting.Remove(header.ProducerId);
            if (
                header.IsControl
                || header.BaseOffset.Value >= end
                || (header.IsTransactional && aborting.Contains(header.ProducerId))
            )
                Bytes += length;
            else
                await ScanAsync(batch, decompressedBytesMax);
        }
    }

    private async Task ScanAsync(ReadOnlyMemory<byte> batch, int decompressedBytesMax)
    {
        DecodedMatches decoded = new([], []);
        if (query.IsFiltered && decoder is not null)
        {
            foreach (var (offset, data, idHeader, isKey) in CopyTypedData(batch.Span, decompressedBytesMax))
            {
                var typed = await decoder.DecodeAsync(data, idHeader, isKey);
                var json = typed?.Json ?? [];
                Bytes += json.Length;
                if (query.Search?.IsIn(json) == true)
                    decoded.Search.Add(offset);
                if (!isKey && query.Where?.Matches(json, typed?.Type == ParsedSchema.ProtobufType) == true)
                    decoded.Where.Add(offset);
            }
        }

        Scan(batch.Span, decompressedBytesMax, decoded);
    }

    /// <summary>Copies the keys and values that may have a schema id, because decoding them is asynchronous.</summary>
    private List<(long Offset, byte[] Data, byte[]? IdHeader, bool IsKey)> CopyTypedData(
        ReadOnlySpan<byte> batch,
        int decompressedBytesMax
    )
    {
        List<(long, byte[], byte[]?, bool)> found = [];
        using var reader = new RecordBatchReader(batch, decompressedBytesMax);
        for (var records = reader.Records; records.MoveNext(); )
        {
            var record = records.Current;
            var offset = reader.Header.BaseOffset.Value + record.OffsetDelta;
            if (offset < Start || offset >= end)
                continue;
            foreach (var isKey in (ReadOnlySpan<bool>)[true, false])
            {
                var data = isKey ? record.Key : record.Value;
                var idHeader = IdHeaderOf(record, isKey);
                if (!data.IsNull && SchemaFraming.TryReadId(idHeader is null ? data.Span : idHeader, out _))
                    found.Add((offset, data.Span.ToArray(), idHeader, isKey));
            }
        }

        return found;
    }

    private static byte[]? IdHeaderOf(in RecordView record, bool isKey)
    {
        byte[]? last = null;
        foreach (var header in record.Headers)
        {
            if (Ascii.Equals(header.Key, SchemaFraming.HeaderOf(isKey)))
                last = header.Value.IsNull ? null : header.Value.Span.ToArray();
        }

        return last;
    }

    private void Scan(ReadOnlySpan<byte> batch, int decompressedBytesMax, DecodedMatches decoded)
    {
        using var reader = new RecordBatchReader(batch, decompressedBytesMax);
        var header = reader.Header;
        var records = reader.Records;
        Bytes += RecordBatchHeader.Bytes + reader.Block.Length;
        while (!IsFull && records.MoveNext())
        {
            var record = records.Current;
            var offset = header.BaseOffset.Value + record.OffsetDelta;
            if (offset < Start || offset >= end)
                continue;
            var timestamp =
                header.TimestampType == TimestampType.LogAppendTime
                    ? header.MaxTimestamp
                    : unchecked(header.BaseTimestamp + record.TimestampDelta);
            Records++;
            if (!query.IsNewestFirst || LastScannedTimestamp is null)
                LastScannedTimestamp = timestamp;
            var key = record.Key;
            var value = record.Value;
            if (query.InternalDecoder?.Decode(key, value) is { } json)
            {
                key = json.Key;
                value = json.Value;
                Bytes += key.Span.Length + value.Span.Length;
            }

            if (
                (decoded.Search.Contains(offset) || HasText(record, key, value))
                && (decoded.Where.Contains(offset) || query.Where?.Matches(value.Span) != false)
            )
                AddMatch(
                    new StoredRecord(
                        partition,
                        offset,
                        timestamp,
                        Truncate(key),
                        Truncate(value),
                        HeadersOf(record),
                        record.HeadersCount
                    )
                );
        }

        if (reader.Fault != RecordFault.None || records.Fault != RecordFault.None)
            throw ApiException.Of(
                ErrorCode.CorruptMessage,
                $"The batch at offset {header.BaseOffset.Value} of partition {partition} cannot be read"
            );
    }

    private void AddMatch(StoredRecord record)
    {
        Found.Enqueue(record);
        if (IsFull)
            End = record.Offset.Value + 1;
        if (Found.Count <= query.Limit)
            return;
        Start = Found.Dequeue().Offset.Value + 1;
        LastScannedTimestamp = Found.Peek().Timestamp.Value;
    }

    private bool HasText(in RecordView record, NullableBytes key, NullableBytes value)
    {
        if (query.Search is not { } search || search.IsIn(key.Span) || search.IsIn(value.Span))
            return true;
        foreach (var header in record.Headers)
        {
            if (search.IsIn(header.Key) || search.IsIn(header.Value.Span))
                return true;
        }

        return false;
    }

    private List<StoredHeader> HeadersOf(in RecordView record)
    {
        List<StoredHeader> headers = [];
        foreach (var header in record.Headers)
        {
            if (headers.Count == query.HeadersMax)
                break;
            headers.Add(new StoredHeader(Truncate(header.Key), Truncate(header.Value)));
        }

        return headers;
    }

    private StoredBytes? Truncate(NullableBytes bytes) => bytes.IsNull ? null : Truncate(bytes.Span);

    private StoredBytes Truncate(ReadOnlySpan<byte> bytes)
    {
        var kept = bytes[..Math.Min(bytes.Length, query.ValueBytesMax)];
        var stored = kept.Contains((byte)'\\') ? Encoding.UTF8.GetString(kept) : null;
        var text = stored is null ? null : RecordText.Of(stored);
        return new(kept.ToArray(), bytes.Length, bytes.Length > kept.Length, Text: text == stored ? null : text);
    }

    /// <summary>The offsets whose decoded data has the search's text, and those that meet the field filter.</summary>
    private sealed record DecodedMatches(HashSet<long> Search, HashSet<long> Where);
}
