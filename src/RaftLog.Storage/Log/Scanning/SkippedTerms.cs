using System.Buffers.Binary;
using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Format;

namespace RaftLog.Storage.Log.Scanning;

/// <summary>
/// Determines the terms that begin within a corrupt range. Raft compares logs by each entry's term, and grants votes by
/// the last term. A replica with wrong terms could truncate acknowledged entries, or vote for a candidate that lacks
/// them.
/// </summary>
internal static class SkippedTerms
{
    /// <summary>The maximum number of candidate terms to test against a corrupt header's CRC.</summary>
    private const int TermsTriedMax = 10_000;

    /// <summary>
    /// Records the terms of the corrupt entries between the end of <paramref name="content"/> and
    /// <paramref name="nextIntact"/>.
    /// </summary>
    /// <param name="content">The summary of the entries before the corrupt range.</param>
    /// <param name="reader">Positioned at the start of the corrupt range.</param>
    /// <param name="nextIntact">The position of the next intact entry, or the end of the segment.</param>
    /// <param name="known">
    /// The start of each term according to other sources, mainly the segment's index file. May be incomplete.
    /// </param>
    /// <returns>
    /// Null if the terms are certain. Otherwise the last term whose start is certain; the range may hide a later one.
    /// </returns>
    public static Term? Recover(
        SegmentContent content,
        SegmentReader reader,
        IDiskFile file,
        in SparseRow nextIntact,
        EpochTable known
    )
    {
        if (reader.HasEntry)
        {
            // Only the payload is bad.
            content.RecordTerm(reader.Header.Term, reader.Header.Index, reader.Header.BaseOffset);
            return null;
        }

        var bad = content.End;
        var next = ReadTermAt(file, nextIntact);
        foreach (var row in known.Rows)
        {
            if (row.StartIndex >= bad.Index && row.StartIndex < nextIntact.Index && !(row.Term > next))
                content.RecordTerm(row.Term, row.StartIndex, row.StartOffset);
        }

        var certain = known.LastTerm > content.LastTerm ? known.LastTerm : content.LastTerm;
        if (!(next > content.LastTerm) || TermOf(file, bad, content.LastTerm, next.Value) is not var (term, isProved))
            return certain;
        content.RecordTerm(term, bad.Index, bad.Offset);
        return isProved && nextIntact.Index == bad.Index + 1 ? null : certain;
    }

    /// <summary>Reads the term of the entry at a position; null if there is no valid entry.</summary>
    private static Term? ReadTermAt(IDiskFile file, in SparseRow place)
    {
        Span<byte> header = stackalloc byte[EntryHeader.Length];
        var isEntry =
            BlockwiseRead.Read(file, header, place.Position, out _) == header.Length
            && EntryHeader.IsChainedTo(header, place.Chain);
        return isEntry ? EntryHeader.Read(header).Term : null;
    }

    /// <summary>
    /// Recovers the term of a corrupt header, which must lie between its neighbours' terms. If only the term field is
    /// corrupt, the header's CRC identifies the correct value. Otherwise the stored term is a guess. Returns null if
    /// that is out of range.
    /// </summary>
    private static (Term Term, bool IsProved)? TermOf(IDiskFile file, in SparseRow bad, Term min, Term max)
    {
        Span<byte> header = stackalloc byte[EntryHeader.Length];
        if (BlockwiseRead.Read(file, header, bad.Position, out _) < header.Length)
            return null;
        var written = EntryHeader.Read(header).Term;
        for (var term = min.Value; term <= max.Value && term - min.Value < TermsTriedMax; term++)
        {
            BinaryPrimitives.WriteInt32LittleEndian(header[EntryHeader.TermPosition..], term);
            if (EntryHeader.IsChainedTo(header, bad.Chain))
                return (new Term(term), true);
        }

        return written >= min && written <= max ? (written, false) : null;
    }
}
