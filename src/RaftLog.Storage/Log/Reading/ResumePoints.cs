using RaftLog.Primitives;
using RaftLog.Storage.Log.Format;

namespace RaftLog.Storage.Log.Reading;

/// <summary>
/// The positions at which a log's latest reads ended. A consumer continues at one of them, which saves the index lookup
/// and the entries between the index row and its offset. Thread-safe.
/// </summary>
internal sealed class ResumePoints
{
    private const int Count = 16;

    private readonly Lock _gate = new();
    private readonly (long Rewrites, SparseRow Row)[] _points = new (long, SparseRow)[Count];
    private uint _added;

    /// <param name="rewrites">The log's <see cref="LogState.Rewrites"/> during the read.</param>
    /// <param name="row">The position after the last batch that was read.</param>
    internal void Add(long rewrites, SparseRow row)
    {
        lock (_gate)
            _points[_added++ % Count] = (rewrites, row);
    }

    /// <summary>Returns the position in <paramref name="segment"/> that follows the batch before the offset.</summary>
    internal SparseRow? Find(long rewrites, Segment segment, Offset offset)
    {
        lock (_gate)
        {
            foreach (var point in _points)
            {
                if (point.Rewrites == rewrites && point.Row.Offset == offset && point.Row.Index > segment.FirstIndex)
                    return point.Row;
            }
        }

        return null;
    }
}
