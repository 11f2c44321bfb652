namespace RaftLog.Storage.Log.Wal;

/// <summary>Reads the WAL's frames, and detects corruption.</summary>
/// <remarks>
/// A frame is written only after its predecessor is durable. An invalid frame is therefore corrupt if a valid frame
/// follows it, or if the header shows that it was durable. A read error throws, because the frame may be intact.
/// </remarks>
internal sealed class WalScan
{
    private const int SearchBytes = 64 << 10;

    private readonly WalFile _file;
    private readonly long _limit;
    private byte[] _frame = new byte[WalFrame.HeaderBytes];

    /// <param name="knownEnd">The LSN after the last frame; null to search the whole ring.</param>
    internal WalScan(WalFile file, long? knownEnd)
    {
        (_file, End) = (file, file.Header.Start);
        _limit = knownEnd ?? End + file.Header.Capacity;
        while (End < _limit)
        {
            if (ReadFrame(End) is > 0 and var length)
                AddRecords(_frame.AsSpan(0, length));
            else if (FindNextFrame() is { } next)
                CorruptionEnd = End = next;
            else
                break;
        }

        var syncedEnd = knownEnd ?? file.Header.SyncedEnd;
        if (End < syncedEnd)
            CorruptionEnd = End = syncedEnd;
    }

    /// <summary>The records that are not revoked, oldest first, by the path of their segment.</summary>
    internal Dictionary<string, List<WalRecord>> Records { get; } = new(StringComparer.Ordinal);

    /// <summary>The LSN after the last frame.</summary>
    internal long End { get; private set; }

    /// <summary>The LSN at which the last corrupt range ends; null if there is none.</summary>
    internal long? CorruptionEnd { get; private set; }

    /// <summary>
    /// True if no frame was written after the last valid frame. Otherwise a frame is either torn, or was acknowledged
    /// and is corrupt now. Recovery cannot tell these cases apart.
    /// </summary>
    internal bool HasValidEnd()
    {
        var bytes = _frame.AsSpan(0, WalFrame.HeaderBytes);
        return _file.TryRead(bytes, End)
            && (
                _file.Header.HasEndMarker ? bytes.StartsWith(WalFrame.EndMarker) : WalFrame.ReadLength(bytes, End) == 0
            );
    }

    private void AddRecords(ReadOnlySpan<byte> frame)
    {
        for (var offset = WalFrame.HeaderBytes; offset < frame.Length; )
        {
            var (path, record) = WalFrame.ReadRecord(frame, End, ref offset);
            if (record.IsRevocation)
                Records.Remove(path);
            else if (Records.TryGetValue(path, out var records))
                records.Add(record);
            else
                Records.Add(path, [record]);
        }

        End += frame.Length;
    }

    /// <summary>Reads the frame at an LSN into the buffer. Returns its length, or 0 if it is invalid.</summary>
    private int ReadFrame(long lsn)
    {
        var length = Read(_frame.AsSpan(0, WalFrame.HeaderBytes), lsn) ? WalFrame.ReadLength(_frame, lsn) : 0;
        if (length == 0 || lsn + length > _limit)
            return 0;
        if (length > _frame.Length)
            _frame = new byte[2 * length];
        var frame = _frame.AsSpan(0, length);
        return Read(frame, lsn) && WalFrame.HasValidCrc(frame, _file.Header.Salt) ? length : 0;
    }

    private long? FindNextFrame()
    {
        // The chunks overlap, so that every frame header lies within one of them.
        var buffer = new byte[SearchBytes + WalFrame.HeaderBytes];
        for (var from = End + 1; from < _limit; from += SearchBytes)
        {
            var chunk = buffer.AsSpan(0, (int)Math.Min(buffer.Length, _limit - from));
            _ = _file.TryRead(chunk, from);
            for (var at = 0; chunk[at..].IndexOf(WalFrame.Magic) is >= 0 and var skipped; at++)
            {
                at += skipped;
                if (
                    chunk.Length - at >= WalFrame.HeaderBytes
                    && WalFrame.ReadLength(chunk[at..], from + at) > 0
                    && ReadFrame(from + at) > 0
                )
                    return from + at;
            }
        }

        return null;
    }

    /// <summary>A frame beyond the end of the file counts as corruption, because it may have been durable.</summary>
    private bool Read(Span<byte> buffer, long lsn)
    {
        if (_file.TryRead(buffer, lsn))
            return true;
        CorruptionEnd = End;
        return false;
    }
}
