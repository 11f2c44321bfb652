using System.Collections.Immutable;
using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Replication.Transactions;
using RaftLog.Storage.Log;
using RaftLog.Storage.Log.Reading;

namespace RaftLog.Replication.Tiering;

/// <summary>
/// Builds one data object at a time in a reused buffer: blocks of entries, then a footer. Not thread-safe.
/// </summary>
internal sealed class ObjectWriter(RemoteStorageOptions options)
{
    private const int SmallBufferBytes = 64 << 10;

    private readonly List<ObjectFooter.Block> _blocks = [];
    private readonly Dictionary<Offset, AbortedTransaction> _abortedByMarker = [];

    /// <summary>Each transactional producer's last batch; null if its marker has followed.</summary>
    private readonly Dictionary<long, CutTransaction?> _lastBatches = [];
    private byte[] _buffer = [];
    private int _length;
    private int _blockStart;
    private uint _chain;
    private long _blockTimestampMs;
    private long _newestTimeMs;
    private long? _firstAppendTimeMs;
    private EntryBoundary _start;
    private EntryBoundary _end;

    internal bool IsEmpty => _length == 0;

    /// <summary>The terms of the added entries that take offsets.</summary>
    internal EpochTable Epochs { get; private set; } = EpochTable.Empty;

    /// <summary>Starts a new object.</summary>
    internal ObjectWriter Reset()
    {
        _blocks.Clear();
        _abortedByMarker.Clear();
        _lastBatches.Clear();
        (_length, _blockStart, _chain, Epochs) = (0, 0, 0, EpochTable.Empty);
        (_blockTimestampMs, _newestTimeMs, _firstAppendTimeMs) = (-1, -1, null);
        return this;
    }

    /// <summary>Adds the next entry. Returns false if the object is full. The first entry always fits.</summary>
    internal bool TryAdd(in LogEntry entry)
    {
        var bytes = PartitionLog.EntryHeaderBytes + entry.PayloadLength;
        if (IsEmpty)
            _start = EntryBoundary.Before(entry);
        else if (_length + bytes > options.ObjectBytes)
            return false;
        else if (_length - _blockStart + bytes > options.BlockBytes)
            EndBlock();

        Invariant.Check(IsEmpty || _end == EntryBoundary.Before(entry));
        _chain = EncodedEntries.Write(Extend(bytes), entry, _chain);
        _end = EntryBoundary.After(entry);
        if (entry.RecordSpan == 0)
            return true;

        Epochs = Epochs.With(entry.Term, entry.Index, entry.BaseOffset);
        var timestampMs = entry.Kind == EntryKind.Data ? new RecordBatchHeader(entry.PayloadSpan).MaxTimestamp : -1;
        _blockTimestampMs = Math.Max(_blockTimestampMs, timestampMs);
        _newestTimeMs = Math.Max(_newestTimeMs, timestampMs < 0 ? entry.AppendTimeMs : timestampMs);
        _firstAppendTimeMs ??= entry.AppendTimeMs;
        if (entry.Kind == EntryKind.Data && new RecordBatchHeader(entry.PayloadSpan) is { IsTransactional: true } batch)
            _lastBatches[batch.ProducerId] =
                batch.IsControl || batch.RecordsCount == 0
                    ? null
                    : new CutTransaction(batch.ProducerId, batch.ProducerEpoch, entry.BaseOffset, IsAborted: false);
        return true;
    }

    /// <summary>Adds the aborted transactions that overlap the entries that are added next.</summary>
    internal void AddAborted(AbortedTransactions aborted)
    {
        foreach (var transaction in aborted)
            _abortedByMarker.TryAdd(transaction.LastOffset, transaction);
    }

    /// <summary>Returns the transactions that the object's end cuts, given those that an earlier end cuts.</summary>
    internal ImmutableArray<CutTransaction> ListCutTransactions(IEnumerable<CutTransaction> earlier)
    {
        var aborted = new AbortedTransactions(_abortedByMarker.Values);
        return
        [
            .. earlier.Where(each => !_lastBatches.ContainsKey(each.ProducerId)),
            .. from each in _lastBatches.Values.OfType<CutTransaction>()
            select each with
            {
                IsAborted = aborted.Contains(each.ProducerId, each.LastBatch),
            },
        ];
    }

    /// <summary>Returns the object's unnamed row, and its content, which is valid until <see cref="Reset"/>.</summary>
    internal (RemoteObject Row, ReadOnlyMemory<byte> Content) Finish()
    {
        EndBlock();
        var aborted = _abortedByMarker.Values.Where(each =>
            each.FirstOffset < _end.Offset && each.LastOffset >= _start.Offset
        );
        var footer = new ObjectFooter([.. _blocks], [.. aborted.OrderBy(static each => each.LastOffset)]).ToBytes();
        var row = new RemoteObject
        {
            Start = _start,
            End = _end,
            Bytes = _length,
            FooterBytes = footer.Length,
            FooterCrc = RemoteFormat.CrcOf(footer),
            MaxTimestampMs = _blocks.Max(static block => block.MaxTimestampMs),
            NewestTimeMs = _newestTimeMs,
            FirstAppendTimeMs = _firstAppendTimeMs ?? 0,
        };
        footer.CopyTo(Extend(footer.Length));
        return (row, _buffer.AsMemory(0, _length));
    }

    /// <summary>Lends the empty buffer for the copy of an existing object, until <see cref="Reset"/>.</summary>
    internal Memory<byte> Lend(int bytes)
    {
        Extend(bytes);
        return _buffer.AsMemory(0, bytes);
    }

    private void EndBlock()
    {
        var block = _buffer.AsSpan(_blockStart.._length);
        _blocks.Add(new(_blockStart, block.Length, Crc32C.Compute(block), _blockTimestampMs, _end));
        (_blockStart, _chain, _blockTimestampMs) = (_length, 0, -1);
    }

    private Span<byte> Extend(int bytes)
    {
        var end = _length + bytes;
        if (end > _buffer.Length)
        {
            // Grow to the full size at once. Doubling would leave as much garbage, and untouched pages are not
            // resident.
            var capacity = SmallBufferBytes + (end <= SmallBufferBytes ? 0 : Math.Max(end, options.ObjectBytes));
            var larger = GC.AllocateUninitializedArray<byte>(capacity);
            _buffer.AsSpan(0, _length).CopyTo(larger);
            _buffer = larger;
        }

        _length = end;
        return _buffer.AsSpan(end - bytes, bytes);
    }
}
