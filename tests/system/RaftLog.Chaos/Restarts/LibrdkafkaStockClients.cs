using System.Globalization;
using Confluent.Kafka;

namespace RaftLog.Chaos.Restarts;

/// <summary>The program of <see cref="StockClients"/> for librdkafka, with its default timeouts and backoffs.</summary>
internal static class LibrdkafkaStockClients
{
    internal const string Mode = "librdkafka-stock-clients";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    internal static int Run(string bootstrap, string[] names)
    {
        using var stop = new CancellationTokenSource();
        var threads = names.Select(name => new Thread(() => RunClient(bootstrap, name, stop.Token))).ToList();
        threads.ForEach(static thread => thread.Start());
        Console.In.ReadToEnd();
        stop.Cancel();
        threads.ForEach(static thread => thread.Join());
        return 0;
    }

    private static void RunClient(string bootstrap, string name, CancellationToken stop)
    {
        var parts = name.Split('-');
        var (kind, intervalMs) = (parts[1], int.Parse(parts[2], CultureInfo.InvariantCulture));
        var config = new ConsumerConfig
        {
            BootstrapServers = bootstrap,
            GroupId = name,
            AutoOffsetReset = AutoOffsetReset.Earliest,
        };
        if (kind == "consumer")
            config.GroupProtocol = GroupProtocol.Consumer;
        else
            (config.SessionTimeoutMs, config.HeartbeatIntervalMs) = (StockClients.SessionMs, 1000);
        try
        {
            using var consumer = new ConsumerBuilder<Ignore, Ignore>(config)
                .SetLogHandler(static (_, _) => { })
                .Build();
            if (kind == StockClients.Transactional)
                Transact(bootstrap, name, consumer.ConsumerGroupMetadata, Continues);
            else
                Consume(consumer, name, Continues);
        }
        catch (KafkaException e)
        {
            Console.WriteLine($"{name} failed: {e.Error.Code}: {e.Message}");
        }

        bool Continues() => !stop.WaitHandle.WaitOne(intervalMs);
    }

    private static void Consume(IConsumer<Ignore, Ignore> consumer, string name, Func<bool> continues)
    {
        consumer.Subscribe(StockClients.Input);
        while (continues())
        {
            while (consumer.Consume(TimeSpan.Zero) is { } record)
                Console.WriteLine($"{name} {record.Partition.Value}");
        }

        consumer.Close();
    }

    private static void Transact(string bootstrap, string name, IConsumerGroupMetadata group, Func<bool> continues)
    {
        using var producer = new ProducerBuilder<Null, string>(
            new ProducerConfig { BootstrapServers = bootstrap, TransactionalId = name }
        )
            .SetLogHandler(static (_, _) => { })
            .Build();
        producer.InitTransactions(Timeout);
        for (var number = 0; continues(); number++)
        {
            producer.BeginTransaction();
            try
            {
                var partition = new TopicPartition(StockClients.Output, number % StockClients.Partitions);
                producer.Produce(partition, new Message<Null, string> { Value = name });
                producer.SendOffsetsToTransaction([new(StockClients.Input, 0, number)], group, Timeout);
                producer.CommitTransaction(Timeout);
                Console.WriteLine(name);
            }
            catch (KafkaTxnRequiresAbortException)
            {
                producer.AbortTransaction(Timeout);
            }
        }
    }
}
