using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Tiering;
using RaftLog.Replication.Transactions;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Shares.Delivery;

/// <summary>A read of at least one batch.</summary>
internal readonly record struct ShareReadQuery(
    Offset From,
    int BytesMax,
    bool OnlyStable = false,
    bool ReadsDueTimes = false,
    TimeSpan? StoreWaitMax = null
);

/// <summary>Either an error, or batches that the receiver disposes, with their runs.</summary>
internal readonly record struct ShareRead(ErrorCode Error, BatchLease? Batches = null, List<LogRun>? Runs = null)
{
    /// <summary>
    /// Set if the object store was slow or has failed. Completes when evicted records are worth reading again.
    /// </summary>
    internal Task? StorePause { get; init; }
}

/// <summary>
/// Performs all log reads of share groups. Never blocks, and never decodes records on the calling thread.
/// </summary>
internal sealed class ShareLogReader(
    PublishedPartition partition,
    PartitionReader reader,
    PartitionTiering tiering,
    ShareServices services
)
{
    private static readonly ShareRead Failed = new(ErrorCode.KafkaStorageError);
    private static readonly TimeSpan StoreRetryDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StoreSearchTimeout = TimeSpan.FromSeconds(5);

    /// <inheritdoc cref="AbortedScan.Between"/>
    internal AbortedTransactions AbortedBetween(Offset from, Offset end) => reader.Aborted.Between(from, end);

    /// <summary>Calls <paramref name="completed"/> once: either before returning, or later on any thread.</summary>
    internal void Read(ShareReadQuery query, Action<ShareRead> completed)
    {
        if (!query.ReadsDueTimes)
        {
            var read = reader.Read(query.From, query.BytesMax, atLeastOne: true, query.OnlyStable);
            if (read.Batches is { } lease && !lease.Batches.Any(LogRun.HasGaps))
            {
                completed(Scan(query, read));
                return;
            }

            read.Batches?.Dispose();
        }

        RunOnIoThread(() => ReadAsync(query), Failed, completed);
    }

    /// <summary>
    /// Finds the first offset at or after a time, or else the high watermark. Reports null on failure.
    /// </summary>
    internal void FindOffset(long timestampMs, Action<Offset?> completed)
    {
        var end = partition.Status.HighWatermark;
        RunOnIoThread(FindAsync, null, completed);

        async Task<Offset?> FindAsync()
        {
            var local = reader.FindByTimestamp(timestampMs, onlyStable: false);
            var evicted = tiering.HasEvictedRecords
                ? await tiering.FindByTimestampAsync(timestampMs).WaitAsync(StoreSearchTimeout, services.Calendar)
                : null;
            return (evicted ?? local)?.Offset ?? end;
        }
    }

    private ShareRead Scan(in ShareReadQuery query, in PartitionRead read)
    {
        if (read.Batches is not { } lease)
            return new ShareRead(ErrorOf(read.Status));
        var aborted = query.OnlyStable
            ? read.Partition.AbortedBetween(lease.FirstOffset, lease.EndOffset)
            : AbortedTransactions.None;
        var runs = LogRun.Scan(lease.Batches, aborted, query.ReadsDueTimes, batch =>
            services.Cutter.Find(partition.Id, batch.Span)
        );
        return new ShareRead(ErrorCode.None, lease, runs);
    }

    private static ErrorCode ErrorOf(ReadStatus status) =>
        status switch
        {
            ReadStatus.OffsetOutOfRange => ErrorCode.OffsetOutOfRange,
            ReadStatus.Corrupt => ErrorCode.CorruptMessage,
            ReadStatus.NotLeader or ReadStatus.NotYetServing or ReadStatus.Closed => ErrorCode.NotLeaderOrFollower,
            _ => ErrorCode.KafkaStorageError,
        };

    /// <summary>Blocks while it reads the disk, but not while it waits for the object store.</summary>
    private async Task<ShareRead> ReadAsync(ShareReadQuery query)
    {
        var read = reader.Read(query.From, query.BytesMax, atLeastOne: true, query.OnlyStable);
        if (read.Status == ReadStatus.NotInMemory)
            read = reader.ReadFromDisk(query.From, query.BytesMax, atLeastOne: true, query.OnlyStable);
        if (read.Status != ReadStatus.Remote)
            return Scan(query, read);

        var remote = tiering.ReadAsync(query.From, query.BytesMax, atLeastOne: true, query.OnlyStable);
        if (query.StoreWaitMax is not { } waitMax)
            return Scan(query, await remote);
        try
        {
            read = await remote.WaitAsync(waitMax, services.Calendar);
            return read.Status == ReadStatus.StorageError
                ? Failed with
                {
                    StorePause = PauseAsync(remote),
                }
                : Scan(query, read);
        }
        catch (TimeoutException)
        {
            return new ShareRead(ErrorCode.None) { StorePause = PauseAsync(remote) };
        }
    }

    /// <summary>A late read still fills the store's cache, which then serves the next fetch.</summary>
    private async Task PauseAsync(Task<PartitionRead> remote)
    {
        if ((await remote).Batches is { } batches)
            batches.Dispose();
        else
            await Task.Delay(StoreRetryDelay, services.Calendar);
    }

    private void RunOnIoThread<T>(Func<Task<T>> read, T failure, Action<T> completed)
    {
        if (!services.Io.TryRun(new DelegateIoJob(Run)))
            completed(failure);

        // An exception of the callback must not end in a task that no caller observes.
        void Run()
        {
            var reading = read();
            if (reading.IsCompletedSuccessfully)
                completed(reading.Result);
            else
                _ = CompleteAsync(reading);
        }

        async Task CompleteAsync(Task<T> reading)
        {
            await ((Task)reading).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
            );
            try
            {
                completed(reading.IsCompletedSuccessfully ? reading.Result : failure);
                await reading;
            }
#pragma warning disable CA1031 // No caller awaits this task, so an exception that is not logged here is lost.
            catch (Exception e)
#pragma warning restore CA1031
            {
                ShareLog.ReadFailed(services.Logger, partition.Name, e);
            }
        }
    }
}
