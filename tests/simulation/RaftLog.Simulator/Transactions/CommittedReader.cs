using RaftLog.Records;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Transactions;
using RaftLog.Simulator.Claims;

namespace RaftLog.Simulator.Transactions;

/// <summary>
/// Reads with read_committed. Like Kafka's clients, it uses each response's list of aborted transactions to drop
/// records up to the abort marker.
/// </summary>
internal sealed class CommittedReader(World world, TransactionFates fates)
{
    /// <summary>The last offset seen for each key.</summary>
    internal Dictionary<byte, Offset> Latest { get; } = [];

    internal Offset Position { get; set; }

    /// <summary>False when there was nothing to read.</summary>
    internal async Task<bool> FetchAsync(Node node, int group)
    {
        var partition = node.Partitions[group];
        Position = Offset.Max(Position, partition.Status.LogStartOffset);
        var read = partition.ReadFromDisk(Position, 1 + world.Random.Next(6000), atLeastOne: true, onlyStable: true);
        if (read.Status == ReadStatus.Remote)
        {
            world.Statistics.Sometimes("tiering: remote read_committed");
            read = await partition.Tiering.ReadAsync(
                Position,
                1 + world.Random.Next(6000),
                atLeastOne: true,
                onlyStable: true
            );
        }

        using var batches = read.Batches;
        if (batches is null)
            return false;
        var listed = new Queue<AbortedTransaction>(read.ListAborted().OrderBy(static aborted => aborted.FirstOffset));
        var dropped = new HashSet<long>();
        foreach (var batch in batches.Batches)
        {
            var header = new RecordBatchHeader(batch.Span);
            while (listed.TryPeek(out var next) && next.FirstOffset <= header.LastOffset)
                dropped.Add(listed.Dequeue().ProducerId);
            if (ControlBatch.TryRead(batch.Span, out var marker) && marker.Type == ControlRecordType.Abort)
                dropped.Remove(marker.ProducerId);
            if (!header.IsTransactional || header.IsControl || header.RecordsCount == 0)
                continue;
            var (transaction, key) = TransactionalBatch.Read(batch.Span);
            var isVisible = !dropped.Contains(header.ProducerId);
            world.Statistics.Sometimes(isVisible ? "committed record read" : "aborted record dropped");

            // A replica refilled during a compaction pass may have a superseded record without its commit marker, and
            // attribute the record to the next aborted transaction.
            if (!isVisible && partition.Settings.Compaction is not null)
                continue;
            fates.Observe(
                transaction,
                isVisible,
                $"a reader of group {group} on node {node.Id} at {header.BaseOffset}"
            );
            if (isVisible)
                Latest[key] = header.BaseOffset;
        }

        Position = batches.EndOffset;
        return true;
    }
}
