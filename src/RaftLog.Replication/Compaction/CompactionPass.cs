using RaftLog.Primitives;
using RaftLog.Storage.Log;
using RaftLog.Storage.Log.Maintenance;

namespace RaftLog.Replication.Compaction;

/// <summary>Runs a <see cref="Filter"/> over a log's segments, step by step. Blocks.</summary>
/// <param name="filter">Decides which records to keep.</param>
/// <param name="rewritableEnd">All entries before this index are committed, and durable in closed segments.</param>
/// <param name="generation">The log generation when <c>rewritableEnd</c> was computed.</param>
/// <param name="mergeSpanMs">The maximum time span of the records in a merged segment.</param>
/// <param name="corruptionFound">Receives the corruption that the pass skips.</param>
internal sealed class CompactionPass(
    PartitionLog log,
    CompactionFilter filter,
    LogIndex rewritableEnd,
    long generation,
    long mergeSpanMs,
    Action<LogCorruption> corruptionFound
) : IDisposable
{
    private LogIndex _next = filter.EndIndex;
    private LogRewrite? _rewrite;
    private long _bytesIndexed;

    internal CompactionFilter Filter => filter;

    internal long BytesRead => _bytesIndexed + (_rewrite?.BytesRead ?? 0);

    internal long BytesWritten => _rewrite?.BytesWritten ?? 0;

    /// <inheritdoc cref="LogRewrite.BytesNeeded"/>
    internal long? BytesNeeded => _rewrite?.BytesNeeded;

    /// <summary>Processes about <paramref name="bytesMax"/> more bytes.</summary>
    /// <exception cref="StorageFailedException">A disk operation failed.</exception>
    /// <exception cref="LogCorruptException">
    /// The whole log is unusable, or it has an entry in a newer format.
    /// </exception>
    internal RewriteStatus Step(int bytesMax)
    {
        if (_rewrite is not null)
        {
            var status = _rewrite.Step(bytesMax);
            if (BytesNeeded is not null)
                filter.SkipSegment();
            if (status == RewriteStatus.Done)
                log.Rewriter.SaveProgress(filter.Outcome.Complete.ToBytes(), generation);
            return status;
        }

        _next = log.Rewriter.Scan(_next, rewritableEnd, bytesMax, IndexEntry, filter.IndexCorruptRange);
        if (filter.WantsMore && _next < rewritableEnd)
            return RewriteStatus.More;
        filter.EndIndexing();

        // An empty scan has two possible causes. If the range was trimmed, the compaction order is fulfilled. If the
        // log was closed, the order is not fulfilled.
        var first = log.SegmentBoundaries[0];
        if (filter.EndIndex <= first.FirstIndex && filter.Outcome.End > first.BaseOffset)
            return RewriteStatus.LogChanged;
        _rewrite = log.Rewriter.Begin(first.FirstIndex, filter.EndIndex, filter.FilterEntry, mergeSpanMs, SkipSegment);
        return RewriteStatus.More;
    }

    /// <summary>Deletes incomplete output files.</summary>
    public void Dispose() => _rewrite?.Dispose();

    private void SkipSegment(LogCorruption corruption)
    {
        filter.SkipSegment();
        corruptionFound(corruption);
    }

    private bool IndexEntry(in LogEntry entry, ReadOnlySpan<byte> payload)
    {
        _bytesIndexed += PartitionLog.EntryHeaderBytes + payload.Length;
        return filter.IndexEntry(entry, payload);
    }
}
