using RaftLog.Primitives;
using RaftLog.Records;

namespace RaftLog.Storage.Log;

/// <summary>
/// The offsets without records that a read has passed: gaps, and batches that compaction has emptied. A consumer moves only by the batches that it gets, so
/// a read that finds nothing else answers with one empty batch that spans them.
/// </summary>
/// <param name="from">Where the read begins.</param>
/// <param name="endExclusive">Where it has to end.</param>
internal struct EmptyRange(Offset from, Offset endExclusive)
{
    private Offset _start;
    private Offset _end;
    private Term _term;

    /// <summary>Notes an entry without records.</summary>
    public void Pass(Offset baseOffset, Offset endOffset, Term term)
    {
        var (start, end) = (Offset.Max(baseOffset, from), Offset.Min(endOffset, endExclusive));
        if (start < end) (_start, _end, _term) = (start, end, term);
    }

    /// <summary>Records follow, for which there is no room now. The consumer waits for those: some clients take an empty batch badly.</summary>
    public void Forget() => _end = _start;

    /// <summary>Ends a read. The batch stands for the last entry passed, whose term is right for its offsets (KIP-320).</summary>
    public readonly LogReadStatus Answer(BatchLease into, int bytesMax, bool atLeastOne)
    {
        if (into.Batches.Count > 0) return LogReadStatus.Hit;
        if (_start == _end || (bytesMax < BatchFields.HeaderLength && !atLeastOne)) return LogReadStatus.Empty;
        var span = (int)Math.Min(_end - _start, int.MaxValue);
        var batch = new RecordBatchBuilder(new RecordBatchOptions { BaseOffset = _end - span, LeaderEpoch = _term }).KeepLastOffsetDelta(span - 1);
        into.Add(batch.ToArray(), owner: null, _end - span, _end);
        return LogReadStatus.Hit;
    }
}
