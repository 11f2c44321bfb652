using RaftLog.Client;

namespace RaftLog.Chaos.Soak;

/// <summary>
/// Numbers go to another cluster, and are mirrored. A transactional consumer copies them to a tiered topic and to a
/// compacted topic, and aborts some of its transactions. Number n belongs to partition n modulo the partition count.
/// </summary>
internal sealed class PipelineWorkload(RaftLogClient source, RaftLogClient client)
    : Workload("mirrored records pass a transactional pipeline exactly once, and in order")
{
    internal const string Input = "input";
    internal const int Partitions = 3;

    private const string Output = "output";
    private const string Table = "table";
    private const int Keys = 300;
    private const int RecordsPerStep = 30;

    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan RereadInterval = TimeSpan.FromSeconds(20);

    private readonly long[] _next = [.. Enumerable.Range(0, Partitions).Select(static each => (long)each)];
    private long _sent;

    internal override long Sent => Volatile.Read(ref _sent);

    internal override long Arrived => _next.Min();

    internal override async Task StartAsync()
    {
        await client.Admin.CreateTopicAsync(
            new(Output)
            {
                Partitions = Partitions,
                ReplicationFactor = 3,
                Config = { ["local.retention.bytes"] = "0" },
            }
        );
        await client.Admin.CreateTopicAsync(
            new(Table)
            {
                Partitions = Partitions,
                ReplicationFactor = 2,
                Config = { ["cleanup.policy"] = "compact", ["delete.retention.ms"] = "30000" },
            }
        );
        RunWriter(ProduceAsync);
        RunReader(TransformAsync);
        RunReader(FollowAsync);
        RunWriter(RereadAsync);
    }

    /// <summary>Returns the keys that lack their last value. Call it when everything has arrived.</summary>
    internal async Task<List<long>> FindWrongKeysAsync()
    {
        await using var reader = client.CreateReader<long, long?>(Table);
        var values = new long?[Keys];
        await foreach (var record in reader.ReadAsync(Position.Earliest, Position.End))
            values[record.Key] = record.Value;
        return
        [
            .. from age in Enumerable.Range(1, Keys)
            let number = Sent - age
            where values[number % Keys] != TableValueOf(number)
            select number % Keys,
        ];
    }

    private static long? TableValueOf(long number) => number % 7 == 0 ? null : number;

    private static byte[] OutputValueOf(long number)
    {
        var value = new byte[1000];
        new Random((int)number).NextBytes(value);
        return value;
    }

    private async Task ProduceAsync(CancellationToken stop)
    {
        await using var producer = source.CreateProducer<long, long>();
        while (true)
        {
            await Polling.HoldAsync(Step, stop);
            for (var number = _sent; number < _sent + RecordsPerStep; number++)
                await producer.EnqueueAsync(
                    Input,
                    number,
                    number,
                    new() { Partition = (int)(number % Partitions) },
                    CancellationToken.None
                );
            await producer.FlushAsync(CancellationToken.None);
            Interlocked.Add(ref _sent, RecordsPerStep);
        }
    }

    private async Task TransformAsync(CancellationToken stop)
    {
        await using var producer = client.CreateProducer<long, byte[]>(new() { TransactionalId = "pipeline" });
        await producer.InitTransactionsAsync(stop);
        await using var consumer = client.CreateConsumer<long, long>(
            new()
            {
                GroupId = "pipeline",
                Topics = [Input],
                AckMode = AckMode.Transactional,
                RetryIndefinitely = true,
            }
        );
        await foreach (var batch in consumer.ReadBatchesAsync(stop))
        {
            try
            {
                await using var transaction = await producer.BeginTransactionAsync(stop);
                var options = new RecordOptions { Partition = batch.Partition };
                foreach (var number in batch.Select(static record => record.Value))
                {
                    await transaction.EnqueueAsync(Output, number, OutputValueOf(number), options, stop);
                    await transaction
                        .As<long, long?>()
                        .EnqueueAsync(Table, number % Keys, TableValueOf(number), options, stop);
                }

                await transaction.SendOffsetsAsync(batch, stop);
                if (Random.Shared.Next(10) > 0)
                    await transaction.CommitAsync(stop);
            }
            catch (RaftLogException e) when (!e.IsFatal)
            {
                Console.WriteLine($"  a transaction failed: {e.Message}");
            }
        }
    }

    private async Task FollowAsync(CancellationToken stop)
    {
        await using var consumer = client.CreateConsumer<long, byte[]>(
            new()
            {
                GroupId = "checker",
                Topics = [Output],
                RetryIndefinitely = true,
                FailOnOffsetOutOfRange = true,
            }
        );

        // A rebalance delivers the records since the last commit again.
        var offsets = new long[Partitions];
        await foreach (var record in consumer.ReadAsync(stop))
        {
            if (record.Offset < offsets[record.Partition])
                continue;
            offsets[record.Partition] = record.Offset + 1;
            Volatile.Write(ref _next[record.Partition], Check(record, _next[record.Partition]));
        }
    }

    /// <summary>Reads records that the brokers have evicted, and that retention is not about to delete.</summary>
    private async Task RereadAsync(CancellationToken stop)
    {
        await using var reader = client.CreateReader<long, byte[]>(Output);
        while (true)
        {
            await Polling.HoldAsync(RereadInterval, stop);
            var (from, next) = (DateTimeOffset.UtcNow - (SoakCluster.Retention / 2), new long?[Partitions]);
            await foreach (
                var record in reader.ReadAsync(Position.AtTime(from), Position.AtTime(from + RereadInterval), stop)
            )
                next[record.Partition] = Check(record, next[record.Partition] ?? record.Key);
        }
    }

    /// <returns>The number that should follow.</returns>
    private long Check(ConsumedRecord<long, byte[]> record, long expected)
    {
        if (record.Key != expected || !record.Value.AsSpan().SequenceEqual(OutputValueOf(expected)))
            Report(
                $"offset {record.Offset} of {Output}-{record.Partition} has number {record.Key}, and not the record of {expected}"
            );
        return record.Key + Partitions;
    }
}
