using System.Buffers.Binary;

namespace RaftLog.Cli.Benchmarks;

/// <summary>
/// A benchmark workload. Each record holds its scheduled send time followed by random bytes. Partitions are chosen
/// round-robin.
/// </summary>
internal sealed record BenchWorkload(string Topic, int Partitions, int Records, int RecordBytes, int? PerSecond)
{
    /// <summary>The size of the timestamp.</summary>
    internal const int RecordBytesMin = sizeof(long);

    /// <summary>
    /// Writes one untimed record to each partition, so that no measured record waits for a connection or a leader.
    /// </summary>
    internal async Task WarmUpAsync(Producer<byte[]?, byte[]> producer, CancellationToken ct)
    {
        for (var partition = 0; partition < Partitions; partition++)
            await producer.EnqueueAsync(
                Topic,
                null,
                new byte[RecordBytes],
                new RecordOptions { Partition = partition },
                ct
            );
        await producer.FlushAsync(ct);
    }

    /// <summary>Writes the records, and waits until all are acknowledged.</summary>
    /// <param name="producer">The producer to write with.</param>
    /// <param name="enqueued">Called with each record's partition, delivery and scheduled send time.</param>
    /// <param name="ct">Cancels the run.</param>
    internal async Task WriteAsync(
        Producer<byte[]?, byte[]> producer,
        Action<int, Delivery, long>? enqueued,
        CancellationToken ct
    )
    {
        var value = new byte[RecordBytes];
        Random.Shared.NextBytes(value);
        var schedule = new SendSchedule(PerSecond);
        for (var record = 0; record < Records; record++)
        {
            ct.ThrowIfCancellationRequested();
            var (due, partition) = (await schedule.WaitUntilDueAsync(record, ct), record % Partitions);
            BinaryPrimitives.WriteInt64BigEndian(value, due);
            var delivery = await producer.EnqueueAsync(
                Topic,
                null,
                value,
                new RecordOptions { Partition = partition },
                ct
            );
            enqueued?.Invoke(partition, delivery, due);
        }

        await producer.FlushAsync(ct);
    }
}
