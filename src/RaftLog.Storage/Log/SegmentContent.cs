using RaftLog.Primitives;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Log.Scanning;

namespace RaftLog.Storage.Log;

/// <summary>
/// A summary of a segment's written entries, maintained during writes or rebuilt by a scan. Owned by the writer.
/// Readers see only <see cref="Index"/>, which changes under the log's lock.
/// </summary>
internal sealed class SegmentContent
{
    public SegmentContent(Segment segment)
    {
        LastIndex = segment.FirstIndex - 1;
        EndOffset = segment.BaseOffset;
        LastTerm = segment.PreviousTerm;
        Chain = segment.ChainSeed;
    }

    public SegmentContent(IndexFile file, TimeRow[] timeRows)
    {
        foreach (var row in file.Rows)
            Index.Add(row);
        foreach (var row in timeRows)
            Index.Add(row);
        (LastIndex, EndOffset, LastTerm, Chain, Bytes) = (
            file.LastIndex,
            file.EndOffset,
            file.LastTerm,
            file.Chain,
            file.CoveredBytes
        );
        (MaxTimestampMs, LastAppendTimeMs, LastUntimedMs, Epochs) = (
            file.MaxTimestampMs,
            file.LastAppendTimeMs,
            file.LastUntimedMs,
            file.Epochs
        );
        ConfigurationPositions = [.. file.ConfigurationPositions];
        MayHaveHole = true;
    }

    public SparseIndex Index { get; } = new();

    /// <summary>The terms that begin in the segment.</summary>
    public EpochTable Epochs { get; set; } = EpochTable.Empty;

    public List<long> ConfigurationPositions { get; } = [];

    public LogIndex LastIndex { get; set; }

    public Offset EndOffset { get; set; }

    public Term LastTerm { get; set; }

    public long MaxTimestampMs { get; set; } = -1;

    public long LastAppendTimeMs { get; set; } = -1;

    /// <summary>The append time of the last batch whose records have no timestamps; -1 when there is none.</summary>
    public long LastUntimedMs { get; set; } = -1;

    public uint Chain { get; set; }

    /// <summary>The length of the summarised part, including the segment header.</summary>
    public long Bytes { get; set; } = SegmentHeader.Length;

    /// <summary>
    /// True if corrupt entries may have been skipped. Always true for a summary that was loaded from an index file,
    /// because that file does not record whether entries were skipped.
    /// </summary>
    public bool MayHaveHole { get; private set; }

    /// <summary>The position after the last entry.</summary>
    public SparseRow End => new(LastIndex + 1, EndOffset, Bytes, Chain);

    /// <summary>Adds the next entry to the summary.</summary>
    /// <param name="header">Its header.</param>
    /// <param name="maxTimestampMs">A batch's largest timestamp; -1 for other kinds.</param>
    /// <param name="indexIntervalBytes">Bytes between two rows of the index.</param>
    public void Observe(in EntryHeader header, long maxTimestampMs, int indexIntervalBytes)
    {
        Index.Observe(End with { Index = header.Index }, MaxTimestampMs, indexIntervalBytes);
        RecordTerm(header.Term, header.Index, header.BaseOffset);
        if (header.Kind == EntryKind.Configuration)
            ConfigurationPositions.Add(Bytes);
        (LastIndex, EndOffset) = (header.LastIndex, header.EndOffset);
        (LastAppendTimeMs, Chain) = (header.AppendTimeMs, header.HeaderCrc);
        MaxTimestampMs = Math.Max(MaxTimestampMs, maxTimestampMs);
        if (header.Kind == EntryKind.Data && maxTimestampMs < 0)
            LastUntimedMs = header.AppendTimeMs;
        Bytes += header.EntryLength;
    }

    /// <summary>Records the start of a new term, if the entry's term is higher than the previous entry's.</summary>
    public void RecordTerm(Term term, LogIndex index, Offset offset)
    {
        if (term <= LastTerm)
            return;
        Epochs = Epochs.With(term, index, offset);
        LastTerm = term;
    }

    /// <summary>
    /// Skips a corrupt range and continues at <paramref name="place"/>. <see cref="SkippedTerms"/> must already have
    /// recorded the range's terms.
    /// </summary>
    /// <param name="place">The position after the range.</param>
    /// <param name="isFound">
    /// True if a search found an entry there. The entry then gets an index row, so the search is not repeated.
    /// </param>
    public void SkipTo(in SparseRow place, bool isFound)
    {
        MayHaveHole = true;
        if (isFound)
            Index.Add(place);
        (LastIndex, EndOffset, Chain, Bytes) = (place.Index - 1, place.Offset, place.Chain, place.Position);
    }

    /// <summary>
    /// Copies the summary of the part before <paramref name="row"/>, which must be an index row or the segment's start.
    /// </summary>
    public SegmentContent UpTo(in SparseRow row, Segment segment)
    {
        var part = new SegmentContent(segment) { MayHaveHole = MayHaveHole };
        foreach (var kept in Index.Rows)
        {
            if (kept.Index > row.Index)
                break;
            part.Index.Add(kept);
        }

        foreach (var kept in Index.TimeRows)
        {
            if (kept.Index > row.Index)
                break;
            part.Index.Add(kept);
        }

        foreach (var position in ConfigurationPositions)
        {
            if (position < row.Position)
                part.ConfigurationPositions.Add(position);
        }

        part.Epochs = Epochs.TruncatedFrom(row.Index);
        if (!part.Epochs.Rows.IsEmpty)
            part.LastTerm = part.Epochs.LastTerm;
        (part.LastIndex, part.EndOffset, part.Chain, part.Bytes) = (row.Index - 1, row.Offset, row.Chain, row.Position);
        part.MaxTimestampMs = Index.MaxTimestampBefore(row.Index);

        // This time may come from a truncated batch, which makes the segment look slightly newer than it is.
        part.LastUntimedMs = LastUntimedMs;
        return part;
    }

    public IndexFile ToIndexFile(Segment segment) =>
        new()
        {
            FirstIndex = segment.FirstIndex,
            ChainSeed = segment.ChainSeed,
            CoveredBytes = Bytes,
            LastIndex = LastIndex,
            EndOffset = EndOffset,
            LastTerm = LastTerm,
            Chain = Chain,
            MaxTimestampMs = MaxTimestampMs,
            LastAppendTimeMs = LastAppendTimeMs,
            LastUntimedMs = LastUntimedMs,
            Rows = Index.Rows,
            Epochs = Epochs,
            ConfigurationPositions = ConfigurationPositions,
        };
}
