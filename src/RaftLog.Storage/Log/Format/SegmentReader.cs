using RaftLog.Primitives;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Log.Format;

internal enum ReadStep : byte
{
    Entry,
    End,
    Bad,
}

/// <summary>
/// Reads a segment's entries in order, with large reads. Validates the CRC chain, the continuity of indexes, offsets
/// and terms, and optionally the payload. The buffers are pooled and reference-counted, so a caller may keep slices of
/// them.
/// </summary>
internal sealed class SegmentReader : IDisposable
{
    private const int LargeEntryBytesMin = 16 << 10;

    private readonly IDiskFile _file;
    private readonly PayloadPool _pool;
    private readonly int _bufferBytes;
    private readonly long _end;
    private Payload? _buffer;
    private long _bufferStart;
    private int _bufferLength;
    private long _nextPosition;
    private LogIndex _nextIndex;
    private Offset _nextOffset;
    private Term _lastTerm;
    private bool _isComplete = true;

    /// <param name="file">The segment file.</param>
    /// <param name="pool">The buffer pool.</param>
    /// <param name="bufferBytes">The read size, which grows for a larger entry.</param>
    /// <param name="start">The entry to begin with.</param>
    /// <param name="lastTerm">The lowest term that an entry may have.</param>
    /// <param name="end">The file position at which to stop.</param>
    public SegmentReader(IDiskFile file, PayloadPool pool, int bufferBytes, in SparseRow start, Term lastTerm, long end)
    {
        (_file, _pool, _bufferBytes, _end) = (file, pool, bufferBytes, end);
        (_nextPosition, _nextIndex, _nextOffset, _lastTerm) = (start.Position, start.Index, start.Offset, lastTerm);
        Chain = start.Chain;
    }

    /// <summary>
    /// True to read each large entry by itself, and only if its payload is loaded. No byte of it is then read in vain
    /// or moved between buffers, and its CRC is computed while it is in the CPU cache.
    /// </summary>
    public bool ReadsLargeEntriesSingly { get; init; }

    public EntryHeader Header { get; private set; }

    /// <summary>
    /// The current entry's file position. After <see cref="ReadStep.Bad"/> or <see cref="ReadStep.End"/>, the position
    /// at which reading stopped.
    /// </summary>
    public long Position { get; private set; }

    /// <summary>The chained CRC before the current entry.</summary>
    public uint ChainBefore { get; private set; }

    /// <summary>The chained CRC after the current entry, which seeds the next entry's CRC.</summary>
    public uint Chain { get; private set; }

    public LogIndex NextIndex => _nextIndex;

    public Offset NextOffset => _nextOffset;

    public Term LastTerm => _lastTerm;

    /// <summary>The error description after <see cref="ReadStep.Bad"/>.</summary>
    public string Problem { get; private set; } = "";

    /// <summary>True if <see cref="Header"/> belongs to the entry at <see cref="Position"/>.</summary>
    public bool HasEntry { get; private set; }

    /// <summary>True if part of the current buffer could not be read because of an I/O error.</summary>
    public bool HasUnreadable => !_isComplete;

    /// <summary>True if the entry's CRC is valid but its format or kind is unknown to this version.</summary>
    public bool IsUnsupported { get; private set; }

    /// <summary>The current entry's position as an index row.</summary>
    public SparseRow Row => new(Header.Index, Header.BaseOffset, Position, ChainBefore);

    /// <summary>
    /// The position after the current entry. After <see cref="ReadStep.Bad"/> or <see cref="ReadStep.End"/>, the
    /// position of the expected entry.
    /// </summary>
    public SparseRow Following => new(_nextIndex, _nextOffset, _nextPosition, Chain);

    /// <summary>Moves to the next entry and checks its header; the payload is not touched.</summary>
    public ReadStep Next()
    {
        Position = _nextPosition;
        ChainBefore = Chain;
        HasEntry = false;
        if (Position == _end)
            return ReadStep.End;
        if (_end - Position < EntryHeader.Length)
            return Bad("the entry header is truncated");
        if (!TryFill(EntryHeader.Length))
            return Bad("the file is truncated");
        var bytes = Slice(0, EntryHeader.Length);
        if (!EntryHeader.IsChainedTo(bytes, Chain))
            return Bad(
                _isComplete
                    ? "entry header CRC mismatch: the header is corrupt or does not follow the previous entry"
                    : "I/O error while reading the entry"
            );
        var header = EntryHeader.Read(bytes);
        if (HeaderProblem(header) is { } problem)
            return Bad(problem);
        Header = header;
        HasEntry = true;
        Chain = header.HeaderCrc;
        _nextPosition = Position + header.EntryLength;
        (_nextIndex, _nextOffset, _lastTerm) = (header.NextIndex, header.EndOffset, header.Term);
        return ReadStep.Entry;
    }

    /// <summary>
    /// Reads the current entry's payload and compares it with the header; false (see <see cref="Problem"/>) when it
    /// differs.
    /// </summary>
    public bool LoadPayload(bool checkCrc)
    {
        if (!TryFill((int)Header.EntryLength))
            Problem = "the file is truncated";
        else if (Header.PayloadProblem(PayloadSpan, checkCrc || !_isComplete) is { } problem)
            Problem = _isComplete ? problem : "I/O error while reading the entry";
        else
            return true;
        return false;
    }

    /// <summary>The payload, once loaded; valid until the next call to <c>Next</c>.</summary>
    public ReadOnlySpan<byte> PayloadSpan => Slice(EntryHeader.Length, Header.PayloadLength);

    /// <summary>
    /// The payload as a slice of <see cref="Buffer"/>. A caller that retains it must add a reference to the buffer.
    /// </summary>
    public ReadOnlyMemory<byte> PayloadMemory =>
        Buffer.Memory.Slice((int)(Position - _bufferStart) + EntryHeader.Length, Header.PayloadLength);

    // _buffer is not null: TryFill sets it, and this property is read only after TryFill has run.
    public Payload Buffer => _buffer!;

    public void Dispose()
    {
        _buffer?.Release();
        _buffer = null;
    }

    private string? HeaderProblem(in EntryHeader header)
    {
        // The chained CRC matched, so an unexpected value is not bit rot: another version or a bug wrote it.
        if (header.Version != EntryHeader.CurrentVersion || header.Kind is < EntryKind.Data or > EntryKind.Gap)
        {
            IsUnsupported = true;
            return $"entry format {header.Version}, kind {(byte)header.Kind} is not supported by this version";
        }

        if (header.Index != _nextIndex)
            return $"the entry's index is {header.Index} instead of {_nextIndex}";
        if (header.BaseOffset != _nextOffset)
            return $"the entry's base offset is {header.BaseOffset} instead of {_nextOffset}";
        if (header.Term < _lastTerm)
            return $"the entry's term {header.Term} is lower than the previous entry's term {_lastTerm}";
        if (header.IndexSpan < 1 || header.RecordSpan < 0 || header.SyncedIndex >= header.Index)
            return "the entry's index span, record span or synced index is invalid";
        if (header.PayloadLength < 0 || header.EntryLength > int.MaxValue)
            return "the payload length is invalid";
        return header.EntryLength > _end - Position ? "the payload is truncated" : null;
    }

    private ReadStep Bad(string problem)
    {
        Problem = problem;
        return ReadStep.Bad;
    }

    private Span<byte> Slice(int offset, int length) =>
        _buffer!.Span.Slice((int)(Position - _bufferStart) + offset, length);

    private long ReadBytesFor(int count) =>
        !ReadsLargeEntriesSingly ? Math.Max(count, _bufferBytes)
        : _buffer is null ? Math.Min(IDiskFile.BlockBytes, Math.Max(count, _bufferBytes))
        : Header.EntryLength >= LargeEntryBytesMin ? (long)count + EntryHeader.Length
        : Math.Max(count, _bufferBytes);

    /// <summary>Buffers <paramref name="count"/> bytes, starting at <see cref="Position"/>.</summary>
    private bool TryFill(int count)
    {
        var offset = Position - _bufferStart;
        if (_buffer is not null && offset >= 0 && offset + count <= _bufferLength)
            return true;
        var wanted = (int)Math.Min(_end - Position, ReadBytesFor(count));
        var fresh = _pool.Rent(wanted);
        var kept = 0;
        if (_buffer is not null && offset >= 0 && offset < _bufferLength)
        {
            kept = Math.Min(_bufferLength - (int)offset, wanted);
            _buffer.Span.Slice((int)offset, kept).CopyTo(fresh.Span);
        }

        _buffer?.Release();
        _buffer = fresh;
        _bufferStart = Position;
        _bufferLength = kept + BlockwiseRead.Read(_file, fresh.Span[kept..], Position + kept, out var isComplete);
        _isComplete = isComplete && (kept == 0 || _isComplete);
        return _bufferLength >= count;
    }
}
