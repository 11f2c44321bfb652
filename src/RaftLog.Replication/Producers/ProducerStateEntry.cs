using System.Buffers;
using System.Buffers.Binary;
using RaftLog.Primitives;

namespace RaftLog.Replication.Producers;

/// <summary>
/// One producer's entry in a <see cref="ProducerTable"/>: its epoch, recent batches and transaction state.
/// </summary>
/// <remarks>Most producers write only one batch, so storage for more batches is allocated on demand.</remarks>
internal sealed class ProducerStateEntry(long id)
{
    /// <summary>The size of the deduplication window. A client has at most five requests in flight.</summary>
    internal const int WindowBatches = 5;

    /// <summary>The number of bytes that <see cref="WriteTransactionTo"/> writes.</summary>
    internal const int TransactionBytes = 8 + 8 + 8 + 2 + 4 + 8;

    internal static readonly Offset NoOffset = new(-1);

    private const int HeadBytes = 8 + 2 + 8 + 1;
    private const int BatchBytesWithoutTime = 4 + 4 + 8 + 8 + 4;
    private const int BatchBytes = BatchBytesWithoutTime + 8;

    private BatchMetadata _newest = new(0, -1, default, default, default, -1);

    /// <summary>The batches before the newest, oldest first.</summary>
    private BatchMetadata[]? _older;
    private byte _count;

    internal long Id => id;

    internal short Epoch { get; set; }

    internal long LastAppendTimeMs { get; set; }

    /// <summary>The number of bytes that <see cref="WriteTo"/> writes.</summary>
    internal int SnapshotBytes => HeadBytes + (_count * BatchBytes);

    /// <summary>The newest batch. Initially a placeholder whose last sequence number is -1.</summary>
    internal BatchMetadata Newest => _newest;

    /// <summary>The first offset of the open transaction, or <see cref="NoOffset"/>.</summary>
    internal Offset TransactionFirstOffset { get; set; } = NoOffset;

    /// <summary>The base offset of the open transaction's newest batch, or <c>NoOffset</c>.</summary>
    internal Offset TransactionLastOffset { get; set; } = NoOffset;

    internal bool IsInTransaction => TransactionFirstOffset != NoOffset;

    internal MarkerMetadata? LastMarker { get; set; }

    /// <summary>
    /// The sort key in a <see cref="ProducerChain"/>: the open transaction's first offset, or else the offset of the
    /// last write.
    /// </summary>
    internal Offset ChainOffset =>
        IsInTransaction ? TransactionFirstOffset : Offset.Max(_newest.BaseOffset, LastMarker?.Offset ?? NoOffset);

    /// <summary>A list link, maintained by <c>ProducerChain</c>.</summary>
    internal ProducerStateEntry? Previous { get; set; }

    /// <inheritdoc cref="Previous"/>
    internal ProducerStateEntry? Next { get; set; }

    internal void Clear() => (_count, _newest) = (0, new(0, -1, default, default, default, -1));

    internal void Add(in BatchMetadata batch)
    {
        if (_count > 0)
        {
            _older ??= new BatchMetadata[WindowBatches - 1];
            if (_count == WindowBatches)
                Array.Copy(_older, 1, _older, 0, WindowBatches - 2);
            else
                _count++;
            _older[_count - 2] = _newest;
        }
        else
        {
            _count = 1;
        }

        _newest = batch;
    }

    internal bool TryFind(int baseSequence, int lastSequence, out BatchMetadata found)
    {
        for (var i = 0; i < _count; i++)
        {
            found = BatchAt(i);
            if (found.BaseSequence == baseSequence && found.LastSequence == lastSequence)
                return true;
        }

        found = default;
        return false;
    }

    internal void ListOffsets(List<Offset> into)
    {
        for (var i = 0; i < _count; i++)
            into.Add(BatchAt(i).BaseOffset);
        if (LastMarker is { } marker)
            into.Add(marker.Offset);
    }

    internal ProducerDescription Describe() =>
        new(id, Epoch, _newest.LastSequence, LastAppendTimeMs)
        {
            CoordinatorEpoch = LastMarker?.CoordinatorEpoch ?? MarkerMetadata.NoCoordinator,
            TransactionFirstOffset = IsInTransaction ? TransactionFirstOffset : null,
            LastMarkerTimestampMs =
                LastMarker is { CoordinatorEpoch: >= 0 } last && last.ProducerEpoch == Epoch ? last.TimestampMs : null,
        };

    /// <summary>Writes this entry in the format documented on <see cref="ProducerTable.WriteTo"/>.</summary>
    internal void WriteTo(IBufferWriter<byte> output)
    {
        var span = output.GetSpan(SnapshotBytes);
        BinaryPrimitives.WriteInt64LittleEndian(span, id);
        BinaryPrimitives.WriteInt16LittleEndian(span[8..], Epoch);
        BinaryPrimitives.WriteInt64LittleEndian(span[10..], LastAppendTimeMs);
        span[18] = _count;
        for (var i = 0; i < _count; i++)
        {
            var row = span[(HeadBytes + (i * BatchBytes))..];
            var batch = BatchAt(i);
            BinaryPrimitives.WriteInt32LittleEndian(row, batch.BaseSequence);
            BinaryPrimitives.WriteInt32LittleEndian(row[4..], batch.LastSequence);
            BinaryPrimitives.WriteInt64LittleEndian(row[8..], batch.BaseOffset.Value);
            BinaryPrimitives.WriteInt64LittleEndian(row[16..], batch.Index.Value);
            BinaryPrimitives.WriteInt32LittleEndian(row[24..], batch.Term.Value);
            BinaryPrimitives.WriteInt64LittleEndian(row[28..], batch.LogAppendTimeMs);
        }

        output.Advance(SnapshotBytes);
    }

    /// <summary>Writes the transaction fields that follow each entry in a table with transactions.</summary>
    internal void WriteTransactionTo(IBufferWriter<byte> output)
    {
        var span = output.GetSpan(TransactionBytes);
        BinaryPrimitives.WriteInt64LittleEndian(span, TransactionFirstOffset.Value);
        BinaryPrimitives.WriteInt64LittleEndian(span[8..], TransactionLastOffset.Value);
        BinaryPrimitives.WriteInt64LittleEndian(span[16..], LastMarker?.Offset.Value ?? -1);
        BinaryPrimitives.WriteInt16LittleEndian(span[24..], LastMarker?.ProducerEpoch ?? -1);
        BinaryPrimitives.WriteInt32LittleEndian(span[26..], LastMarker?.CoordinatorEpoch ?? -1);
        BinaryPrimitives.WriteInt64LittleEndian(span[30..], LastMarker?.TimestampMs ?? -1);
        output.Advance(TransactionBytes);
    }

    /// <summary>
    /// Reads one entry and advances <paramref name="input"/> past it. Returns null if the bytes are invalid.
    /// </summary>
    internal static ProducerStateEntry? TryRead(ref ReadOnlySpan<byte> input, bool hasTimes, bool hasTransactions)
    {
        if (input.Length < HeadBytes)
            return null;
        var batchBytes = hasTimes ? BatchBytes : BatchBytesWithoutTime;
        var count = input[18];
        var length = HeadBytes + (count * batchBytes) + (hasTransactions ? TransactionBytes : 0);
        if ((count == 0 && !hasTransactions) || count > WindowBatches || input.Length < length)
            return null;
        var producer = new ProducerStateEntry(BinaryPrimitives.ReadInt64LittleEndian(input))
        {
            Epoch = BinaryPrimitives.ReadInt16LittleEndian(input[8..]),
            LastAppendTimeMs = BinaryPrimitives.ReadInt64LittleEndian(input[10..]),
        };
        for (var i = 0; i < count; i++)
        {
            var row = input[(HeadBytes + (i * batchBytes))..];
            producer.Add(
                new BatchMetadata(
                    BinaryPrimitives.ReadInt32LittleEndian(row),
                    BinaryPrimitives.ReadInt32LittleEndian(row[4..]),
                    new Offset(BinaryPrimitives.ReadInt64LittleEndian(row[8..])),
                    new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(row[16..])),
                    new Term(BinaryPrimitives.ReadInt32LittleEndian(row[24..])),
                    hasTimes ? BinaryPrimitives.ReadInt64LittleEndian(row[28..]) : -1
                )
            );
        }

        if (hasTransactions)
            producer.ReadTransaction(input[(length - TransactionBytes)..]);
        input = input[length..];
        return producer;
    }

    private void ReadTransaction(ReadOnlySpan<byte> input)
    {
        TransactionFirstOffset = new Offset(BinaryPrimitives.ReadInt64LittleEndian(input));
        TransactionLastOffset = new Offset(BinaryPrimitives.ReadInt64LittleEndian(input[8..]));
        var markerOffset = new Offset(BinaryPrimitives.ReadInt64LittleEndian(input[16..]));
        if (markerOffset == NoOffset)
            return;
        LastMarker = new MarkerMetadata(
            markerOffset,
            BinaryPrimitives.ReadInt16LittleEndian(input[24..]),
            BinaryPrimitives.ReadInt32LittleEndian(input[26..]),
            BinaryPrimitives.ReadInt64LittleEndian(input[30..])
        );
    }

    private BatchMetadata BatchAt(int i) => i == _count - 1 ? _newest : _older![i]; // _older is set when _count > 1
}
