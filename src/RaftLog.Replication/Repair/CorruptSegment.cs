using RaftLog.Primitives;
using RaftLog.Replication.Partitions;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Repair;

/// <summary>A segment awaiting repair, with its known corrupt ranges. Used only on the pump.</summary>
internal sealed class CorruptSegment
{
    private readonly List<Range> _ranges = [];

    internal CorruptSegment(LogCorruption cause)
    {
        Cause = cause;
        Add(cause);
    }

    /// <summary>The first corruption found. Its index lies in the segment.</summary>
    internal LogCorruption Cause { get; }

    /// <summary>True if the file's header or length is wrong, so it is rewritten even if all entries are intact.</summary>
    internal bool HasBadStructure { get; private set; }

    /// <summary>The corrupt ranges, sorted by index and non-overlapping.</summary>
    internal IReadOnlyList<Range> Ranges => _ranges;

    /// <summary>The <see cref="PartitionLog.Generation"/> in which the whole segment was scanned; null if it has to be scanned.</summary>
    internal long? ScannedIn { get; set; }

    /// <summary>The number of consecutive failed repair attempts.</summary>
    internal int Failures { get; set; }

    /// <summary>The monotonic timestamp of the last failure.</summary>
    internal long FailedAt { get; set; }

    /// <summary>The reason for the last failure, which is logged only when it changes.</summary>
    internal string? FailureReason { get; set; }

    /// <summary>Completes an operator's discard request: true once the ranges are replaced, false if the attempt fails.</summary>
    internal Action<bool>? Discarding { get; set; }

    /// <summary>Records corruption found by a read. Returns false if it was already known.</summary>
    internal bool Add(LogCorruption damage)
    {
        if (damage.NextIndex <= damage.Index)
        {
            var wasKnown = HasBadStructure || damage.Kind == CorruptionKind.BadEntry;
            HasBadStructure |= damage.Kind != CorruptionKind.BadEntry;
            return !wasKnown;
        }

        // One range is enough until the scan, which finds all of them.
        if ((ScannedIn is null && _ranges.Count > 0) || _ranges.Exists(range => Overlap(range.Damage, damage))) return false;
        Insert(damage);
        return true;
    }

    /// <summary>Stores the result of a full segment scan, merging adjacent ranges.</summary>
    internal void SetRanges(IEnumerable<LogCorruption> found)
    {
        _ranges.Clear();
        foreach (var damage in found)
        {
            if (_ranges is [.., var last] && last.Damage.NextIndex == damage.Index) _ranges[^1] = new Range(EndingAt(last.Damage, damage.NextIndex, damage.EndOffset));
            else _ranges.Add(new Range(damage));
        }
    }

    /// <summary>
    /// Records the fetch result for the start of <paramref name="damage"/>. Entries with a different result are split into a separate range.
    /// </summary>
    /// <returns>The range that starts there.</returns>
    internal Range Note(LogCorruption damage, in FetchResult result)
    {
        SplitAt(damage.Index, damage.Offset);
        var range = RangeAt(damage.Index) ?? Insert(damage);
        if (result.FirstAvailable is var (index, offset) && SplitAt(index, offset)) range = RangeAt(damage.Index)!;
        range.Note(result);
        return range;
    }

    internal Range? RangeAt(LogIndex index) => _ranges.Find(range => range.Damage.Index <= index && index < range.Damage.NextIndex);

    /// <summary>Completes any pending discard request. A failed discard is never retried automatically.</summary>
    internal void EndDiscarding(bool isDone)
    {
        foreach (var range in _ranges) range.IsDiscarded = false;
        var discarding = Discarding;
        Discarding = null;
        discarding?.Invoke(isDone);
    }

    private Range Insert(LogCorruption damage)
    {
        var added = new Range(damage);
        _ranges.RemoveAll(range => Overlap(range.Damage, damage));
        _ranges.Insert(_ranges.FindLastIndex(range => range.Damage.Index < damage.Index) + 1, added);
        return added;
    }

    private bool SplitAt(LogIndex index, Offset offset)
    {
        if (RangeAt(index) is not { } whole || whole.Damage.Index == index) return false;
        Insert(EndingAt(whole.Damage, index, offset));
        Insert(whole.Damage with { Index = index, Offset = offset });
        return true;
    }

    private static LogCorruption EndingAt(LogCorruption damage, LogIndex nextIndex, Offset endOffset) => damage with { NextIndex = nextIndex, EndOffset = endOffset };

    private static bool Overlap(LogCorruption one, LogCorruption other) => one.Index < other.NextIndex && other.Index < one.NextIndex;

    /// <summary>A corrupt range and its last fetch result.</summary>
    internal sealed class Range(LogCorruption damage)
    {
        internal LogCorruption Damage => damage;

        internal CorruptRangeStatus Status { get; private set; }

        internal IReadOnlyList<NodeId> Awaited { get; private set; } = [];

        internal bool IsDiscarded { get; set; }

        /// <summary>True if a replica sent the first entries when it was last asked.</summary>
        internal bool IsAvailable { get; private set; }

        internal void Note(in FetchResult result)
        {
            (Awaited, IsAvailable) = (result.Awaited, result.Block is not null);
            Status = IsAvailable ? CorruptRangeStatus.Repairing : Awaited.Count > 0 ? CorruptRangeStatus.AwaitingReplicas : CorruptRangeStatus.Lost;
            IsDiscarded &= Status == CorruptRangeStatus.Lost;
        }

        internal CorruptRange Describe() => new(damage.Offset, damage.EndOffset, Status, damage.Path, damage.Problem) { AwaitedBrokers = Awaited };
    }
}
