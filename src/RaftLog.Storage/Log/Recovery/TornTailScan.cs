using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Format;

namespace RaftLog.Storage.Log.Recovery;

/// <summary>
/// Distinguishes a torn tail from corruption in the last segment. Unsynced pages reach the disk in any order, so after
/// a power failure intact entries may follow a bad entry. The bad entry counts as corruption only if a later entry's
/// header records that the bad entry had already been synced (docs/internals/log-format.md, Torn tail or corruption).
/// </summary>
internal static class TornTailScan
{
    private const int BlankChunkBytes = 16 << 10;
    private const int SectorBytes = 512;

    /// <summary>
    /// True when there is nothing but zeros from <paramref name="position"/> to <paramref name="end"/>.
    /// </summary>
    public static bool IsBlank(IDiskFile file, long position, long end)
    {
        Span<byte> buffer = stackalloc byte[BlankChunkBytes];
        while (position < end)
        {
            var length = BlockwiseRead.Read(
                file,
                buffer[..(int)Math.Min(buffer.Length, end - position)],
                position,
                out var isComplete
            );
            if (length == 0 || !isComplete || buffer[..length].ContainsAnyExcept((byte)0))
                return false;
            position += length;
        }

        return true;
    }

    /// <summary>
    /// True if an interrupted write explains a bad entry. A disk writes whole sectors, so the file then ends within the
    /// entry, or one of the entry's sectors has only zeros after the entry's start.
    /// </summary>
    public static bool HasUnwrittenPart(IDiskFile file, long start, long end)
    {
        if (end > file.Length)
            return true;
        Span<byte> sector = stackalloc byte[SectorBytes];
        for (var at = start; at < end; at += SectorBytes - (at % SectorBytes))
        {
            var length = BlockwiseRead.ReadOrThrow(file, sector[(int)(at % SectorBytes)..], at);
            if (!sector.Slice((int)(at % SectorBytes), length).ContainsAnyExcept((byte)0))
                return true;
        }

        return false;
    }

    /// <summary>
    /// Returns the position of a later entry that proves that the bad entry was synced; null if there is none.
    /// </summary>
    /// <param name="bad">The bad entry's position, and its expected index and offset.</param>
    /// <param name="lastTerm">The term of the previous entry.</param>
    /// <param name="segmentSeed">The segment's seed.</param>
    /// <param name="end">The file's length.</param>
    /// <param name="hasUnreadable">True if a read error may be the reason that no entry was found.</param>
    public static long? FindFsyncEvidence(
        IDiskFile file,
        in SparseRow bad,
        Term lastTerm,
        uint segmentSeed,
        long end,
        out bool hasUnreadable
    )
    {
        hasUnreadable = false;
        var search = new HeaderSearch(file, bad, segmentSeed, PositionAfter(file, bad), end);
        while (search.MoveNext(syncedMin: bad.Index))
        {
            if (search.Term >= lastTerm)
                return search.Found.Position;
        }

        hasUnreadable = search.HasUnreadable;
        return null;
    }

    /// <summary>
    /// Returns the position at which the search starts. If the bad entry's header is valid, its payload is skipped,
    /// because client data may look like entry headers.
    /// </summary>
    private static long PositionAfter(IDiskFile file, in SparseRow bad)
    {
        Span<byte> bytes = stackalloc byte[EntryHeader.Length];
        var isValid =
            BlockwiseRead.Read(file, bytes, bad.Position, out _) == bytes.Length
            && EntryHeader.IsChainedTo(bytes, bad.Chain);
        return isValid
            ? bad.Position + Math.Max(EntryHeader.Read(bytes).EntryLength, EntryHeader.Length)
            : bad.Position + 1;
    }
}
