using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Confluent.Kafka;
using RaftLog.Chaos.Clusters;

namespace RaftLog.Chaos.Tiering;

/// <summary>Broker processes with an object store on loopback.</summary>
internal sealed class TieredCluster : IDisposable
{
    internal static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(5);

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = WaitMax };

    /// <summary>Creates three brokers that connect through <see cref="Proxy"/>.</summary>
    internal TieredCluster(IReadOnlyList<string> broker, StoreServer server, params string[] settings)
    {
        Proxy = new StoreProxy(server.Port);
        Brokers = new ChaosCluster(
            broker,
            3,
            [
                .. StoreServer.SettingsFor(Proxy.Port, server.IsAzure),
                "groups.offsets.topic.num.partitions=3",
                "transactions.transaction.state.log.num.partitions=3",
                .. settings,
            ]
        );
    }

    internal StoreProxy Proxy { get; }

    internal ChaosCluster Brokers { get; }

    /// <summary>
    /// Produces records with consecutive keys as fast as possible, and waits for their acknowledgements.
    /// </summary>
    internal static void Produce(
        IProducer<int, byte[]?> producer,
        string topic,
        int first,
        int count,
        Func<int, byte[]> valueOf
    )
    {
        var (clock, acknowledged) = (Stopwatch.StartNew(), 0);
        for (var key = first; key < first + count; key++)
        {
            while (key - first - Volatile.Read(ref acknowledged) > 8000 && clock.Elapsed < WaitMax * 4)
                Polling.Moment();
            producer.Produce(topic, new Message<int, byte[]?> { Key = key, Value = valueOf(key) }, report =>
                Interlocked.Add(ref acknowledged, report.Error.IsError ? 0 : 1)
            );
        }

        producer.Flush(WaitMax);
        if (acknowledged != count)
            throw new InvalidOperationException($"{count - acknowledged} records of {topic} were not acknowledged.");
    }

    public void Dispose()
    {
        Brokers.Dispose();
        Proxy.Dispose();
        _http.Dispose();
    }

    internal async Task CreateTopicAsync(string topic, int partitions, int replicas, params string[] configs)
    {
        using var view = new ClusterView(Brokers.Bootstrap);
        await view.CreateTopicAsync(
            topic,
            partitions,
            replicas,
            configs.Select(static each => each.Split('=')).ToDictionary(static pair => pair[0], static pair => pair[1])
        );
        view.WaitUntilWhole(topic, replicas, WaitMax);
    }

    /// <summary>Calls the admin API, with POST if there is a body. Retries while the cluster is unavailable.</summary>
    internal async Task<JsonElement> CallAsync(string path, string? body = null)
    {
        var (text, status) = ("", 0);
        await Polling.UntilAsync(
            async () =>
            {
                var url = new Uri(Brokers.AdminOf(Brokers.Running[0]), $"api/v1/{path}");
                using var content = new StringContent(body ?? "", Encoding.UTF8, "application/json");
                using var response = await (body is null ? _http.GetAsync(url) : _http.PostAsync(url, content));
                (text, status) = (await response.Content.ReadAsStringAsync(), (int)response.StatusCode);
                return status != 503;
            },
            WaitMax
        );
        return status == 200 ? JsonElement.Parse(text) : throw new InvalidOperationException($"{path}: {text}");
    }

    /// <summary>Repeats a backup until it is complete, and returns its id.</summary>
    internal async Task<string> BackUpAsync()
    {
        JsonElement receipt = default;
        return await Polling.UntilAsync(
            async () => (receipt = await CallAsync("backups", "{}")).GetProperty("incomplete").GetArrayLength() == 0,
            WaitMax
        )
            ? receipt.GetProperty("id").ToString()
            : throw new TimeoutException($"The backup stays incomplete: {receipt}");
    }

    /// <summary>
    /// Kills and wipes every broker, and returns the time from the restore request until all partitions have leaders.
    /// </summary>
    internal async Task<TimeSpan> LoseAndRestoreAsync(string backupId)
    {
        Brokers.Kill(Brokers.Running);
        for (var broker = 0; broker < Brokers.Count; broker++)
            Brokers.Wipe(broker);
        await Brokers.StartAllAsync();
        var clock = Stopwatch.StartNew();
        await CallAsync($"backups/{backupId}/restore", "{}");
        await Polling.UntilAsync(
            async () => (await CallAsync("overview")).GetProperty("counts").GetProperty("leaderless").GetInt32() == 0,
            WaitMax
        );
        return clock.Elapsed;
    }

    /// <summary>Reads a topic from its start to its end with librdkafka, which verifies each batch's CRC.</summary>
    internal IEnumerable<ConsumeResult<int, byte[]>> Read(string topic, int partitions)
    {
        var config = new ConsumerConfig
        {
            BootstrapServers = Brokers.Bootstrap,
            GroupId = "reader",
            EnableAutoCommit = false,
            EnablePartitionEof = true,
            AutoOffsetReset = AutoOffsetReset.Error,
            IsolationLevel = IsolationLevel.ReadCommitted,
            CheckCrcs = true,
            FetchQueueBackoffMs = 10,
        };
        using var consumer = new ConsumerBuilder<int, byte[]>(config).SetLogHandler(static (_, _) => { }).Build();
        var unfinished = Enumerable.Range(0, partitions).ToHashSet();
        consumer.Assign(unfinished.Select(partition => new TopicPartitionOffset(topic, partition, 0)));
        while (unfinished.Count > 0)
        {
            var next = consumer.Consume(WaitMax) ?? throw new TimeoutException($"{topic} returns no more records.");
            if (next.IsPartitionEOF)
                unfinished.Remove(next.Partition);
            else
                yield return next;
        }
    }

    internal IProducer<int, byte[]?> NewProducer(string? transactionalId = null) => new ProducerBuilder<int, byte[]?>(
            new ProducerConfig
            {
                BootstrapServers = Brokers.Bootstrap,
                EnableIdempotence = true,
                TransactionalId = transactionalId,
                TransactionTimeoutMs = 300_000,
                ReconnectBackoffMaxMs = 500,
            }
        ).SetLogHandler(static (_, _) => { }).Build();
}
