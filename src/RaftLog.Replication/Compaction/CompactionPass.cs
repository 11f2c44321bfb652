using RaftLog.Primitives;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Compaction;

/// <summary>Takes a <see cref="Sieve"/> through a log's files, in steps. Blocks.</summary>
/// <param name="log">The log.</param>
/// <param name="sieve">Says what stays.</param>
/// <param name="rewritableEnd">All entries before it are committed, and durable in closed segments.</param>
/// <param name="generation">The log's, when that was so.</param>
/// <param name="mergeSpanMs">How much of their records' time segments may span that are merged.</param>
/// <param name="corruptionFound">Receives the corruption that the pass skips.</param>
internal sealed class CompactionPass(PartitionLog log, Sieve sieve, LogIndex rewritableEnd, long generation, long mergeSpanMs, Action<LogDamage> corruptionFound)
    : IDisposable
{
    private LogIndex _next = sieve.EndIndex;
    private LogRewrite? _rewrite;
    private long _bytesLearned;

    internal Sieve Sieve => sieve;

    internal long BytesRead => _bytesLearned + (_rewrite?.BytesRead ?? 0);

    internal long BytesWritten => _rewrite?.BytesWritten ?? 0;

    /// <summary>Reads about <paramref name="bytesMax"/> more.</summary>
    /// <exception cref="StorageFailedException">The disk refused.</exception>
    /// <exception cref="LogCorruptException">The log is refused as a whole, or has an entry of a later format.</exception>
    internal RewriteStatus Step(int bytesMax)
    {
        if (_rewrite is not null)
        {
            var status = _rewrite.Step(bytesMax);
            if (status == RewriteStatus.Done) log.Rewriter.SaveNote(sieve.Outcome.Complete.ToBytes(), generation);
            return status;
        }

        _next = log.Rewriter.Scan(_next, rewritableEnd, bytesMax, Learn, sieve.LearnCorrupt);
        if (sieve.WantsMore && _next < rewritableEnd) return RewriteStatus.More;
        sieve.EndLearning();

        // There is nothing to judge when all was trimmed, which fulfils the order, or when the log was closed, which does not.
        var first = log.SegmentBoundaries[0];
        if (sieve.EndIndex <= first.FirstIndex && sieve.Outcome.End > first.BaseOffset) return RewriteStatus.Overtaken;
        _rewrite = log.Rewriter.Begin(first.FirstIndex, sieve.EndIndex, sieve.Judge, mergeSpanMs, SkipSegment);
        return RewriteStatus.More;
    }

    /// <summary>Deletes what is unfinished.</summary>
    public void Dispose() => _rewrite?.Dispose();

    private void SkipSegment(LogDamage damage)
    {
        sieve.SkipSegment();
        corruptionFound(damage);
    }

    private bool Learn(in LogEntry entry, ReadOnlySpan<byte> payload)
    {
        _bytesLearned += PartitionLog.EntryHeaderBytes + payload.Length;
        return sieve.Learn(entry, payload);
    }
}
