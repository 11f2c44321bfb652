using System.Buffers.Binary;
using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Log.Format;

/// <summary>
/// Searches for entries after a corrupt entry. The CRC chain is broken there, so an entry is recognised by its version,
/// kind, plausible index and offset, 16-bit unchained check (seeded by this segment) and payload CRC.
/// </summary>
/// <param name="bad">The corrupt entry's position, and its expected index and offset.</param>
/// <param name="segmentSeed">The segment's seed.</param>
/// <param name="start">The file position at which the search starts.</param>
/// <param name="end">The file position at which the entries end.</param>
internal sealed class HeaderSearch(IDiskFile file, SparseRow bad, uint segmentSeed, long start, long end)
{
    private const int ChunkBytes = 1 << 20;

    private readonly byte[] _buffer = new byte[Math.Clamp(end - start, EntryHeader.Length, ChunkBytes)];
    private long _bufferStart = start;
    private int _bufferLength = -1;
    private int _next;

    /// <summary>The position of the found entry, from which reading can resume.</summary>
    public SparseRow Found { get; private set; }

    public Term Term { get; private set; }

    /// <summary>True if the search has skipped an unreadable block, so it may have missed entries.</summary>
    public bool HasUnreadable { get; private set; }

    /// <summary>Moves to the next entry; false when there is none.</summary>
    /// <param name="syncedMin">Matches only entries whose header records a synced index of at least this value.</param>
    public bool MoveNext(LogIndex syncedMin)
    {
        while (TryFill())
        {
            for (; _next <= _bufferLength - EntryHeader.Length; _next++)
            {
                var bytes = _buffer.AsSpan(_next, _bufferLength - _next);
                if (bytes[8] != EntryHeader.CurrentVersion || !IsHeader(bytes, syncedMin) || !PayloadMatches(bytes))
                    continue;
                var header = EntryHeader.Read(bytes);
                Found = new SparseRow(
                    header.Index,
                    header.BaseOffset,
                    _bufferStart + _next,
                    Crc32C.SeedOf(header.HeaderCrc, bytes[4..EntryHeader.Length])
                );
                Term = header.Term;
                _next++;
                return true;
            }
        }

        return false;
    }

    /// <summary>
    /// Refills the buffer when less than a header remains. The remaining bytes are read again, because they may start a
    /// header.
    /// </summary>
    private bool TryFill()
    {
        if (_bufferLength >= 0 && _next <= _bufferLength - EntryHeader.Length)
            return true;
        if (_bufferLength >= 0)
            _bufferStart += _next;
        _next = 0;
        if (end - _bufferStart < EntryHeader.Length)
            return false;
        _bufferLength = Read(_buffer.AsSpan(0, (int)Math.Min(_buffer.Length, end - _bufferStart)), _bufferStart);
        return _bufferLength >= EntryHeader.Length;
    }

    private bool IsHeader(ReadOnlySpan<byte> bytes, LogIndex syncedMin)
    {
        // Cheapest test first: it rejects almost everything that is not a later header.
        var synced = BinaryPrimitives.ReadInt64LittleEndian(bytes[40..]);
        var index = BinaryPrimitives.ReadInt64LittleEndian(bytes[16..]);
        if (synced < syncedMin.Value || synced >= index || index <= bad.Index.Value)
            return false;
        var header = EntryHeader.Read(bytes);
        return header.Kind is >= EntryKind.Data and <= EntryKind.Gap
            && header.BaseOffset >= bad.Offset
            && header.IndexSpan >= 1
            && header.RecordSpan >= 0
            && header.PayloadLength >= 0
            && header.EntryLength <= end - _bufferStart - _next
            && EntryHeader.PassesUnchainedCheck(bytes, segmentSeed);
    }

    private bool PayloadMatches(ReadOnlySpan<byte> bytes)
    {
        var header = EntryHeader.Read(bytes);
        var payload = new byte[header.PayloadLength];
        return Read(payload, _bufferStart + _next + EntryHeader.Length) == payload.Length
            && header.PayloadProblem(payload) is null;
    }

    private int Read(Span<byte> buffer, long position)
    {
        var length = BlockwiseRead.Read(file, buffer, position, out var isComplete);
        HasUnreadable |= !isComplete;
        return length;
    }
}
