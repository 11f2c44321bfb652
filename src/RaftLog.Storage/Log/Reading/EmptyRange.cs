using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Storage.Log.Format;

namespace RaftLog.Storage.Log.Reading;

/// <summary>
/// Tracks offsets without records that a read has skipped: gaps, and batches emptied by compaction. A consumer advances
/// only by receiving batches, so a read that finds no records returns one empty batch that advances the consumer past
/// these offsets.
/// </summary>
/// <param name="from">The read's start offset.</param>
/// <param name="endExclusive">The read's end offset.</param>
internal struct EmptyRange(Offset from, Offset endExclusive)
{
    private Offset _start;
    private Offset _end;
    private Term _term;

    /// <summary>Tracks a skipped entry that has no records.</summary>
    public void Skip(Offset baseOffset, Offset endOffset, Term term)
    {
        var (start, end) = (Offset.Max(baseOffset, from), Offset.Min(endOffset, endExclusive));
        if (start < end)
            (_start, _end, _term) = (start, end, term);
    }

    /// <summary>
    /// Clears the range when a batch with records follows it. If that batch does not fit in the response, the consumer
    /// waits instead of receiving an empty batch, because some clients mishandle empty batches.
    /// </summary>
    public void Clear() => _end = _start;

    /// <summary>
    /// Completes a read. The empty batch covers only the last skipped entry, so that its leader epoch is correct for
    /// its offsets (KIP-320).
    /// </summary>
    public readonly LogReadStatus CompleteRead(BatchLease into, int bytesMax, bool atLeastOne)
    {
        if (into.Batches.Count > 0)
            return LogReadStatus.Hit;
        if (_start == _end || (bytesMax < BatchFields.HeaderLength && !atLeastOne))
            return LogReadStatus.Empty;
        var span = (int)Math.Min(_end - _start, int.MaxValue);
        var batch = new RecordBatchBuilder(
            new RecordBatchOptions { BaseOffset = _end - span, LeaderEpoch = _term }
        ).KeepLastOffsetDelta(span - 1);
        into.Add(batch.ToArray(), owner: null, _end - span, _end);
        return LogReadStatus.Hit;
    }
}
