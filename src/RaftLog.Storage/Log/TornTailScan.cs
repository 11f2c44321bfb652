using RaftLog.Primitives;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Log;

/// <summary>
/// Decides what a bad entry at the end of the last segment means. Pages that were never synced reach the disk in any order, so bad bytes with
/// sound entries behind them are legal after a power cut. They are corruption only when one of those entries states that the bad one had been
/// synced before it was written (docs/internals/log-format.md, Torn tail or corruption).
/// </summary>
internal static class TornTailScan
{
    private const int BlankChunkBytes = 16 << 10;

    /// <summary>True when there is nothing but zeros from <paramref name="position"/> to <paramref name="end"/>.</summary>
    public static bool IsBlank(IDiskFile file, long position, long end)
    {
        Span<byte> buffer = stackalloc byte[BlankChunkBytes];
        while (position < end)
        {
            var length = BlockwiseRead.Read(file, buffer[..(int)Math.Min(buffer.Length, end - position)], position, out var isWhole);
            if (length == 0 || !isWhole || buffer[..length].ContainsAnyExcept((byte)0)) return false;
            position += length;
        }

        return true;
    }

    /// <summary>The position of an entry that proves the bad one was synced; null when there is none.</summary>
    /// <param name="file">The segment.</param>
    /// <param name="bad">Where the bad entry begins, and the coordinates it should have.</param>
    /// <param name="lastTerm">The term before it.</param>
    /// <param name="segmentSeed">The segment's seed.</param>
    /// <param name="end">The file's length.</param>
    public static long? FindProof(IDiskFile file, in SparseRow bad, Term lastTerm, uint segmentSeed, long end)
    {
        var search = new HeaderSearch(file, bad, segmentSeed, Behind(file, bad), end);
        while (search.MoveNext(syncedMin: bad.Index))
        {
            if (search.Term >= lastTerm) return search.Found.Position;
        }

        return null;
    }

    /// <summary>
    /// Where the bad entry ends, as far as that is known. Its payload comes from a client and may look like anything. Its length can be trusted as
    /// long as its header is sound.
    /// </summary>
    private static long Behind(IDiskFile file, in SparseRow bad)
    {
        Span<byte> bytes = stackalloc byte[EntryHeader.Length];
        var isSound = BlockwiseRead.Read(file, bytes, bad.Position, out _) == bytes.Length && EntryHeader.IsChainedTo(bytes, bad.Chain);
        return isSound ? bad.Position + Math.Max(EntryHeader.Read(bytes).EntryLength, EntryHeader.Length) : bad.Position + 1;
    }
}
