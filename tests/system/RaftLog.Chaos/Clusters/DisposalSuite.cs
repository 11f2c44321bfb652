using System.Diagnostics;
using System.Globalization;
using System.Net.NetworkInformation;
using System.Runtime.CompilerServices;
using RaftLog.Client;

namespace RaftLog.Chaos.Clusters;

/// <summary>
/// Disposes clients with an active producer and consumer while brokers are killed and restarted. Disposal must not
/// fail, exceed its timeouts, or leak connections or memory.
/// </summary>
internal sealed class DisposalSuite(IReadOnlyList<string> broker, int rounds, int seed, int slack, Verdict verdict)
{
    private const string Topic = "ended";
    private const int Partitions = 6;
    private const int AtOnce = 8;
    private const int Records = 20;
    private static readonly TimeSpan TimeoutOfCalls = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Overrun = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RecoveryMax = TimeSpan.FromSeconds(60);

    private readonly List<WeakReference> _clients = [];
    private readonly List<double> _milliseconds = [];
    private readonly List<string> _failures = [];
    private readonly Lock _gate = new();
    private int _begun;
    private int _written;
    private int _read;

    internal async Task RunAsync()
    {
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"disposals: {rounds} rounds, seed {seed}"));
        using var cluster = new ChaosCluster(broker, 3);
        await cluster.StartAllAsync();
        using (var view = new ClusterView(cluster.Bootstrap))
        {
            await view.CreateTopicAsync(Topic, Partitions, 3);
            if (!view.WaitUntilWhole(Topic, 3, RecoveryMax))
                throw new TimeoutException($"Not all replicas are in sync: {view.Describe(Topic)}");
        }

        var deaths = await WorkWhileBrokersDieAsync(cluster);
        Judge(cluster, deaths);
        if (verdict.HasFailed)
            cluster.KeepWork();
    }

    private async Task<int> WorkWhileBrokersDieAsync(ChaosCluster cluster)
    {
        using var stop = new CancellationTokenSource();
        var restarts = RestartAsync(cluster, stop.Token);
        try
        {
            await Task.WhenAll(
                Enumerable
                    .Range(0, AtOnce)
                    .Select(i => Task.Run(() => WorkAsync(cluster.Bootstrap, new Random(seed + i))))
            );
        }
        finally
        {
            // Otherwise the restart loop could leave an orphaned broker.
            await stop.CancelAsync();
            await ((Task)restarts).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return await restarts;
    }

    private void Judge(ChaosCluster cluster, int deaths)
    {
        _milliseconds.Sort();

        // A consumer commits and then leaves its group; each step may take a full call timeout.
        var max = ((TimeoutOfCalls * 2) + (Overrun * slack)).TotalMilliseconds;
        foreach (var failure in _failures.Take(5))
            Console.WriteLine($"    {failure}");
        verdict.Check(
            "the clients write and read",
            _written > 0 && _read > 0,
            $"{_written} records acknowledged, {_read} read, while brokers die {deaths} times"
        );
        verdict.Check("no disposal throws", _failures.Count == 0, $"{_failures.Count} of {_milliseconds.Count} do");
        verdict.Check(
            $"no disposal takes longer than {max} ms",
            _milliseconds[^1] <= max,
            string.Create(
                CultureInfo.InvariantCulture,
                $"p50 {_milliseconds[_milliseconds.Count / 2]:F0} ms, max {_milliseconds[^1]:F0} ms"
            )
        );

        var ports = cluster
            .Bootstrap.Split(',')
            .Select(static address => int.Parse(address.Split(':')[1], CultureInfo.InvariantCulture))
            .ToHashSet();
        var connections = 0;
        verdict.Check(
            "no connection is left",
            Polling.Until(() => (connections = Connections(ports)) == 0, RecoveryMax),
            $"{connections}"
        );
        var alive = 0;
        verdict.Check(
            "no client is left in memory",
            Polling.Until(() => (alive = CountAlive()) == 0, RecoveryMax),
            $"{alive}"
        );
    }

    /// <summary>Kills and restarts the brokers in turn until all rounds finish.</summary>
    private async Task<int> RestartAsync(ChaosCluster cluster, CancellationToken stop)
    {
        var random = new Random(seed);
        var deaths = 0;
        while (!stop.IsCancellationRequested)
        {
            var victim = random.Next(cluster.Count);
            cluster.Kill(victim);
            deaths++;
            await cluster.StartAsync(victim);
        }

        return deaths;
    }

    private async Task WorkAsync(string bootstrap, Random random)
    {
        while (Interlocked.Increment(ref _begun) <= rounds)
            await LiveAsync(bootstrap, random);
    }

    /// <summary>
    /// Creates, uses and disposes one client. Not inlined, so that no reference to the client survives the call.
    /// </summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private async Task LiveAsync(string bootstrap, Random random)
    {
        var client = new RaftLogClient(
            new RaftLogClientOptions
            {
                BootstrapServers = bootstrap,
                CallTimeout = TimeoutOfCalls,
                RequestTimeout = TimeoutOfCalls,
            }
        );
        lock (_gate)
            _clients.Add(new WeakReference(client));
        var producer = client.CreateProducer<string, string>(new() { DeliveryTimeout = TimeoutOfCalls });
        var consumer = client.CreateConsumer<string, string>(
            new() { GroupId = $"ended-{random.Next(AtOnce)}", Topics = [Topic] }
        );
        using var enough = new CancellationTokenSource(TimeSpan.FromMilliseconds(random.Next(1500)));
        var sending = SendAsync(producer, enough.Token);
        var reading = ReadAsync(consumer, enough.Token);
        if (random.Next(2) == 0)
            await Task.WhenAll(sending, reading); // otherwise they are disposed while in use
        if (random.Next(2) == 0)
            await DisposeAsync("producer", producer);
        if (random.Next(2) == 0)
            await DisposeAsync("consumer", consumer);
        await DisposeAsync("client", client);
        await Task.WhenAll(sending, reading);
    }

    private async Task DisposeAsync(string what, IAsyncDisposable victim)
    {
        var clock = Stopwatch.StartNew();
        string? failure = null;
        try
        {
            await victim.DisposeAsync();
        }
        catch (Exception e)
        {
            failure = $"{what}: {e}";
        }

        lock (_gate)
        {
            _milliseconds.Add(clock.Elapsed.TotalMilliseconds);
            if (failure is not null)
                _failures.Add(failure);
        }
    }

    private async Task SendAsync(Producer<string, string> producer, CancellationToken enough)
    {
        try
        {
            await producer.SendAsync(Topic, "first", "the only one whose answer matters", ct: enough);
            Interlocked.Increment(ref _written);
            for (var i = 0; i < Records; i++)
                await producer.EnqueueAsync(Topic, $"{i}", "one of many", ct: enough);
        }
        catch (Exception e) when (IsOfItsTime(e))
        {
            // The client was disposed while in use, or no broker responded.
        }
    }

    private async Task ReadAsync(Consumer<string, string> consumer, CancellationToken enough)
    {
        try
        {
            await foreach (var record in consumer.ReadAsync(enough))
                Interlocked.Increment(ref _read);
        }
        catch (Exception e) when (IsOfItsTime(e))
        {
            // The client was disposed while in use, or no broker responded.
        }
    }

    private static bool IsOfItsTime(Exception e) =>
        e is OperationCanceledException or ObjectDisposedException or RaftLogException;

    /// <summary>Counts this process's connections; no other process connects to the brokers' client ports.</summary>
    private static int Connections(HashSet<int> ports) =>
        IPGlobalProperties
            .GetIPGlobalProperties()
            .GetActiveTcpConnections()
            .Count(c => ports.Contains(c.RemoteEndPoint.Port) && c.State is not (TcpState.TimeWait or TcpState.Closed));

    private int CountAlive()
    {
        GC.Collect();
        GC.WaitForPendingFinalizers();
        return _clients.Count(static client => client.IsAlive);
    }
}
