using System.Buffers;
using RaftLog.Client.Connections;
using RaftLog.Records;

namespace RaftLog.Client.Reading;

/// <summary>The fetch position in one partition.</summary>
internal sealed class PartitionCursor(int partition, long next, long end)
{
    internal int Partition => partition;

    internal long Next { get; set; } = next;

    /// <summary>The exclusive end offset.</summary>
    internal long End => end;

    internal bool IsAtEnd => Next >= end;

    /// <summary>Shared by the successive cursors of a partition.</summary>
    internal FetchRotation Rotation { get; init; } = new();

    /// <summary>Receives the leader epoch of each batch; null if the position is not validated.</summary>
    internal LeaderEpochs? Epochs { get; init; }

    /// <summary>True while a fetch for the partition is in flight.</summary>
    internal bool IsFetching { get; set; }

    /// <summary>Extracts the batches from a fetch response and advances past them.</summary>
    /// <returns>The error, or null on success.</returns>
    internal Problem? ReadBatches(
        FetchResponse.PartitionData response,
        List<FetchedBatch> batches,
        BrokerAddress leader
    )
    {
        var records = response.Records.Bytes;
        var frame = RecordBatch.ReadFrame(records.Span, out _);
        if (frame == OperationStatus.InvalidData && !IsAtEnd)
            return new Problem(
                ErrorCode.UnsupportedForMessageFormat,
                leader.ToString(),
                $"Partition {partition} has a message format from before Kafka 0.11 at offset {Next}, or is corrupt there. Read it with another client, such as kcat."
            );
        if (frame == OperationStatus.Done)
            Rotation.MoveToEnd();
        var aborted = response.AbortedTransactions is { Count: > 0 } transactions
            ? new AbortedBatches(transactions)
            : null;

        // The last batch may be cut off.
        while (!IsAtEnd && RecordBatch.ReadFrame(records.Span, out var length) == OperationStatus.Done)
        {
            var batch = records[..length];
            records = records[length..];
            if (!RecordBatch.HasValidCrc(batch.Span))
                return new Problem(
                    ErrorCode.CorruptMessage,
                    leader.ToString(),
                    $"The batch of partition {partition} at offset {Next} is corrupt: CRC mismatch."
                );
            var header = new RecordBatchHeader(batch.Span);
            var isAborted = aborted is not null && aborted.Includes(batch.Span);
            if (header.LastOffset.Value < Next)
                continue;

            // Compaction preserves a batch's last offset, even if it removes all of the records.
            if (!header.IsControl && !isAborted && header.RecordsCount != 0)
                batches.Add(new FetchedBatch(partition, Next, end, batch));
            Epochs?.Add(header.PartitionLeaderEpoch, Next, header.LastOffset.Value + 1);
            Next = header.LastOffset.Value + 1;
        }

        return null;
    }
}
