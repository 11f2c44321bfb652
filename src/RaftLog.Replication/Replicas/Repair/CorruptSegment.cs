using RaftLog.Primitives;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Replicas.Repair;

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

    /// <summary>
    /// True if the file is rewritten even if all entries can be read: its header or length is wrong, or the page cache
    /// may hide its corruption.
    /// </summary>
    internal bool MustRewrite { get; private set; }

    /// <summary>The corrupt ranges, sorted by index and non-overlapping.</summary>
    internal IReadOnlyList<Range> Ranges => _ranges;

    /// <summary>
    /// The <see cref="PartitionLog.Generation"/> in which the whole segment was scanned; null if it has to be scanned.
    /// </summary>
    internal long? ScannedIn { get; set; }

    /// <summary>The number of consecutive failed repair attempts.</summary>
    internal int Failures { get; set; }

    /// <summary>The monotonic timestamp of the last failure.</summary>
    internal long FailedAt { get; set; }

    /// <summary>The reason for the last failure, which is logged only when it changes.</summary>
    internal string? FailureReason { get; set; }

    /// <summary>
    /// Completes an operator's discard request: true once the ranges are replaced, false if the attempt fails.
    /// </summary>
    internal Action<bool>? Discarding { get; set; }

    /// <summary>Records corruption found by a read. Returns false if it was already known.</summary>
    internal bool Add(LogCorruption corruption)
    {
        MustRewrite |= corruption.MayBeCachedIntact;
        if (corruption.NextIndex <= corruption.Index)
        {
            var wasKnown = MustRewrite || corruption.Kind == CorruptionKind.BadEntry;
            MustRewrite |= corruption.Kind != CorruptionKind.BadEntry;
            return !wasKnown;
        }

        // Until the segment is scanned, recording one corrupt range is enough, because the scan finds all ranges.
        if ((ScannedIn is null && _ranges.Count > 0) || _ranges.Exists(range => Overlap(range.Corruption, corruption)))
            return false;
        Insert(corruption);
        return true;
    }

    /// <summary>Stores the result of a full segment scan, merging adjacent ranges.</summary>
    internal void SetRanges(IEnumerable<LogCorruption> found)
    {
        _ranges.Clear();
        foreach (var corruption in found)
        {
            if (_ranges is [.., var last] && last.Corruption.NextIndex == corruption.Index)
                _ranges[^1] = new Range(EndingAt(last.Corruption, corruption.NextIndex, corruption.EndOffset));
            else
                _ranges.Add(new Range(corruption));
        }
    }

    /// <summary>
    /// Records the fetch result for the start of <paramref name="corruption"/>. Entries with a different result are
    /// split into a separate range.
    /// </summary>
    /// <returns>The range that starts there.</returns>
    internal Range RecordResult(LogCorruption corruption, in FetchResult result)
    {
        SplitAt(corruption.Index, corruption.Offset);
        var range = RangeAt(corruption.Index) ?? Insert(corruption);
        if (result.FirstAvailable is var (index, offset) && SplitAt(index, offset))
            range = RangeAt(corruption.Index)!;
        range.RecordResult(result);
        return range;
    }

    internal Range? RangeAt(LogIndex index) =>
        _ranges.Find(range => range.Corruption.Index <= index && index < range.Corruption.NextIndex);

    /// <summary>Completes any pending discard request. A failed discard is never retried automatically.</summary>
    internal void EndDiscarding(bool isDone)
    {
        foreach (var range in _ranges)
            range.IsDiscarded = false;
        var discarding = Discarding;
        Discarding = null;
        discarding?.Invoke(isDone);
    }

    private Range Insert(LogCorruption corruption)
    {
        var added = new Range(corruption);
        _ranges.RemoveAll(range => Overlap(range.Corruption, corruption));
        _ranges.Insert(_ranges.FindLastIndex(range => range.Corruption.Index < corruption.Index) + 1, added);
        return added;
    }

    private bool SplitAt(LogIndex index, Offset offset)
    {
        if (RangeAt(index) is not { } whole || whole.Corruption.Index == index)
            return false;
        Insert(EndingAt(whole.Corruption, index, offset));
        Insert(whole.Corruption with { Index = index, Offset = offset });
        return true;
    }

    private static LogCorruption EndingAt(LogCorruption corruption, LogIndex nextIndex, Offset endOffset) =>
        corruption with
        {
            NextIndex = nextIndex,
            EndOffset = endOffset,
        };

    private static bool Overlap(LogCorruption one, LogCorruption other) =>
        one.Index < other.NextIndex && other.Index < one.NextIndex;

    /// <summary>A corrupt range and its last fetch result.</summary>
    internal sealed class Range(LogCorruption corruption)
    {
        internal LogCorruption Corruption => corruption;

        internal CorruptRangeStatus Status { get; private set; }

        internal IReadOnlyList<NodeId> Awaited { get; private set; } = [];

        internal bool IsDiscarded { get; set; }

        /// <summary>True if a replica sent the first entries when it was last asked.</summary>
        internal bool IsAvailable { get; private set; }

        internal void RecordResult(in FetchResult result)
        {
            (Awaited, IsAvailable) = (result.Awaited, result.Block is not null);
            Status =
                IsAvailable ? CorruptRangeStatus.Repairing
                : Awaited.Count > 0 ? CorruptRangeStatus.AwaitingReplicas
                : CorruptRangeStatus.Lost;
            IsDiscarded &= Status == CorruptRangeStatus.Lost;
        }

        internal CorruptRange Describe() =>
            new(corruption.Offset, corruption.EndOffset, Status, corruption.Path, corruption.Problem)
            {
                AwaitedBrokers = Awaited,
            };
    }
}
