using System.Diagnostics;
using RaftLog.Chaos.Clusters;
using RaftLog.Chaos.Groups;

namespace RaftLog.Chaos.Restarts;

/// <summary>
/// Restarts three brokers in turn, each with the restart lease and SIGTERM, under <see cref="StockClients"/> of
/// librdkafka and Java. In each round the clients restart together with one broker, as on a shared machine, so that
/// their groups rebalance while the coordinators return to that broker. No client may stall.
/// </summary>
internal sealed class RollingRestartsSuite(IReadOnlyList<string> broker, int rounds, int seed, Verdict verdict)
    : IDisposable
{
    private const int Brokers = 3;
    private const int RecordsPerSecond = 30;
    private static readonly TimeSpan StallMin = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan StepMax = TimeSpan.FromSeconds(60);

    private readonly Random _random = new(seed);
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly List<StockClients> _libraries = [];
    private readonly ChaosCluster _cluster = new(
        broker,
        Brokers,
        "logging.level=info",
        "cluster.preferredLeaderDelay=3s",
        "groups.group.initial.rebalance.delay.ms=500",
        $"groups.group.consumer.min.session.timeout.ms={StockClients.SessionMs}",
        $"groups.group.consumer.session.timeout.ms={StockClients.SessionMs}",
        "groups.group.consumer.min.heartbeat.interval.ms=1000",
        "groups.group.consumer.heartbeat.interval.ms=1000"
    )
    {
        BypassesMesh = true,
    };

    internal async Task RunAsync()
    {
        Console.WriteLine($"rolling restarts: {rounds} rounds, seed {seed}");
        await _cluster.StartAllAsync();
        using var view = new ClusterView(_cluster.Bootstrap);
        await view.CreateTopicAsync(StockClients.Input, StockClients.Partitions, Brokers);
        await view.CreateTopicAsync(StockClients.Output, StockClients.Partitions, Brokers);
        using var load = new GroupLoad(
            _cluster.Bootstrap,
            StockClients.Input,
            StockClients.Partitions,
            RecordsPerSecond
        );
        StartClients();

        var completed = 0;
        for (; AllClientsProgress() && completed < rounds; completed++)
        {
            await RestartAllAsync();
            if (
                !Polling.Until(
                    () => view.IsSettled("__consumer_offsets") && view.IsSettled("__transaction_state"),
                    StepMax
                )
            )
                throw new TimeoutException("The coordinators have not returned to their preferred brokers.");
        }

        await load.EndAsync();
        verdict.Check("every rolling restart is completed", completed == rounds, $"{completed} of {rounds}");
        verdict.Check("every record is acknowledged", load.Failed == 0, $"{load.Failed} of {load.Sent} failed");
        foreach (var clients in _libraries)
        {
            var (client, pause) = clients.LongestPause;
            verdict.Check(
                $"{clients.Library}: no client stalls for {StallMin.TotalSeconds} s",
                pause < StallMin,
                $"the longest pause is {pause.TotalSeconds:F1} s, of {client}"
            );
            verdict.Check(
                $"{clients.Library}: no client fails",
                clients.Errors.Count == 0,
                string.Join("; ", clients.Errors)
            );
        }
    }

    public void Dispose()
    {
        _libraries.ForEach(static clients => clients.Dispose());
        if (verdict.HasFailed)
            _cluster.KeepWork();
        _cluster.Dispose();
    }

    private void StartClients()
    {
        _libraries.Add(new("librdkafka", [Programs.Self, LibrdkafkaStockClients.Mode], _cluster.Bootstrap));
        if (JavaPrograms.Compile("JavaStockClients", _cluster.Work) is { } java)
            _libraries.Add(new("java", java, _cluster.Bootstrap));
        else
            verdict.Skip("Java's clients", "needs javac and RAFTLOG_KAFKA");
        _libraries.ForEach(static clients => clients.Start());
    }

    /// <summary>Runs before each round, because a client's restart would hide that it is stalled.</summary>
    private bool AllClientsProgress()
    {
        var since = Stopwatch.GetTimestamp();
        if (Polling.Until(() => !Idle().Any(), StallMin))
            return true;
        Console.WriteLine($"  stalled: {string.Join(", ", Idle())}");
        return false;

        IEnumerable<string> Idle() => _libraries.SelectMany(clients => clients.IdleSince(since));
    }

    private async Task RestartAllAsync()
    {
        var (withClients, isOrderly) = (_random.Next(Brokers), _random.Next(3) == 0);
        var clientsToo = $", and the clients are {(isOrderly ? "closed" : "killed")}";
        for (var index = 0; index < Brokers; index++)
        {
            await AcquireLeaseAsync(index);
            Console.WriteLine(
                $"  {_clock.Elapsed.TotalSeconds, 4:F0} s: broker {index + 1} restarts{(index == withClients ? clientsToo : "")}"
            );
            if (await _cluster.StopAsync(index) is not 0 and var code)
                throw new InvalidOperationException($"Broker {index + 1} stopped with exit code {code}.");
            if (index == withClients)
                await Task.WhenAll(_libraries.Select(clients => clients.RestartAsync(isOrderly)));
            Polling.Rest(TimeSpan.FromMilliseconds(_random.Next(2000)));
            await _cluster.StartAsync(index);
        }
    }

    private async Task AcquireLeaseAsync(int index)
    {
        using var http = new HttpClient();
        var reasons = "";
        var isGranted = await Polling.UntilAsync(
            async () =>
            {
                using var response = await http.PutAsync(new Uri(_cluster.AdminOf(index), "restartz"), content: null);
                reasons = await response.Content.ReadAsStringAsync();
                return response.IsSuccessStatusCode;
            },
            StepMax
        );
        if (!isGranted)
            throw new TimeoutException($"Broker {index + 1} got no restart lease: {reasons}");
    }
}
