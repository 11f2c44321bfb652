using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Format;

namespace RaftLog.Storage.Log.Scanning;

/// <summary>Determines the extent of a corrupt range in a segment, so that readers lose only that range.</summary>
internal sealed class CorruptRangeFinder(SegmentFiles files, PayloadPool pool)
{
    /// <summary>Describes the corruption at which a reader stopped, and finds the next intact entry.</summary>
    /// <param name="file">Its file.</param>
    /// <param name="reader">Positioned at a corrupt entry or payload, or at the end of a truncated segment.</param>
    /// <param name="known">A later entry boundary in the segment, if one is known.</param>
    /// <param name="end">The segment's end: its length, and the next segment's first index and offset.</param>
    /// <returns>
    /// The corruption, and the next entry's position, which is null if this segment has no further intact entry.
    /// </returns>
    public (LogCorruption Corruption, SparseRow? Behind) Examine(
        Segment segment,
        IDiskFile file,
        SegmentReader reader,
        in SparseRow? known,
        in SparseRow end
    )
    {
        var bad = reader.HasEntry ? reader.Row : reader.Following;
        var hasUnreadable = false;
        var nextIntact =
            reader.HasEntry ? reader.Following
            : bad.Position >= end.Position ? null
            : IntactEntrySearch.Find(file, pool, bad, segment.ChainSeed, end.Position, known ?? end, out hasUnreadable);
        // Ignore an entry beyond the segment's end: such entries are about to be truncated.
        if (nextIntact?.Position >= end.Position || nextIntact?.Index > end.Index)
            nextIntact = null;
        var next = nextIntact ?? end;
        var problem = reader.Problem.Length > 0 ? reader.Problem : "the segment is truncated";
        var corruption = new LogCorruption(
            CorruptionKind.BadEntry,
            files.LogPath(segment),
            bad.Position,
            bad.Index,
            problem
        )
        {
            NextIndex = next.Index,
            Offset = bad.Offset,
            EndOffset = Offset.Max(next.Offset, bad.Offset),
            MayHideConfiguration = MayHideConfiguration(reader, file, bad, next),
            IsUnreadable = reader.HasUnreadable || hasUnreadable,
        };
        return (corruption, nextIntact);
    }

    /// <summary>
    /// True if the corrupt range may contain a configuration entry. An intact header gives the entry's kind. If the
    /// header is corrupt, a configuration is ruled out only when the range is a single entry whose payload is empty or
    /// a valid batch.
    /// </summary>
    public static bool MayHideConfiguration(
        SegmentReader reader,
        IDiskFile file,
        in SparseRow bad,
        in SparseRow nextIntact
    )
    {
        if (reader.HasEntry)
            return reader.Header.Kind == EntryKind.Configuration;
        var length = nextIntact.Position - bad.Position - EntryHeader.Length;
        if (nextIntact.Index != bad.Index + 1 || length > int.MaxValue)
            return nextIntact.Index > bad.Index;
        if (length <= 0)
            return false;
        var payload = new byte[length];
        return BlockwiseRead.Read(file, payload, bad.Position + EntryHeader.Length, out _) < length
            || length < BatchFields.HeaderLength
            || !BatchFields.CrcMatches(payload);
    }
}
