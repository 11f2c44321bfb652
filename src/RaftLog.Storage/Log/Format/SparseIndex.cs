using RaftLog.Primitives;

namespace RaftLog.Storage.Log.Format;

/// <summary>
/// A segment's sparse index of entry positions, with about one row per byte interval, and its time index. Both can be
/// rebuilt from the entries. Guarded by the log's lock once the segment is in use.
/// </summary>
/// <remarks>
/// Every log keeps its active segment's index in memory, so the size is bounded: a full index drops every other row and
/// doubles its interval. A lookup then scans at most about 2 × segment length / <see cref="RowsMax"/> extra bytes.
/// </remarks>
internal sealed class SparseIndex
{
    /// <summary>The maximum number of rows in an index that is being built.</summary>
    public const int RowsMax = 1024;

    private readonly List<SparseRow> _rows = [];
    private readonly List<TimeRow> _timeRows = [];
    private long _lastRowPosition = SegmentHeader.Length;
    private int _doublings;

    public List<SparseRow> Rows => _rows;

    public List<TimeRow> TimeRows => _timeRows;

    public long EncodedBytes =>
        ((long)_rows.Count * IndexFile.RowLength) + ((long)_timeRows.Count * TimeIndexFile.RowLength);

    public void Add(in SparseRow row)
    {
        _rows.Add(row);
        _lastRowPosition = row.Position;
    }

    public void Add(in TimeRow row) => _timeRows.Add(row);

    /// <summary>
    /// Adds a row for a written or scanned entry, if the entry is at least one index interval past the previous row.
    /// </summary>
    public void Observe(in SparseRow row, long maxTimestampBeforeMs, int intervalBytes)
    {
        if (row.Position - _lastRowPosition < (long)intervalBytes << _doublings)
            return;
        if (_rows.Count >= RowsMax)
            Thin();
        Add(row);
        if (maxTimestampBeforeMs > (_timeRows.Count == 0 ? -1 : _timeRows[^1].MaxTimestampMs))
            _timeRows.Add(new TimeRow(maxTimestampBeforeMs, row.Offset, row.Index));
    }

    /// <summary>
    /// The last row at or before <paramref name="index"/>; <paramref name="start"/> when there is none.
    /// </summary>
    public SparseRow Floor(LogIndex index, in SparseRow start)
    {
        int low = 0,
            high = _rows.Count;
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            if (_rows[middle].Index <= index)
                low = middle + 1;
            else
                high = middle;
        }

        return low == 0 ? start : _rows[low - 1];
    }

    /// <summary>The first row after <paramref name="index"/>; null when there is none.</summary>
    public SparseRow? Ceiling(LogIndex index) => FirstAfter(_rows, index);

    /// <summary>The first of these rows after <paramref name="index"/>; null when there is none.</summary>
    public static SparseRow? FirstAfter(IReadOnlyList<SparseRow> rows, LogIndex index)
    {
        foreach (var row in rows)
        {
            if (row.Index > index)
                return row;
        }

        return null;
    }

    /// <summary>
    /// The last row whose offset is at or before <paramref name="offset"/>; <paramref name="start"/> when there is
    /// none.
    /// </summary>
    public SparseRow Floor(Offset offset, in SparseRow start)
    {
        int low = 0,
            high = _rows.Count;
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            if (_rows[middle].Offset <= offset)
                low = middle + 1;
            else
                high = middle;
        }

        return low == 0 ? start : _rows[low - 1];
    }

    /// <summary>
    /// The row at which a search for <paramref name="timestampMs"/> starts; null for the segment's start.
    /// </summary>
    public TimeRow? FloorTime(long timestampMs)
    {
        int low = 0,
            high = _timeRows.Count;
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            if (_timeRows[middle].MaxTimestampMs < timestampMs)
                low = middle + 1;
            else
                high = middle;
        }

        return low == 0 ? null : _timeRows[low - 1];
    }

    /// <summary>The largest indexed timestamp before <paramref name="index"/>; -1 if none.</summary>
    public long MaxTimestampBefore(LogIndex index)
    {
        var max = -1L;
        foreach (var row in _timeRows)
        {
            if (row.Index > index)
                break;
            max = row.MaxTimestampMs;
        }

        return max;
    }

    /// <summary>
    /// Drops every other row. Each remaining row keeps the largest timestamp before it, which a truncation to that row
    /// relies on.
    /// </summary>
    private void Thin()
    {
        var (kept, step, keptSteps) = (0, -1, 0);
        for (var i = 1; i < _rows.Count; i += 2)
        {
            var row = _rows[i];
            _rows[kept++] = row;
            while (step + 1 < _timeRows.Count && _timeRows[step + 1].Index <= row.Index)
                step++;
            if (
                step < 0
                || (keptSteps > 0 && _timeRows[step].MaxTimestampMs <= _timeRows[keptSteps - 1].MaxTimestampMs)
            )
                continue;
            _timeRows[keptSteps++] = new TimeRow(_timeRows[step].MaxTimestampMs, row.Offset, row.Index);
        }

        _rows.RemoveRange(kept, _rows.Count - kept);
        _timeRows.RemoveRange(keptSteps, _timeRows.Count - keptSteps);
        _lastRowPosition = _rows[^1].Position;
        _doublings++;
    }
}
