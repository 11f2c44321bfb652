using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Log.Scanning;

namespace RaftLog.Storage.Log.Reading;

/// <summary>
/// Finds the position at which to start reading a segment. Uses the in-memory index for the active segment, and the
/// index files for sealed segments. A missing, invalid or inaccessible index file is rebuilt with one scan of the
/// segment.
/// </summary>
internal sealed class SegmentLookup(LogState state, SegmentFiles files, LiveOptions options, PayloadPool pool)
{
    /// <summary>Returns the last indexed position at or before <paramref name="index"/>.</summary>
    public SparseRow Floor(Segment segment, LogIndex index) => Floor(segment, index.Value, byOffset: false);

    /// <summary>Returns the last indexed position whose entry begins at or before <paramref name="offset"/>.</summary>
    public SparseRow Floor(Segment segment, Offset offset) => Floor(segment, offset.Value, byOffset: true);

    /// <summary>Returns a position before which all records are older than <paramref name="timestampMs"/>.</summary>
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
        var rows = ReadHint(() => TimeIndexFile.TryLoad(files.Disk, path, segment.FirstIndex, segment.ChainSeed));
        if (rows is null)
        {
            using var file = files.Acquire(segment);
            rows = [.. Rebuild(segment, file.File).TimeRows];
        }

        var position = Array.FindLastIndex(rows, candidate => candidate.MaxTimestampMs < timestampMs);
        return position < 0 ? segment.Start : Floor(segment, rows[position].Index);
    }

    /// <summary>Returns the first indexed position after <paramref name="index"/>; null if there is none.</summary>
    public SparseRow? Ceiling(Segment segment, LogIndex index)
    {
        lock (state.Gate)
        {
            if (segment.Index is { } inMemory)
                return inMemory.Ceiling(index);
        }

        var path = files.PathOf(segment.FirstIndex, SegmentNames.IndexSuffix);
        return ReadHint(() => IndexFile.TryLoad(files.Disk, path, segment.FirstIndex, segment.ChainSeed)) is { } file
            ? SparseIndex.FirstAfter(file.Rows, index)
            : null;
    }

    /// <summary>
    /// Rebuilds a sealed segment's index after a row pointed to an invalid entry. Returns false if the index is already
    /// in memory, which means that the entry itself is corrupt.
    /// </summary>
    public bool RebuildUnlessInMemory(Segment segment, IDiskFile file)
    {
        lock (state.Gate)
        {
            if (segment.Index is not null)
                return false;
        }

        Rebuild(segment, file);
        return true;
    }

    /// <summary>
    /// Rebuilds a sealed segment's index by scanning. The rows stay in memory until the flusher writes them. Only the
    /// flusher may write an index file, because the file also proves that the data was synced.
    /// </summary>
    /// <remarks>
    /// Corrupt entries get no row, so a read can start after them. After a read error, the scan may lack the timestamps
    /// of intact entries. Its result then has no later time rows, and never replaces the index files.
    /// </remarks>
    public SparseIndex Rebuild(Segment segment, IDiskFile file)
    {
        long rewrites;
        SparseRow? end;
        EpochTable terms;
        lock (state.Gate)
            (rewrites, end, terms) = (state.Rewrites, state.EndOf(segment), state.Epochs);

        // The segment was removed, and the file may belong to its replacement. The reader restarts.
        if (end is null)
            return new SparseIndex();
        var skipped = new List<LogCorruption>();
        var content = SegmentScan.LoadWhole(files, pool, options.Current, segment, file, end, terms, skipped);
        var unreadable = skipped.Find(static range => range.IsUnreadable);
        content.Index.TimeRows.RemoveAll(row => row.Index > unreadable?.Index);
        lock (state.Gate)
        {
            if (state.Rewrites != rewrites || segment.Index is not null)
                return content.Index;
            segment.Index = content.Index;
            if (unreadable is null)
                state.Rebuilt.Add((segment, content));
        }

        return content.Index;
    }

    private SparseRow Floor(Segment segment, long value, bool byOffset)
    {
        lock (state.Gate)
        {
            if (segment.Index is { } index)
                return Floor(index, segment, value, byOffset);
        }

        var path = files.PathOf(segment.FirstIndex, SegmentNames.IndexSuffix);
        SparseRow? floor = null;
        if (
            ReadHint(() =>
                IndexFile.TryFindFloor(
                    files.Disk,
                    path,
                    segment.FirstIndex,
                    segment.ChainSeed,
                    value,
                    byOffset,
                    out floor
                )
            )
        )
        {
            // A wrong row is normally detected by validating the entry at its position. An out-of-range position has no
            // entry and must be rejected here. In particular, the end of the file would look like a completed read.
            if (floor is not { } row)
                return segment.Start;
            if (row.Position >= SegmentHeader.Length && row.Position < segment.WrittenBytes)
                return row;
        }

        using var file = files.Acquire(segment);
        return Floor(Rebuild(segment, file.File), segment, value, byOffset);
    }

    /// <summary>Reads an index file. Returns the default value if the file cannot be opened.</summary>
    private static T? ReadHint<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (DiskException e) when (e.IsFileUnusable)
        {
            return default;
        }
    }

    private static SparseRow Floor(SparseIndex index, Segment segment, long value, bool byOffset) =>
        byOffset ? index.Floor(new Offset(value), segment.Start) : index.Floor(new LogIndex(value), segment.Start);
}
