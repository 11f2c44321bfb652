using System.Buffers;
using System.Collections;
using RaftLog.Primitives;

namespace RaftLog.Storage.Log.Format;

/// <summary>
/// Encodes entries for one vectored write. Headers and small payloads are copied into one buffer (the slab), and large
/// payloads are written from their own buffers. Below 16 KiB, a copy is cheaper than an extra iovec.
/// </summary>
/// <remarks>
/// The arrays are rented and sized to the data, so thousands of logs share the few arrays that each flusher thread
/// caches. Not thread-safe.
/// </remarks>
internal sealed class EntryEncoder : IDisposable
{
    /// <summary>The maximum number of zero bytes that one write preallocates.</summary>
    internal const int PaddingBytesMax = 64 << 10;

    private const int BytesMax = 1 << 20;
    private const int SlabBytesMax = 256 << 10;
    private const int CopyBelowBytes = 16 << 10;
    private const int EntriesMax = 1024;

    private static readonly byte[] Zeros = new byte[PaddingBytesMax];

    private readonly Layout _layout = new();
    private byte[] _slab = [];
    private Row[] _rows = [];
    private int _rowCount;
    private int _used;
    private int _pieceStart;

    /// <summary>One encoded entry.</summary>
    /// <param name="Header">Its header as written.</param>
    /// <param name="MaxTimestampMs">A batch's largest timestamp; -1 for other kinds.</param>
    internal readonly record struct Row(EntryHeader Header, long MaxTimestampMs);

    /// <summary>The buffers to write, in order.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Pieces => _layout;

    /// <summary>The encoded entries; valid until the next call.</summary>
    public ReadOnlySpan<Row> Rows => _rows.AsSpan(0, _rowCount);

    /// <summary>Sum of the entries' lengths.</summary>
    public long Bytes { get; private set; }

    /// <summary>Encodes as many entries as fit in one write, starting at <paramref name="first"/>.</summary>
    /// <param name="first">The list position of the first entry to encode.</param>
    /// <param name="syncedIndex">The synced index to store in the headers.</param>
    /// <param name="chain">The chained CRC before the first entry.</param>
    /// <param name="segmentSeed">The segment's seed.</param>
    /// <returns>The number of entries encoded.</returns>
    public int Encode(List<LogEntry> entries, int first, LogIndex syncedIndex, uint chain, uint segmentSeed)
    {
        Clear();
        var count = Measure(entries, first, out var slabBytes);
        EnsureBuffers(count, slabBytes);
        for (var i = 0; i < count; i++)
        {
            var entry = entries[first + i];
            var header = _slab.AsSpan(_used, EntryHeader.Length);
            chain = EntryHeader.Write(header, entry, syncedIndex, chain, segmentSeed);
            var maxTimestampMs = entry.Kind == EntryKind.Data ? BatchFields.MaxTimestamp(entry.PayloadSpan) : -1;
            _rows[_rowCount++] = new Row(EntryHeader.Read(header), maxTimestampMs);
            _used += EntryHeader.Length;
            AddPayload(entry);
            Bytes += EntryHeader.Length + entry.PayloadLength;
        }

        EndPiece();
        return count;
    }

    /// <summary>
    /// Adds zeros after the entries to preallocate file space; at most <see cref="PaddingBytesMax"/>.
    /// </summary>
    public void AddPadding(int bytes) => _layout.Add(Zeros.AsMemory(0, bytes));

    /// <summary>Removes the zeros that <c>AddPadding</c> added.</summary>
    public void RemovePadding() => _layout.RemoveLast();

    public void Dispose()
    {
        Clear();
        if (_slab.Length > 0)
            ArrayPool<byte>.Shared.Return(_slab);
        if (_rows.Length > 0)
            ArrayPool<Row>.Shared.Return(_rows);
        (_slab, _rows) = ([], []);
        _layout.Dispose();
    }

    private static int CopiedBytes(in LogEntry entry) =>
        EntryHeader.Length + (entry.PayloadLength < CopyBelowBytes ? entry.PayloadLength : 0);

    /// <summary>Returns the number of entries that fit in one write, and the slab size that they need.</summary>
    private static int Measure(List<LogEntry> entries, int first, out int slabBytes)
    {
        slabBytes = 0;
        var bytes = 0L;
        var count = 0;
        for (; first + count < entries.Count && count < EntriesMax && bytes < BytesMax; count++)
        {
            var entry = entries[first + count];
            var copied = CopiedBytes(entry);
            if (slabBytes + copied > SlabBytesMax)
                break;
            slabBytes += copied;
            bytes += EntryHeader.Length + entry.PayloadLength;
        }

        return count;
    }

    /// <summary>Drops the references to payloads, and keeps the arrays.</summary>
    public void Clear()
    {
        _layout.Clear();
        (_rowCount, _used, _pieceStart, Bytes) = (0, 0, 0, 0);
    }

    private void EnsureBuffers(int rows, int slabBytes)
    {
        if (_slab.Length < slabBytes)
        {
            if (_slab.Length > 0)
                ArrayPool<byte>.Shared.Return(_slab);
            _slab = ArrayPool<byte>.Shared.Rent(slabBytes);
        }

        if (_rows.Length < rows)
        {
            if (_rows.Length > 0)
                ArrayPool<Row>.Shared.Return(_rows);
            _rows = ArrayPool<Row>.Shared.Rent(rows);
        }

        // Worst case: a header piece and a payload piece per entry, plus the preallocation.
        _layout.EnsureCapacity((2 * rows) + 2);
    }

    private void AddPayload(in LogEntry entry)
    {
        if (entry.Payload is null)
            return;
        if (entry.PayloadLength < CopyBelowBytes)
        {
            entry.PayloadSpan.CopyTo(_slab.AsSpan(_used));
            _used += entry.PayloadLength;
            return;
        }

        EndPiece();
        _layout.Add(entry.Payload.Memory);
    }

    private void EndPiece()
    {
        if (_used > _pieceStart)
            _layout.Add(_slab.AsMemory(_pieceStart, _used - _pieceStart));
        _pieceStart = _used;
    }

    /// <summary>A list over a rented array.</summary>
    private sealed class Layout : IReadOnlyList<ReadOnlyMemory<byte>>, IDisposable
    {
        private ReadOnlyMemory<byte>[] _pieces = [];

        public int Count { get; private set; }

        public ReadOnlyMemory<byte> this[int index] => _pieces[index];

        public IEnumerator<ReadOnlyMemory<byte>> GetEnumerator() => _pieces.Take(Count).GetEnumerator();

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

        public void Dispose()
        {
            if (_pieces.Length > 0)
                ArrayPool<ReadOnlyMemory<byte>>.Shared.Return(_pieces);
            _pieces = [];
        }

        internal void Add(ReadOnlyMemory<byte> piece) => _pieces[Count++] = piece;

        /// <summary>Also clears the elements, so that the pooled array does not keep payloads alive.</summary>
        internal void Clear()
        {
            _pieces.AsSpan(0, Count).Clear();
            Count = 0;
        }

        internal void RemoveLast() => _pieces[--Count] = default;

        internal void EnsureCapacity(int pieces)
        {
            if (_pieces.Length >= pieces)
                return;
            Dispose();
            _pieces = ArrayPool<ReadOnlyMemory<byte>>.Shared.Rent(pieces);
        }
    }
}
