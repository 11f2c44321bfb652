using RaftLog.Primitives;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Log;

/// <summary>Finds the file position for a truncation, and summarises the entries before it.</summary>
/// <remarks>Corrupt entries in the retained part are skipped, and stay in the file unchanged.</remarks>
internal sealed class TruncationScan(SegmentFiles files, PayloadPool pool, LogOptions options)
{
    private readonly CorruptRangeFinder _rangeFinder = new(files, pool);

    /// <summary>
    /// Summarises the part of a segment before an index, by scanning from the nearest sparse index row.
    /// </summary>
    /// <param name="segment">The segment.</param>
    /// <param name="file">Its file.</param>
    /// <param name="content">The summary of the whole segment.</param>
    /// <param name="from">The first index to remove.</param>
    /// <param name="endOffset">The log end offset after the truncation.</param>
    /// <exception cref="LogCorruptException">An entry has a newer format.</exception>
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
                throw new LogCorruptException(
                    new LogCorruption(
                        CorruptionKind.UnsupportedFormat,
                        files.LogPath(segment),
                        reader.Position,
                        reader.NextIndex,
                        reader.Problem
                    )
                );
            var (_, nextIntact) = _rangeFinder.Examine(
                segment,
                file,
                reader,
                content.Index.Ceiling(kept.LastIndex + 1),
                content.End
            );
            var isKept = nextIntact?.Index < from;
            var next =
                nextIntact is { } found && found.Index <= from
                    ? found
                    : RowAfterHole(from, endOffset, kept, nextIntact ?? content.End);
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
}
