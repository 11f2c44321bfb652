using RaftLog.Primitives;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Log;

/// <summary>
/// Where to start reading in a segment: from the index in memory while it is written, from its index files once it is sealed. A
/// missing
/// or wrong file costs a scan of that segment, once.
/// </summary>
internal sealed class SegmentLookup(LogState state, SegmentFiles files, LiveOptions options, PayloadPool pool)
{
    /// <summary>The last known place not after <paramref name="index"/>.</summary>
    public SparseRow Floor(Segment segment, LogIndex index) => Floor(segment, index.Value, byOffset: false);

    /// <summary>The last known place whose entry begins at or before <paramref name="offset"/>.</summary>
    public SparseRow Floor(Segment segment, Offset offset) => Floor(segment, offset.Value, byOffset: true);

    /// <summary>A place before which no record has a timestamp of <paramref name="timestampMs"/> or later.</summary>
    public SparseRow FloorTime(Segment segment, long timestampMs)
    {
        TimeRow? row;
        lock (state.Gate)
        {
            if (segment.Index is { } index)
            {
                row = index.FloorTime(timestampMs);
                return row is null ? segment.Start : index.Floor(row.Value.Index, segment.Start);
            }
        }

        var path = files.PathOf(segment.FirstIndex, SegmentNames.TimeIndexSuffix);
        var rows = TimeIndexFile.TryLoad(files.Disk, path, segment.FirstIndex, segment.ChainSeed);
        if (rows is null)
        {
            using var file = files.Acquire(segment);
            rows = [.. Rebuild(segment, file.File).TimeRows];
        }

        var position = Array.FindLastIndex(rows, candidate => candidate.MaxTimestampMs < timestampMs);
        return position < 0 ? segment.Start : Floor(segment, rows[position].Index);
    }

    /// <summary>The first known place after <paramref name="index"/>; null when the segment's index has none.</summary>
    public SparseRow? Ceiling(Segment segment, LogIndex index)
    {
        lock (state.Gate)
        {
            if (segment.Index is { } inMemory) return inMemory.Ceiling(index);
        }

        var path = files.PathOf(segment.FirstIndex, SegmentNames.IndexSuffix);
        return IndexFile.TryLoad(files.Disk, path, segment.FirstIndex, segment.ChainSeed) is { } file ? SparseIndex.FirstAfter(file.Rows, index) : null;
    }

    /// <summary>Builds the index of a sealed segment again whose file led to no entry; false when it is in memory, and so the entry is bad.</summary>
    public bool RebuildUnlessInMemory(Segment segment, IDiskFile file)
    {
        lock (state.Gate)
        {
            if (segment.Index is not null) return false;
        }

        Rebuild(segment, file);
        return true;
    }

    /// <summary>
    /// Scans a sealed segment whose index files are of no use. The rows serve from memory until the flusher has written them: only the
    /// flusher may, since an index file also proves what was synced.
    /// </summary>
    /// <remarks>What does not read back has no row, so that reading may begin behind it.</remarks>
    public SparseIndex Rebuild(Segment segment, IDiskFile file)
    {
        long rewrites;
        SparseRow? end;
        EpochTable terms;
        lock (state.Gate) (rewrites, end, terms) = (state.Rewrites, state.EndOf(segment), state.Epochs);

        // The segment has gone, and the file may be the one that took its place. The reader begins again.
        if (end is null) return new SparseIndex();
        var content = SegmentScan.LoadWhole(files, pool, options.Current, segment, file, end, terms);
        lock (state.Gate)
        {
            if (state.Rewrites != rewrites || segment.Index is not null) return content.Index;
            segment.Index = content.Index;
            state.Rebuilt.Add((segment, content));
        }

        return content.Index;
    }

    private SparseRow Floor(Segment segment, long value, bool byOffset)
    {
        lock (state.Gate)
        {
            if (segment.Index is { } index) return Floor(index, segment, value, byOffset);
        }

        var path = files.PathOf(segment.FirstIndex, SegmentNames.IndexSuffix);
        if (IndexFile.TryFindFloor(files.Disk, path, segment.FirstIndex, segment.ChainSeed, value, byOffset, out var floor))
        {
            // A wrong row is found out by the entry at its place. Where no entry can be, above all at the very end, which would pass
            // for having read everything, the place itself has to be refused.
            if (floor is not { } row) return segment.Start;
            if (row.Position >= SegmentHeader.Length && row.Position < segment.WrittenBytes) return row;
        }

        using var file = files.Acquire(segment);
        return Floor(Rebuild(segment, file.File), segment, value, byOffset);
    }

    private static SparseRow Floor(SparseIndex index, Segment segment, long value, bool byOffset) =>
        byOffset ? index.Floor(new Offset(value), segment.Start) : index.Floor(new LogIndex(value), segment.Start);
}
