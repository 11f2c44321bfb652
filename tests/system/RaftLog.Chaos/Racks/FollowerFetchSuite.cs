using System.Diagnostics;
using RaftLog.Chaos.Clusters;
using RaftLog.Client;
using RaftLog.Primitives;

namespace RaftLog.Chaos.Racks;

/// <summary>
/// Consumers in broker 3's rack read a stream of committed and aborted transactions (KIP-392), while the leader is
/// killed, and while their follower is isolated and killed.
/// </summary>
internal sealed class FollowerFetchSuite(IReadOnlyList<string> broker, Verdict verdict) : IDisposable
{
    private const int Follower = 2;
    private const int TransactionRecords = 10;

    private static readonly TimeSpan StepMax = TimeSpan.FromMinutes(2);

    private readonly HttpClient _http = new();
    private readonly ChaosCluster _cluster = new(
        broker,
        3,
        "groups.offsets.topic.num.partitions=1",
        "transactions.transaction.state.log.num.partitions=1"
    )
    {
        OwnSettings = static i => [$"node.rack=rack-{i}"],
    };

    private volatile int _committed;
    private volatile bool _isStopping;

    internal async Task RunAsync(int rounds)
    {
        var java = JavaPrograms.Compile("JavaRackConsumer", _cluster.Work);
        if (java is null)
            verdict.Skip("the Java consumer", "needs a JDK, and Kafka's folder in RAFTLOG_KAFKA");
        await _cluster.StartAllAsync();
        await using var client = new RaftLogClient(_cluster.Bootstrap);
        foreach (var topic in RackConsumers.Topics)
            await client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = 1, ReplicationFactor = 3 });

        await using var consumers = new RackConsumers(_cluster.Bootstrap, $"rack-{Follower}", java);
        var producing = ProduceAsync(client);
        for (var round = 0; round < rounds && !verdict.HasFailed; round++)
            await RunRoundAsync(client.Admin, consumers);
        _isStopping = true;
        await producing;

        HasRead(consumers, _committed);
        foreach (var (name, values) in consumers.Values)
            verdict.Check(
                $"{name} reads every committed record once and in order, and no aborted record",
                values.SequenceEqual(Enumerable.Range(0, _committed).Select(static i => $"{i}")),
                $"{values.Count} of {_committed} records"
            );
        if (verdict.HasFailed)
            _cluster.KeepWork();
    }

    public void Dispose()
    {
        _http.Dispose();
        _cluster.Dispose();
    }

    private static bool HasRead(RackConsumers consumers, int count) =>
        Polling.Until(() => consumers.Values.Values.All(values => values.Count >= count), StepMax);

    private async Task RunRoundAsync(AdminClient admin, RackConsumers consumers)
    {
        await CheckFollowerServesAsync(admin, consumers, [1, 2, 3]);
        _cluster.Kill(0);
        CheckProgress(consumers, "the leader is killed");
        await _cluster.StartAsync(0);
        await CheckFollowerServesAsync(admin, consumers, [2, 1, 3]);

        for (var other = 0; other < Follower; other++)
        {
            _cluster.Mesh[Follower, other].Cut();
            _cluster.Mesh[other, Follower].Cut();
        }

        CheckProgress(consumers, "the follower is isolated from the other brokers");
        _cluster.Mesh.HealAll();
        await CheckFollowerServesAsync(admin, consumers, [2, 1, 3]);

        _cluster.Kill(Follower);
        CheckProgress(consumers, "the follower is killed");
        await _cluster.StartAsync(Follower);
    }

    private void CheckProgress(RackConsumers consumers, string fault)
    {
        var clock = Stopwatch.StartNew();
        var hasRead = HasRead(consumers, _committed + (3 * TransactionRecords));
        verdict.Check(
            $"all consumers read new records after {fault}",
            hasRead,
            $"{clock.Elapsed.TotalSeconds:F1} s; {string.Join(", ", consumers.Values.Select(static each => $"{each.Key} has {each.Value.Count}"))}"
        );
    }

    /// <summary>Waits for a period in which new records reach the consumers, and the other racks send none.</summary>
    private async Task CheckFollowerServesAsync(AdminClient admin, RackConsumers consumers, IReadOnlyList<int> replicas)
    {
        await admin.ReassignPartitionsAsync(
            RackConsumers.Topics.ToDictionary(static topic => new TopicPartition(topic, 0), _ => replicas)
        );
        using var view = new ClusterView(_cluster.BootstrapOf(replicas[0] - 1));
        var clock = Stopwatch.StartNew();
        var serves = await Polling.UntilAsync(
            async () =>
            {
                var before = await SentByOtherRacksAsync();
                return IsLedFromOtherRack()
                    && HasRead(consumers, _committed + (3 * TransactionRecords))
                    && before.SetEquals(await SentByOtherRacksAsync())
                    && IsLedFromOtherRack();
            },
            StepMax
        );
        verdict.Check(
            $"only the follower serves its rack while broker {replicas[0]} leads",
            serves,
            $"{clock.Elapsed.TotalSeconds:F1} s"
        );

        bool IsLedFromOtherRack() => RackConsumers.Topics.All(topic => view.Leaders(topic)?[0] == replicas[0]);
    }

    private async Task<HashSet<string>> SentByOtherRacksAsync()
    {
        const string Counter = "raftlog_topic_sent_bytes_total";
        var pages = await Task.WhenAll(
            Enumerable.Range(0, Follower).Select(i => _http.GetStringAsync(new Uri(_cluster.AdminOf(i), "metrics")))
        );
        HashSet<string> lines =
        [
            .. pages.SelectMany(
                static (page, i) =>
                    page.Split('\n')
                        .Where(static line => line.Contains(Counter, StringComparison.Ordinal))
                        .Select(line => $"{i} {line}")
            ),
        ];
        return lines.Count > 0 ? lines : throw new InvalidOperationException($"The brokers have no metric {Counter}.");
    }

    private async Task ProduceAsync(RaftLogClient client)
    {
        await using var producer = client.CreateProducer<string, string>(new() { TransactionalId = "racks" });
        for (var number = 0; !_isStopping; number++)
        {
            var commits = number % 3 != 1;
            await using var transaction = await producer.BeginTransactionAsync();
            foreach (var topic in RackConsumers.Topics)
            {
                for (var i = 0; i < TransactionRecords; i++)
                    await transaction.EnqueueAsync(topic, "key", commits ? $"{_committed + i}" : "aborted");
            }

            await producer.FlushAsync();
            await Polling.HoldAsync(TimeSpan.FromMilliseconds(100), CancellationToken.None);
            await (commits ? transaction.CommitAsync() : transaction.AbortAsync());
            if (commits)
                _committed += TransactionRecords;
        }
    }
}
