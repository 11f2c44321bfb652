using System.Diagnostics;

namespace RaftLog.Cli.Records;

/// <summary>Prints records as a member of a group, and commits exactly the printed records.</summary>
/// <param name="run">Provides the output.</param>
/// <param name="consumer">A consumer with explicit acknowledgements.</param>
/// <param name="printer">Prints and counts the records.</param>
/// <param name="end">The offsets at which to stop; null to wait for new records.</param>
internal sealed class GroupConsumption(
    Invocation run,
    Consumer<byte[], byte[]> consumer,
    RecordPrinter printer,
    GroupEndOffsets? end
)
{
    /// <summary>Positions are polled, because they pass transaction markers without delivering a record.</summary>
    private static readonly TimeSpan PositionInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan ClusterCheckInterval = TimeSpan.FromSeconds(1);

    private long _clusterCheckedAt = Stopwatch.GetTimestamp();

    internal async Task RunAsync()
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(run.Token);
        await using var batches = consumer.ReadBatchesAsync(stop.Token).GetAsyncEnumerator(stop.Token);
        var next = Task.CompletedTask;
        try
        {
            while (!printer.IsLimitReached && await WaitForBatchAsync(next = batches.MoveNextAsync().AsTask()))
                await PrintAsync(batches.Current);
        }
        finally
        {
            await stop.CancelAsync();
            await next.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await consumer.CommitAsync(run.Token);
    }

    /// <summary>Returns false if the group reaches the end offsets before another batch arrives.</summary>
    private async Task<bool> WaitForBatchAsync(Task next)
    {
        while (end is not null && !next.IsCompleted)
        {
            if (await IsAtEndAsync(end))
                return false;
            await next.WaitAsync(PositionInterval, run.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            run.Token.ThrowIfCancellationRequested();
        }

        await next;
        return true;
    }

    private async Task<bool> IsAtEndAsync(GroupEndOffsets offsets)
    {
        var owned = consumer.Partitions;
        foreach (var partition in owned)
            offsets.Reach(partition, consumer.GetPosition(partition) ?? -1);
        if (Stopwatch.GetElapsedTime(_clusterCheckedAt) < ClusterCheckInterval)
            return offsets.Unfinished.Count == 0;

        await offsets.RequireTopicsAsync(run.Token);
        if (offsets.Unfinished.Except(owned).Count() is > 0 and var others)
        {
            run.Terminal.Progress(() =>
                $"Waiting for a rebalance, or for other members to commit {DisplayFormat.Count(others, "partition")}"
            );
            await offsets.ReadCommittedOffsetsAsync(run.Token);
        }

        _clusterCheckedAt = Stopwatch.GetTimestamp();
        return offsets.Unfinished.Count == 0;
    }

    /// <summary>Acknowledges records only after flushing them, so none is lost if the output fails.</summary>
    private async Task PrintAsync(ConsumedBatch<byte[], byte[]> batch)
    {
        var partition = new TopicPartition(batch.Topic, batch.Partition);
        var printed = 0;
        while (printed < batch.Count && !printer.IsLimitReached && end?.Reach(partition, batch[printed].Offset) != true)
            await printer.PrintAsync(batch[printed++]);
        run.Output.Flush();
        for (var i = 0; i < printed; i++)
            consumer.Acknowledge(batch[i]);
        if (printed < batch.Count)
            consumer.Pause([partition]);
    }
}
