using System.Globalization;
using System.Text;
using RaftLog.Admin;
using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Replication.Shares;
using RaftLog.Replication.Transactions;
using RaftLog.Server.Cluster;

namespace RaftLog.Server.CoordinatorRuntime.Shares;

/// <summary>
/// Builds one batch with the dead letters of the first failed records. A batch commits atomically, so a write has no
/// partial progress to lose. A large letter gets a batch of its own.
/// </summary>
internal sealed class DeadLetterBatch(string groupId, TopicPartition source, Guid topicId, long nowMs)
{
    internal const int BytesTarget = 512 << 10;

    /// <summary>Bounds the records that are decoded for one batch.</summary>
    private const int LettersMax = 2000;

    /// <summary>A producer can forge the headers of an earlier letter, so their size needs a limit.</summary>
    private const int OriginalValueBytesMax = 8 << 10;

    private readonly RecordBatchBuilder _builder = new();

    /// <summary>An expired record is copied regardless, because retention deletes it next.</summary>
    internal bool CopiesRecords { get; init; }

    /// <summary>A letter that would exceed this size has no copy.</summary>
    internal int BytesMax { get; init; } = InternalProducer.BatchBytesMax;

    /// <summary>The offset below which <see cref="Aborted"/> is complete.</summary>
    internal Offset StableEnd { get; init; }

    internal AbortedTransactions Aborted { get; init; } = AbortedTransactions.None;

    /// <param name="ranges">The failed offsets, in order.</param>
    /// <param name="batches">The batches with those offsets. Records may be missing.</param>
    /// <returns>The batch, and the offset below which it has all letters.</returns>
    internal (byte[] Batch, Offset End) Build(
        IReadOnlyList<ShareRange> ranges,
        IReadOnlyList<ReadOnlyMemory<byte>> batches
    )
    {
        // A codec of the source keeps the letters about as small as their records, and is known to its readers.
        var codec = batches
            .Select(static batch => new RecordBatchHeader(batch.Span).Codec)
            .FirstOrDefault(static codec => codec != CompressionCodec.None);
        _builder.Reset(new RecordBatchOptions { Codec = codec });
        var end = ranges[0].First;
        foreach (var letter in LettersOf(ranges, batches).Take(LettersMax))
        {
            if (_builder.Count > 0 && _builder.UncompressedBytes + letter.Bytes > BytesTarget)
                break;
            Append(letter);
            end = letter.Offset + 1;
            if (_builder.Count == 1 && IsTooLarge())
            {
                _builder.Reset();
                Append(letter with { Key = null, Value = null, Copied = [] });
            }
        }

        return (_builder.ToArray(), end);
    }

    private static RecordHeader Header(string name, string value) => new(name, Encoding.UTF8.GetBytes(value));

    private static RecordHeader Header(string name, long value) =>
        Header(name, value.ToString(CultureInfo.InvariantCulture));

    /// <summary>Returns the headers of a record's first failure, if the record is itself a dead letter.</summary>
    private static List<RecordHeader> OriginOf(List<RecordHeader> headers)
    {
        var prefix = headers.Exists(static h => h.Key == LetterHeaders.OriginalPrefix + "topic")
            ? LetterHeaders.OriginalPrefix
            : LetterHeaders.Prefix;
        return
        [
            .. LetterHeaders
                .All.Select(static name => name[LetterHeaders.Prefix.Length..])
                .SelectMany(name =>
                    headers
                        .Where(h => h.Key == prefix + name && h.Value?.Length <= OriginalValueBytesMax)
                        .TakeLast(1)
                        .Select(h => new RecordHeader(LetterHeaders.OriginalPrefix + name, h.Value))
                ),
        ];
    }

    /// <summary>Tools match on the messages for rejected and exhausted records, so they are Kafka's.</summary>
    private static string MessageOf(DeliveryStatus status) =>
        status switch
        {
            DeliveryStatus.Rejected => "Offset rejected by client.",
            DeliveryStatus.Expired => "Offset exceeded the topic's retention.",
            _ => "Offset delivery count exceeded the threshold.",
        };

    private static string CauseOf(ShareRange range) =>
        (range.Status, range.Cause) switch
        {
            (DeliveryStatus.Rejected, _) => "rejected",
            (DeliveryStatus.Expired, _) => "retention-expired",
            (_, FailureCause.Released) => "released",
            (_, FailureCause.LockExpired) => "lock-expired",
            (_, FailureCause.Disconnected) => "disconnected",
            _ => "unknown",
        };

    private bool Copies(ShareRange range) => CopiesRecords || range.Status == DeliveryStatus.Expired;

    private bool IsTooLarge() =>
        _builder.UncompressedBytes > RecordBatch.DecompressedBytesMax
        || (_builder.UncompressedBytes > BytesMax / 2 && _builder.ToArray().Length > BytesMax);

    private void Append(Letter letter) =>
        _builder.Append(nowMs, letter.Key, letter.Value, [.. letter.Copied, .. letter.Described]);

    private IEnumerable<Letter> LettersOf(IReadOnlyList<ShareRange> ranges, IReadOnlyList<ReadOnlyMemory<byte>> batches)
    {
        var next = 0;
        Dictionary<Offset, SourceRecord> decoded = [];
        foreach (var range in ranges)
        {
            for (var offset = range.First; offset < range.End; offset += 1)
            {
                for (; next < batches.Count && new RecordBatchHeader(batches[next].Span).BaseOffset <= offset; next++)
                    decoded = Decode(batches[next].Span, ranges, offset);
                yield return LetterOf(range, offset, decoded.GetValueOrDefault(offset));
            }
        }
    }

    /// <summary>Returns a batch's first failed records; none if it ends before the given offset.</summary>
    private Dictionary<Offset, SourceRecord> Decode(
        ReadOnlySpan<byte> batch,
        IReadOnlyList<ShareRange> ranges,
        Offset from
    )
    {
        Dictionary<Offset, SourceRecord> found = [];
        var header = new RecordBatchHeader(batch);
        if (header.IsControl || header.LastOffset < from)
            return found;
        using var reader = new RecordBatchReader(batch, RecordBatch.DecompressedBytesMax);
        var records = reader.Records;
        for (var range = 0; found.Count < LettersMax && records.MoveNext(); )
        {
            var record = records.Current;
            var offset = header.BaseOffset + record.OffsetDelta;
            while (range < ranges.Count && ranges[range].End <= offset)
                range++;
            if (range == ranges.Count)
                break;
            if (offset < ranges[range].First)
                continue;

            List<RecordHeader> headers = [];
            foreach (var each in record.Headers)
                headers.Add(new RecordHeader(Encoding.UTF8.GetString(each.Key), each.Value.ToArray()));
            found[offset] = new SourceRecord(
                Copies(ranges[range]) ? record.Key.ToArray() : null,
                Copies(ranges[range]) ? record.Value.ToArray() : null,
                headers,
                header.TimestampType == TimestampType.LogAppendTime
                    ? header.MaxTimestamp
                    : unchecked(header.BaseTimestamp + record.TimestampDelta),
                TransactionOf(header)
            );
        }

        return found;
    }

    private string? TransactionOf(RecordBatchHeader batch)
    {
        if (!batch.IsTransactional)
            return null;
        if (batch.BaseOffset >= StableEnd)
            return LetterHeaders.Undecided;
        return Aborted.Contains(batch.ProducerId, batch.BaseOffset) ? LetterHeaders.Aborted : null;
    }

    private Letter LetterOf(ShareRange range, Offset offset, SourceRecord? record)
    {
        List<RecordHeader> described =
        [
            Header(LetterHeaders.Topic, source.Topic),
            Header(LetterHeaders.Partition, source.Partition),
            Header(LetterHeaders.Offset, offset.Value),
            Header(LetterHeaders.Group, groupId),
            Header(LetterHeaders.DeliveryCount, range.DeliveryCount),
            Header(LetterHeaders.Message, MessageOf(range.Status)),
            Header(LetterHeaders.TopicId, topicId.ToKafkaString()),
            Header(LetterHeaders.Cause, CauseOf(range)),
        ];
        if (range.Reason is { Length: > 0 } reason)
            described.Add(Header(LetterHeaders.Reason, reason));
        if (record is null)
            return new(offset, null, null, [], described);

        described.Add(Header(LetterHeaders.Timestamp, record.TimestampMs));
        if (record.Transaction is { } outcome)
            described.Add(Header(LetterHeaders.Transaction, outcome));
        if (record.Headers.Exists(IsLetterHeader))
            described.AddRange(OriginOf(record.Headers));
        var copied = record.Headers.FindAll(header => Copies(range) && !IsLetterHeader(header));
        return new(offset, record.Key, record.Value, copied, described);

        static bool IsLetterHeader(RecordHeader header) =>
            header.Key.StartsWith(LetterHeaders.Prefix, StringComparison.Ordinal);
    }

    private sealed record SourceRecord(
        byte[]? Key,
        byte[]? Value,
        List<RecordHeader> Headers,
        long TimestampMs,
        string? Transaction
    );

    private sealed record Letter(
        Offset Offset,
        byte[]? Key,
        byte[]? Value,
        List<RecordHeader> Copied,
        List<RecordHeader> Described
    )
    {
        internal long Bytes =>
            (Key?.LongLength ?? 0)
            + (Value?.LongLength ?? 0)
            + Copied.Concat(Described).Sum(static h => 2L + h.Key.Length + (h.Value?.Length ?? 0));
    }
}
