using RaftLog.Records;
using RaftLog.Replication.Partitions;

namespace RaftLog.Simulator.Claims;

/// <summary>
/// Checks that no replica's last stable offset passes a readable record before its transaction marker is committed.
/// </summary>
internal sealed class StableOffsetIsBehindOpenTransactions
{
    /// <summary>The first offset of each producer's open transaction, according to the committed batches.</summary>
    private readonly Dictionary<long, Offset> _open = [];
    private Offset _end;

    internal void Committed(in LogEntry batch)
    {
        if (batch.BaseOffset < _end)
            return;

        // Entries trimmed before the checker saw them may include markers.
        if (batch.BaseOffset > _end)
            _open.Clear();
        _end = batch.EndOffset;
        var header = new RecordBatchHeader(batch.PayloadSpan);
        if (header.IsControl)
            _open.Remove(header.ProducerId);
        else if (header.IsTransactional && header.RecordsCount > 0)
            _open.TryAdd(header.ProducerId, batch.BaseOffset);
    }

    internal void Check(Node node, Partition partition)
    {
        var status = partition.Status;
        if (status.LastStableOffset > status.HighWatermark)
            throw Ahead($"the high watermark is {status.HighWatermark}");
        if (status.HighWatermark > _end || HasSkippedCorruption(node, partition))
            return;
        foreach (var (producer, first) in _open)
        {
            // A tiered replica reports the start of its objects until it learns that a trim is committed, although it
            // may have deleted its segments; a leader does so on a full disk (ADR 0042). That is harmless only if
            // those objects lack the transaction, because the replica serves them to consumers.
            var catalog = partition.Tiering.Catalog;
            var isAfterObjects = !catalog.Rows.IsEmpty && first >= catalog.End.Offset;
            var start =
                (status.CanServe && !isAfterObjects) || (status.CanServeAsFollower && catalog.Covers(first))
                    ? status.LogStartOffset
                    : partition.Tiering.Status.LocalStartOffset;

            // A leader that lacks its oldest segments reports their start, but rejects their reads until its refill.
            if (!catalog.Covers(first))
                start = Offset.Max(start, status.WithheldEnd);
            if (status.LastStableOffset > Offset.Max(first, start))
                throw Ahead($"producer {producer} has a transaction open since {first}");
        }

        ViolationException Ahead(string but) =>
            new(
                nameof(StableOffsetIsBehindOpenTransactions),
                $"node {node.Id} {partition.Id} is stable up to {status.LastStableOffset}, and {but}"
            );
    }

    /// <summary>
    /// True if replay has skipped a corrupt range, as after a corrupt WAL. Until the repair, the replica does not know
    /// that range's transactions, and rejects its reads. <c>CommittedReader</c> still checks what the replica serves.
    /// </summary>
    private static bool HasSkippedCorruption(Node node, Partition partition) =>
        node.IsCorruptionExpected[partition.Id.Partition] && partition.Replica.Log.Replayer.Skipped.Count > 0;
}
