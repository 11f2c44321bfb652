using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Format;

namespace RaftLog.Storage.Log.Scanning;

/// <summary>Finds the next intact entry after a corrupt header, whose length field cannot be trusted.</summary>
/// <remarks>
/// Clients control record contents, which may look like entries. So if a later position in the segment is known, a
/// candidate entry is accepted only if its CRC chain leads to that position.
/// </remarks>
internal static class IntactEntrySearch
{
    /// <summary>
    /// Returns the position of the first intact entry after <paramref name="bad"/>; null if there is none.
    /// </summary>
    /// <param name="pool">The buffer pool.</param>
    /// <param name="bad">The corrupt entry's position, and its expected index and offset.</param>
    /// <param name="segmentSeed">The segment's seed.</param>
    /// <param name="end">The file position at which the entries end.</param>
    /// <param name="known">
    /// A later position: an index row, or the segment's end with the next segment's first index and offset; null if
    /// unknown.
    /// </param>
    public static SparseRow? Find(
        IDiskFile file,
        PayloadPool pool,
        in SparseRow bad,
        uint segmentSeed,
        long end,
        SparseRow? known
    ) => Find(file, pool, bad, segmentSeed, end, known, out _);

    /// <summary>Also reports whether a read error may be the reason that no entry was found.</summary>
    public static SparseRow? Find(
        IDiskFile file,
        PayloadPool pool,
        in SparseRow bad,
        uint segmentSeed,
        long end,
        SparseRow? known,
        out bool hasUnreadable
    )
    {
        hasUnreadable = false;
        if (FindByLength(file, bad, end) is { } next)
            return next;
        var search = new HeaderSearch(file, bad, segmentSeed, bad.Position + 1, known?.Position ?? end);
        while (search.MoveNext(syncedMin: LogIndex.Zero))
        {
            if (known is not { } place || LeadsTo(file, pool, search.Found, place))
                return search.Found;
        }

        hasUnreadable = search.HasUnreadable;
        return known?.Position < end ? known : null;
    }

    /// <summary>
    /// Finds the next entry by using the corrupt header's length field, which a few flipped bits usually leave intact.
    /// The length is accepted if the header that it points to continues the CRC chain from the corrupt header's stored
    /// or recomputed CRC.
    /// </summary>
    private static SparseRow? FindByLength(IDiskFile file, in SparseRow bad, long end)
    {
        Span<byte> header = stackalloc byte[EntryHeader.Length];
        if (BlockwiseRead.Read(file, header, bad.Position, out _) < header.Length)
            return null;
        var read = EntryHeader.Read(header);
        var position = bad.Position + read.EntryLength;
        if (read.PayloadLength < 0 || position > end - EntryHeader.Length)
            return null;
        var crc = Records.Crc32C.Append(bad.Chain, header[4..]);
        if (BlockwiseRead.Read(file, header, position, out _) < header.Length)
            return null;
        var isSeededWithStored = EntryHeader.IsChainedTo(header, read.HeaderCrc);
        if (!isSeededWithStored && !EntryHeader.IsChainedTo(header, crc))
            return null;
        var next = EntryHeader.Read(header);
        return next.Index > bad.Index && next.BaseOffset >= bad.Offset
            ? new SparseRow(next.Index, next.BaseOffset, position, isSeededWithStored ? read.HeaderCrc : crc)
            : null;
    }

    private static bool LeadsTo(IDiskFile file, PayloadPool pool, SparseRow from, in SparseRow place)
    {
        while (true)
        {
            using var reader = new SegmentReader(file, pool, SegmentScan.ScanBytes, from, Term.Zero, place.Position);
            var step = ReadStep.Entry;
            while (step == ReadStep.Entry)
                step = reader.Next();
            if (step == ReadStep.End)
                return reader.NextIndex == place.Index && reader.NextOffset == place.Offset;

            // Skip a further corrupt entry before the known position.
            if (FindByLength(file, reader.Following, place.Position) is not { } next)
                return false;
            from = next;
        }
    }
}
