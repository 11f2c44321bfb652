using System.Collections.Concurrent;
using RaftLog.Client;
using Kafka = Confluent.Kafka;

namespace RaftLog.Chaos.Racks;

/// <summary>
/// One read_committed consumer of each client library. Each reads a topic with its library's name, so that a broker's
/// metrics show which consumers it serves. An offset reset is an error.
/// </summary>
internal sealed class RackConsumers : IAsyncDisposable
{
    internal static readonly string[] Topics = [Java, Librdkafka, Managed];

    private const string Java = "java";
    private const string Librdkafka = "confluent";
    private const string Managed = "raftlog";

    private readonly CancellationTokenSource _stop = new();
    private readonly ChildProcess? _java;
    private readonly Task _reading;

    internal RackConsumers(string bootstrap, string rack, string[]? java)
    {
        ConcurrentQueue<string> confluent = new(),
            managed = new();
        Values = new() { [Librdkafka] = confluent, [Managed] = managed };
        _reading = Task.WhenAll(
            DedicatedThread.Run(() => ReadWithConfluent(bootstrap, rack, confluent)),
            ReadAsync(bootstrap, rack, managed)
        );
        if (java is null)
            return;
        var values = new ConcurrentQueue<string>();
        Values[Java] = values;
        _java = new ProcessCommand([.. java, bootstrap, Java, rack]).Start(values.Enqueue);
    }

    /// <summary>The values that were read so far, by topic.</summary>
    internal Dictionary<string, IReadOnlyCollection<string>> Values { get; }

    public async ValueTask DisposeAsync()
    {
        using var stop = _stop;
        if (_java is { HasExited: true })
            Console.WriteLine($"  the Java consumer ended: {_java.Outcome}");
        _java?.Dispose();
        await _stop.CancelAsync();
        await _reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_reading.IsFaulted)
            await _reading;
    }

    private void ReadWithConfluent(string bootstrap, string rack, ConcurrentQueue<string> values)
    {
        var config = new Kafka.ConsumerConfig
        {
            BootstrapServers = bootstrap,
            ClientRack = rack,
            GroupId = Librdkafka,
            EnableAutoCommit = false,
            AutoOffsetReset = Kafka.AutoOffsetReset.Error,
            IsolationLevel = Kafka.IsolationLevel.ReadCommitted,
        };
        using var consumer = new Kafka.ConsumerBuilder<Kafka.Ignore, string>(config)
            .SetLogHandler((_, _) => { })
            .Build();
        consumer.Assign(new Kafka.TopicPartitionOffset(Librdkafka, 0, 0));
        while (!_stop.IsCancellationRequested)
        {
            if (consumer.Consume(TimeSpan.FromMilliseconds(200)) is { } result)
                values.Enqueue(result.Message.Value);
        }
    }

    private async Task ReadAsync(string bootstrap, string rack, ConcurrentQueue<string> values)
    {
        await using var client = new RaftLogClient(
            new RaftLogClientOptions { BootstrapServers = bootstrap, ClientRack = rack }
        );
        await using var consumer = client.CreateConsumer<string, string>(
            new()
            {
                GroupId = Managed,
                Topics = [Managed],
                FailOnOffsetOutOfRange = true,
            }
        );
        await foreach (var record in consumer.ReadAsync(_stop.Token))
            values.Enqueue(record.Value ?? "tombstone");
    }
}
