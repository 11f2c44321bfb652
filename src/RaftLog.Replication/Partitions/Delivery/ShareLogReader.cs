using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Shares;
using RaftLog.Replication.Transactions;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Partitions.Delivery;

/// <summary>A read of at least one batch.</summary>
internal readonly record struct ShareReadQuery(
    Offset From,
    int BytesMax,
    bool OnlyStable = false,
    bool ReadsDueTimes = false
);

/// <summary>Either an error, or batches that the receiver disposes, with their runs.</summary>
internal readonly record struct ShareRead(ErrorCode Error, BatchLease? Batches = null, List<LogRun>? Runs = null);

/// <summary>
/// Performs all log reads of share groups. Never blocks, and never decodes records on the calling thread.
/// </summary>
internal sealed class ShareLogReader(Partition partition, ReplicationServices services)
{
    /// <summary>Calls <paramref name="completed"/> once: either before returning, or later on any thread.</summary>
    internal void Read(ShareReadQuery query, Action<ShareRead> completed)
    {
        if (!query.ReadsDueTimes)
        {
            var read = partition.Read(query.From, query.BytesMax, atLeastOne: true, query.OnlyStable);
            if (read.Batches is { } lease && !lease.Batches.Any(LogRun.HasGaps))
            {
                completed(Scan(query, read));
                return;
            }

            read.Batches?.Dispose();
        }

        RunBlocking(() => Scan(query, ReadBlocking(query)), new ShareRead(ErrorCode.KafkaStorageError), completed);
    }

    /// <summary>
    /// Finds the first offset at or after a time, or else the high watermark. Reports null on failure.
    /// </summary>
    internal void FindOffset(long timestampMs, Action<Offset?> completed)
    {
        var end = partition.Status.HighWatermark;
        RunBlocking(() => partition.FindByTimestamp(timestampMs)?.Offset ?? end, null, completed);
    }

    private static ShareRead Scan(in ShareReadQuery query, in PartitionRead read)
    {
        if (read.Batches is not { } lease)
            return new ShareRead(ErrorOf(read.Status));
        var aborted = query.OnlyStable
            ? read.Partition.AbortedBetween(lease.FirstOffset, lease.EndOffset)
            : AbortedTransactions.None;
        return new ShareRead(ErrorCode.None, lease, LogRun.Scan(lease.Batches, aborted, query.ReadsDueTimes));
    }

    private static ErrorCode ErrorOf(ReadStatus status) =>
        status switch
        {
            ReadStatus.OffsetOutOfRange => ErrorCode.OffsetOutOfRange,
            ReadStatus.Corrupt => ErrorCode.CorruptMessage,
            ReadStatus.NotLeader or ReadStatus.NotYetServing or ReadStatus.Closed => ErrorCode.NotLeaderOrFollower,
            _ => ErrorCode.KafkaStorageError,
        };

    private PartitionRead ReadBlocking(in ShareReadQuery query)
    {
        var read = partition.Read(query.From, query.BytesMax, atLeastOne: true, query.OnlyStable);
        return read.Status == ReadStatus.NotInMemory
            ? partition.ReadFromDisk(query.From, query.BytesMax, atLeastOne: true, query.OnlyStable)
            : read;
    }

    private void RunBlocking<T>(Func<T> read, T failure, Action<T> completed)
    {
        if (!services.Io.TryRun(new DelegateIoJob(Run)))
            completed(failure);

        void Run()
        {
            var result = failure;
            try
            {
                result = read();
            }
            catch (Exception e) when (e is StorageFailedException or LogCorruptException)
            {
                ShareLog.ReadFailed(services.Logger, partition.Name, e);
            }
            finally
            {
                completed(result);
            }
        }
    }
}
