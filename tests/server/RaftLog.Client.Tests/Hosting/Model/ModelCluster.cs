using System.Globalization;
using System.Text;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Records;
using RaftLog.Server;
using RaftLog.Testing;

namespace RaftLog.Client.Tests.Hosting.Model;

/// <summary>
/// A cluster that serves one run after the other. At most one broker is down at a time. One caller at a time.
/// </summary>
internal sealed class ModelCluster : IAsyncDisposable
{
    internal const int Brokers = 3;
    internal const int BatchBytesMax = 2048;

    /// <summary>Two partitions on each broker, without replicas, so that their leaders never change.</summary>
    internal const string BacklogTopic = "backlog";
    internal const int BacklogPartitions = 2 * Brokers;
    internal const int BacklogBatches = 12;

    internal static readonly TimeSpan SessionTimeout = TimeSpan.FromSeconds(30);

    private readonly TestCluster _cluster;
    private Operation.TakeDown? _down;
    private Task? _backlog;
    private int _runs;

    private ModelCluster(TestCluster cluster)
    {
        _cluster = cluster;
        Client = new RaftLogClient(
            new RaftLogClientOptions
            {
                BootstrapServers = cluster.BootstrapServers,
                ClientId = "observer",
                RequestTimeout = TimeSpan.FromSeconds(5),
                RetryBackoff = TimeSpan.FromMilliseconds(5),
                RetryBackoffMax = TimeSpan.FromMilliseconds(50),
            }
        );
    }

    /// <summary>The model's own client, on the real clock. It is never cut off.</summary>
    internal RaftLogClient Client { get; }

    internal string BootstrapServers => _cluster.BootstrapServers;

    internal BrokerTime Time => _cluster.Time;

    internal bool IsWhole => _down is null;

    internal static async Task<ModelCluster> StartAsync(CancellationToken ct)
    {
        var session = SessionTimeout.TotalMilliseconds.ToString(CultureInfo.InvariantCulture);
        var options = new EmbeddedBrokerOptions
        {
            AutoCreateTopics = false,
            TopicDefaults =
            {
                ["max.message.bytes"] = $"{BatchBytesMax}",
                ["retention.ms"] = "-1",
                ["message.timestamp.after.max.ms"] = $"{long.MaxValue}",
            },
            Groups =
            {
                ["offsets.topic.num.partitions"] = $"{Brokers}",
                ["group.consumer.min.heartbeat.interval.ms"] = "500",
                ["group.consumer.heartbeat.interval.ms"] = "500",
                ["group.consumer.min.session.timeout.ms"] = session,
                ["group.consumer.session.timeout.ms"] = session,
            },
            Transactions = { ["transaction.state.log.num.partitions"] = $"{Brokers}" },
        };
        return new ModelCluster(await TestCluster.StartAsync(Brokers, options, ct));
    }

    internal int NextRunNumber() => ++_runs;

    /// <summary>The faults of one broker, or of all for 0.</summary>
    internal IEnumerable<BrokerFaults> FaultsOf(int broker = 0) =>
        broker == 0 ? _cluster.Brokers.Select(static b => b.Faults) : [_cluster[broker].Faults];

    internal async Task TakeDownAsync(Operation.TakeDown down)
    {
        await BringBackAsync();
        _down = down;
        if (down.Outage == Outage.Isolate)
            _cluster.Isolate(down.Broker);
        else
            await (
                down.Outage == Outage.Crash ? _cluster[down.Broker].CrashAsync() : _cluster[down.Broker].StopAsync()
            );
    }

    internal async Task BringBackAsync()
    {
        if (_down is not { } down)
            return;
        _down = null;
        if (down.Outage == Outage.Isolate)
            _cluster.Heal();
        else
            await _cluster[down.Broker].StartAgainAsync();
    }

    internal async Task HealAsync()
    {
        foreach (var faults in FaultsOf())
            faults.Heal();
        await BringBackAsync();
    }

    internal Task CreateTopicAsync(string topic, int partitions, short replicas = Brokers) =>
        ChangeTopicAsync(
            topic,
            () =>
                Client.Admin.CreateTopicAsync(
                    new(topic) { Partitions = partitions, ReplicationFactor = replicas },
                    ifNotExists: true
                ),
            static t => t is not null
        );

    internal async Task CreateQueueAsync(string group, string deadLetters)
    {
        await Client.Admin.AlterTopicConfigAsync(
            deadLetters,
            new Dictionary<string, string?> { ["errors.deadletterqueue.group.enable"] = "true" }
        );
        await Client.Admin.AlterGroupConfigAsync(
            group,
            new Dictionary<string, string?>
            {
                ["share.auto.offset.reset"] = "earliest",
                ["share.delivery.count.limit"] = "10",
                ["errors.deadletterqueue.topic.name"] = deadLetters,
                ["errors.deadletterqueue.copy.record.enable"] = "true",
            }
        );
    }

    internal Task DeleteTopicAsync(string topic) =>
        ChangeTopicAsync(topic, () => Client.Admin.DeleteTopicAsync(topic), static t => t is null);

    internal Task GrowTopicAsync(string topic, int partitions) =>
        ChangeTopicAsync(
            topic,
            () => Client.Admin.CreatePartitionsAsync(topic, partitions),
            t => t?.Partitions.Length == partitions
        );

    /// <summary>Makes the next replica the preferred leader. The controller then moves the leadership.</summary>
    internal Task MoveLeaderAsync(string topic, int partition, CancellationToken ct)
    {
        int[] replicas = [.. FindTopic(topic).Partitions[partition].Replicas.Select(static r => r.Value)];
        return Client.Admin.ReassignPartitionsAsync(
            new Dictionary<TopicPartition, IReadOnlyList<int>>
            {
                [new(topic, partition)] = [.. replicas[1..], replicas[0]],
            },
            ct
        );
    }

    /// <summary>
    /// The partitions of the backlog topic by broker, without the broker that is down. The first call fills the topic.
    /// </summary>
    internal async Task<ILookup<int, int>> FindBacklogAsync(CancellationToken ct)
    {
        await (_backlog ??= FillBacklogAsync(ct));
        var partitions = FindTopic(BacklogTopic)
            .Partitions.Where(p => p.PreferredLeader.Value != _down?.Broker)
            .ToList();
        foreach (var partition in partitions)
            await _cluster.LeaderOfAsync(BacklogTopic, partition.Index, ct);
        return partitions.ToLookup(static p => p.PreferredLeader.Value, static p => p.Index);
    }

    /// <summary>
    /// Writes a record without the client, which cannot produce such timestamps. It is tried once, and may fail.
    /// </summary>
    internal async Task WriteRawAsync(string topic, int partition, long timestamp, string value, CancellationToken ct)
    {
        var batch = new RecordBatchBuilder()
            .Append(timestamp, new NullableBytes("raw"u8), new NullableBytes(Encoding.UTF8.GetBytes(value)))
            .ToArray();
        var request = new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = 200,
            TopicData =
            [
                new() { Name = topic, PartitionData = [new() { Index = partition, Records = new WireRecords(batch) }] },
            ],
        };
        var leader = _cluster[await _cluster.LeaderOfAsync(topic, partition, ct)];
        try
        {
            using var client = await TestKit.Brokers.RawClient.OpenAsync(leader.BootstrapServers, ct);
            await client.RoundTripAsync(ApiKey.Produce, request, version: 9);
        }
        catch (IOException)
        {
            // An injected fault hit the request. The log shows whether the record was written.
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    // The topic exists, so the result is not null.
    private TopicImage FindTopic(string topic) =>
        TopicOnEachBroker(topic).OfType<TopicImage>().MaxBy(static t => t.Partitions.Length)!;

    private IEnumerable<TopicImage?> TopicOnEachBroker(string topic) =>
        _cluster
            .Brokers.Select(static b => b.Server)
            .OfType<BrokerServer>()
            .Select(s => s.Member.Metadata.Image.TopicsByName.GetValueOrDefault(topic));

    /// <summary>Changes a topic, and waits until every broker knows.</summary>
    private async Task ChangeTopicAsync(string topic, Func<Task> change, Func<TopicImage?, bool> isChanged)
    {
        await BringBackAsync();
        await Waiting.UntilAsync(async () =>
        {
            try
            {
                await change();
                return true;
            }
            catch (RaftLogException)
            {
                return TopicOnEachBroker(topic).All(isChanged);
            }
        });
        await Waiting.UntilAsync(() => TopicOnEachBroker(topic).All(isChanged));
    }

    private async Task FillBacklogAsync(CancellationToken ct)
    {
        await CreateTopicAsync(BacklogTopic, BacklogPartitions, replicas: 1);
        await using var producer = Client.CreateProducer<string, string>(new() { Linger = TimeSpan.Zero });
        await Task.WhenAll(
            Enumerable
                .Range(0, BacklogPartitions)
                .Select(async partition =>
                {
                    for (var batches = 0; batches < BacklogBatches; )
                    {
                        try
                        {
                            await producer.SendAsync(BacklogTopic, "key", "value", new() { Partition = partition }, ct);
                            batches++;
                        }
                        catch (RaftLogException)
                        {
                            // An injected fault of the current run hit the request.
                        }
                    }
                })
        );
    }
}
