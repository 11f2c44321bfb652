using RaftLog.Protocol.Messages;
using RaftLog.Records;
using RaftLog.Replication.Mirroring;
using RaftLog.Replication.Partitions;
using RaftLog.Server.Mirroring.Sources;

namespace RaftLog.Server.Mirroring.Copying;

/// <summary>
/// Commits the transactions of one partition that are committed at the source, but have no marker there. A backup can
/// end between a transaction's records and its marker. An abort cannot be stored without an offset for its marker, so
/// the transactions stay open while one of them is aborted. Not thread-safe.
/// </summary>
internal sealed class MarkerlessCommits(PartitionMirror local, SourcePartition source, TimeProvider time)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryDelayMax = TimeSpan.FromMinutes(1);

    private MirrorPosition? _foundAt;
    private (long At, TimeSpan Delay) _retry;
    private int _attempts;

    /// <summary>Markers are missing if a complete copy has open transactions, and the source has none.</summary>
    internal void Observe(MirrorPosition position, FetchResponse.PartitionData fetched) =>
        _foundAt =
            position.HasOpenTransaction
            && position.End.Value == fetched.HighWatermark
            && position.End.Value == fetched.LastStableOffset
                ? position
                : null;

    internal bool IsDueAt(MirrorPosition position) =>
        ReferenceEquals(position, _foundAt) && time.GetElapsedTime(_retry.At) >= _retry.Delay;

    /// <returns>The next position; null if the transactions stay open.</returns>
    /// <exception cref="SourceException">A request failed as a whole.</exception>
    internal async Task<MirrorPosition?> TryCommitAsync(
        MirrorPosition position,
        SourceLeaders leaders,
        CancellationToken ct
    )
    {
        _retry = (time.GetTimestamp(), ExponentialBackoff.Delay(RetryDelay, RetryDelayMax, ++_attempts));
        if (await local.ListOpenTransactionsAsync(position).WaitAsync(ct) is not { } lastBatches)
            return null;
        foreach (var lastBatch in position.Start < position.End ? lastBatches : [])
        {
            using var response = await leaders.FetchCommittedAsync(source, Offset.Max(lastBatch, position.Start), ct);
            if (
                response.Body.Responses is not [{ Partitions: [{ ErrorCode: ErrorCode.None } fetched] }]
                || !IsCommittedOrTrimmed(lastBatch, position.Start, fetched)
            )
                return null;
        }

        return await local.CommitOpenTransactionsAsync(position).WaitAsync(ct);
    }

    /// <summary>A batch that the source has lost or compacted has no known outcome.</summary>
    private static bool IsCommittedOrTrimmed(Offset lastBatch, Offset logStart, FetchResponse.PartitionData fetched)
    {
        if (fetched.Records.Length < RecordBatchHeader.Bytes)
            return false;
        var header = new RecordBatchHeader(fetched.Records.Bytes.Span);
        if (header.BaseOffset != lastBatch)
            return lastBatch < logStart;
        var producerId = header.ProducerId;
        return header.RecordsCount > 0
            && !(fetched.AbortedTransactions ?? []).Exists(aborted =>
                aborted.ProducerId == producerId && aborted.FirstOffset <= lastBatch.Value
            );
    }
}
