using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Reading;
using RaftLog.Server.Cluster;

namespace RaftLog.Server.AdminApi.Sampling;

/// <summary>
/// Finds a <see cref="NextRecord"/> by scanning batch headers. Lag alone is misleading: it counts transaction markers
/// and aborted records, which consumers never receive and often never commit.
/// </summary>
internal sealed class NextRecordSearch(Partition partition, Offset from, long nowMs) : IThreadPoolWorkItem
{
    private const int ReadBytes = 64 << 10;
    private const int ReadsMax = 16;

    private readonly TaskCompletionSource<NextRecord?> _completion = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    /// <returns>Null if the next record cannot be determined.</returns>
    internal static Task<NextRecord?> RunAsync(IBlockingThreads blocking, Partition partition, Offset from, long nowMs)
    {
        var search = new NextRecordSearch(partition, from, nowMs);
        return blocking.TryRun(search) ? search._completion.Task : Task.FromResult<NextRecord?>(null);
    }

    /// <inheritdoc/>
    public void Execute()
    {
        try
        {
            _completion.SetResult(Find());
        }
        finally
        {
            _completion.TrySetResult(null);
        }
    }

    private NextRecord? Find()
    {
        var next = from;
        for (var reads = 0; reads < ReadsMax; reads++)
        {
            var read = partition.ReadFromDisk(next, ReadBytes, atLeastOne: true, onlyStable: true);
            using var lease = read.Batches;
            if (read.Status is ReadStatus.Corrupt or ReadStatus.StorageError)
                return new NextRecord(next.Value, IsUnreadable: true);
            if (read.Status != ReadStatus.Ok)
                return null;
            if (lease is not { Batches.Count: > 0 })
                return new NextRecord(Offset: null);
            var aborted = read.Partition.AbortedBetween(lease.FirstOffset, lease.EndOffset);
            foreach (var batch in lease.Batches)
            {
                var header = new RecordBatchHeader(batch.Span);
                if (
                    header.IsControl
                    || header.RecordsCount == 0
                    || (header.IsTransactional && aborted.Contains(header.ProducerId, header.BaseOffset))
                )
                    continue;
                var isDated = header.MaxTimestamp > 0 && header.MaxTimestamp <= nowMs;
                return new NextRecord(
                    Offset.Max(next, header.BaseOffset).Value,
                    isDated ? TimeSpan.FromMilliseconds(nowMs - header.MaxTimestamp) : null
                );
            }

            next = lease.EndOffset;
        }

        return null;
    }
}
