using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Format;

namespace RaftLog.Storage.Log.Scanning;

/// <summary>Finds the file position for a truncation, and summarises the entries before it.</summary>
/// <remarks>Corrupt entries in the retained part are skipped, and stay in the file unchanged.</remarks>
internal sealed class TruncationScan(SegmentFiles files, PayloadPool pool, LogOptions options)
{
    private readonly CorruptRangeFinder _rangeFinder = new(files, pool);

    /// <summary>
    /// Summarises the part of a segment before an index, by scanning from the nearest sparse index row.
    /// </summary>
    /// <param name="file">Its file.</param>
    /// <param name="content">The summary of the whole segment.</param>
    /// <param name="from">The first index to remove.</param>
    /// <param name="endOffset">The log end offset after the truncation.</param>
    /// <exception cref="LogCorruptException">
    /// An entry has a newer format, or an entry to remove may lie in an unreadable range.
    /// </exception>
    public SegmentContent Of(Segment segment, IDiskFile file, SegmentContent content, LogIndex from, Offset endOffset)
    {
        var kept = content.UpTo(content.Index.Floor(from - 1, segment.Start), segment);
        while (kept.LastIndex + 1 < from)
        {
            using var reader = new SegmentReader(
                file,
                pool,
                2 * options.IndexIntervalBytes,
                kept.End,
                kept.LastTerm,
                content.Bytes
            );
            while (kept.LastIndex + 1 < from && reader.Next() == ReadStep.Entry && reader.LoadPayload(checkCrc: true))
                kept.Observe(reader.Header, SegmentScan.MaxTimestampOf(reader), options.IndexIntervalBytes);
            if (kept.LastIndex + 1 >= from)
                break;
            if (reader.IsUnsupported)
                throw LogCorruptException.Of(
                    CorruptionKind.UnsupportedFormat,
                    files.LogPath(segment),
                    reader.Position,
                    reader.NextIndex,
                    reader.Problem
                );
            var (_, nextIntact) = _rangeFinder.Examine(
                segment,
                file,
                reader,
                content.Index.Ceiling(kept.LastIndex + 1),
                content.End
            );
            var isKept = nextIntact?.Index < from;
            if (nextIntact is not { } next || next.Index > from)
            {
                next = RowAfterHole(from, endOffset, kept, nextIntact ?? content.End);
                RequireNoEntryToRemove(segment, file, kept.End, next);
            }

            SkippedTerms.Recover(kept, reader, file, next, content.Epochs);
            kept.SkipTo(next, isFound: isKept && !reader.HasEntry);
        }

        return kept;
    }

    /// <summary>
    /// Returns the append position for a truncation inside a corrupt range. The position is after the whole range. It
    /// is never the range's start, where the new entry would be mistaken for the first corrupt entry.
    /// </summary>
    private static SparseRow RowAfterHole(
        LogIndex index,
        Offset offset,
        SegmentContent before,
        in SparseRow nextIntact
    ) => new(index, offset, Math.Max(nextIntact.Position, before.Bytes + EntryHeader.Length), nextIntact.Chain);

    /// <summary>
    /// Checks a range that stays in the file although it reaches past the truncation point. If a read error hid its
    /// entries, they would return as soon as the disk can read them, ahead of their replacements.
    /// </summary>
    private void RequireNoEntryToRemove(Segment segment, IDiskFile file, in SparseRow start, in SparseRow end)
    {
        var search = new HeaderSearch(file, start, segment.ChainSeed, start.Position, end.Position);
        var isFound = false;
        while (!isFound && search.MoveNext(syncedMin: LogIndex.Zero))
            isFound = search.Found.Index >= end.Index;
        if (isFound || search.HasUnreadable)
            throw LogCorruptException.Of(
                CorruptionKind.Diverged,
                files.LogPath(segment),
                start.Position,
                start.Index,
                $"a read error prevents removing the entries from index {end.Index}, which the leader has replaced"
            );
    }
}
