using RaftLog.Primitives;

namespace RaftLog.Replication.Shares;

/// <summary>
/// Disjoint ranges in offset order. Neighbours with the same state are merged, so equal states have equal ranges.
/// </summary>
internal sealed class RangeMap
{
    /// <summary>An offset above every record.</summary>
    internal static readonly Offset Unbounded = new(long.MaxValue);

    private static readonly Comparer<ShareRange> ByEnd = Comparer<ShareRange>.Create(
        static (a, b) => a.End.CompareTo(b.End)
    );

    private readonly SortedSet<ShareRange> _ranges = new(ByEnd);

    internal IReadOnlyCollection<ShareRange> Ranges => _ranges;

    /// <summary>The number of offsets in all ranges.</summary>
    internal long Count { get; private set; }

    /// <summary>The lowest offset, or <see cref="Unbounded"/> if the map is empty.</summary>
    internal Offset First => Count == 0 ? Unbounded : _ranges.Min.First;

    /// <summary>Returns the range that contains an offset, or else the next range, or null.</summary>
    internal ShareRange? AtOrAfter(Offset offset)
    {
        if (Count == 0 || _ranges.Max.End <= offset)
            return null;
        return _ranges.Min is var lowest && lowest.End > offset
            ? lowest
            : _ranges.GetViewBetween(new(offset, offset + 1), new(offset, Unbounded)).Min;
    }

    /// <summary>Adds a range that overlaps no other.</summary>
    internal void Add(ShareRange range)
    {
        var next = AtOrAfter(range.First);
        Invariant.Check(range.Count > 0 && !(next?.First < range.End));
        Count += range.Count;
        if (next is { } after && range.IsContinuedBy(after))
        {
            _ranges.Remove(after);
            range = range with { End = after.End };
        }

        if (_ranges.TryGetValue(new(range.First, range.First), out var before) && before.IsContinuedBy(range))
        {
            _ranges.Remove(before);
            range = range with { First = before.First };
        }

        _ranges.Add(range);
    }

    /// <summary>Removes the offsets from <paramref name="first"/> to <paramref name="end"/> (exclusive).</summary>
    /// <returns>The removed ranges.</returns>
    internal List<ShareRange> Remove(Offset first, Offset end)
    {
        List<ShareRange> removed = [];
        while (first < end && AtOrAfter(first) is { } range && range.First < end)
        {
            _ranges.Remove(range);
            if (range.First < first)
                _ranges.Add(range with { End = first });
            if (range.End > end)
                _ranges.Add(range with { First = end });
            removed.Add(range.Clip(first, end));
            Count -= removed[^1].Count;
            first = range.End;
        }

        return removed;
    }
}
