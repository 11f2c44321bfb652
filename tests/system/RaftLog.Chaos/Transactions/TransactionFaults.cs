using System.Diagnostics;
using RaftLog.Chaos.Clusters;
using RaftLog.Protocol.Messages;

namespace RaftLog.Chaos.Transactions;

/// <summary>Injects worker and broker faults during open transactions, and records the broker outages.</summary>
internal sealed class TransactionFaults(
    ChaosCluster cluster,
    ClusterView view,
    WorkerGroups workforce,
    StabilityObserver observer,
    Random random,
    Stopwatch clock
)
{
    /// <summary>
    /// The maximum time between a fault and the end of a transaction. The fault hits before the commit, during it, or
    /// early in the next transaction.
    /// </summary>
    private const int SpreadMs = 20;

    private static readonly TransactionFaultKind[] Harms = Enum.GetValues<TransactionFaultKind>();

    private readonly List<(TimeSpan From, TimeSpan To)> _outages = [];
    private int _count;

    internal IReadOnlyList<(TimeSpan From, TimeSpan To)> Outages => _outages;

    /// <param name="counts">The fault counts.</param>
    /// <param name="awaitProgress">Blocks until newly produced input reaches the outputs.</param>
    internal async Task RunAsync(TransactionFaultCounts counts, Action awaitProgress)
    {
        var shift = random.Next(Harms.Length * workforce.Workers.Count);
        var joined = Enumerable.Range(0, counts.OfBrokers).ToArray();
        random.Shuffle(joined);
        Func<Task>[] steps =
        [
            .. Enumerable
                .Range(shift, counts.Absences)
                .Select(n => (Func<Task>)(() => KeepAwayAsync(WorkerOf(n), HarmOf(n), awaitProgress))),
            .. joined.Select(
                (n, kind) =>
                    (Func<Task>)(() => HarmBrokerAsync(kind, WorkerOf(n), n < counts.OfWorkers ? HarmOf(n) : null))
            ),
        ];
        random.Shuffle(steps);
        foreach (
            var step in steps.Concat(
                Enumerable
                    .Range(0, 1 + (cluster.HasDisks ? counts.PowerCuts : 0))
                    .Select(n => (Func<Task>)(() => EndAllAsync(n)))
            )
        )
        {
            await step();
            awaitProgress();
        }
    }

    private static TransactionFaultKind HarmOf(int number) => Harms[number % Harms.Length];

    private Worker WorkerOf(int number) => workforce.Workers[number % workforce.Workers.Count];

    private Task KeepAwayAsync(Worker worker, TransactionFaultKind harm, Action awaitProgress)
    {
        worker.AwaitOpenTransaction(TransactionsSuite.RecoveryMax);
        var end = workforce.Inflict(harm, worker, random);
        Say($"{harm} {worker.Name}, until the others go on without it");
        awaitProgress();
        end();
        return Task.CompletedTask;
    }

    /// <summary>
    /// Injects one of nine combinations: each fault kind on each broker that a worker's transaction depends on.
    /// </summary>
    private async Task HarmBrokerAsync(int kind, Worker worker, TransactionFaultKind? ofWorker)
    {
        var partition = random.Next(Pipeline.Partitions);
        var (broker, role) = (kind / Harms.Length % 3) switch
        {
            0 => (
                await Coordinators.OfTransactionsAsync(cluster, worker.Name),
                $"coordinates the transactions of {worker.Name}"
            ),
            1 => (await Coordinators.OfGroupAsync(cluster, worker.Group), $"coordinates the group {worker.Group}"),
            _ => (LeaderOf(partition), $"leads {Pipeline.Plain}-{partition}"),
        };
        var from = AwaitMoment(worker);
        var endOfWorker = ofWorker is { } harm ? workforce.Inflict(harm, worker, random) : null;
        var endOfBroker = Inflict(HarmOf(kind), broker);
        Say($"{HarmOf(kind)} broker {broker + 1}, which {role}");
        if (ofWorker is not null)
            Say($"{ofWorker} {worker.Name}");

        // The restarted worker fences its predecessor while leader elections are still in progress.
        if (ofWorker == TransactionFaultKind.Kill)
            endOfWorker?.Invoke();
        Polling.Rest(TimeSpan.FromMilliseconds(random.Next(1300, 1800)));
        if (ofWorker != TransactionFaultKind.Kill)
            endOfWorker?.Invoke();
        await endOfBroker();
        await AwaitWholeAsync(from);
    }

    private int LeaderOf(int partition)
    {
        var node = 0;
        return Polling.Until(
            () => (node = view.Leaders(Pipeline.Plain)?[partition] ?? 0) > 0,
            TransactionsSuite.RecoveryMax
        )
            ? node - 1
            : throw new TimeoutException($"Nobody leads {Pipeline.Plain}-{partition}.");
    }

    private Func<Task> Inflict(TransactionFaultKind harm, int broker)
    {
        switch (harm)
        {
            case TransactionFaultKind.Kill:
                cluster.Kill(broker);
                return () => cluster.StartAsync(broker);
            case TransactionFaultKind.Freeze:
                cluster.ProcessOf(broker).Pause();
                return () => Task.Run(cluster.ProcessOf(broker).Resume);
            default:
                var network = new PartitionFaults(cluster, random);
                network.Begin(random.Next(PartitionFaults.LastingCuts), broker, out _);
                return () => Task.Run(network.End);
        }
    }

    /// <summary>Crashes all brokers: the first time by SIGKILL, and then by power cuts.</summary>
    private async Task EndAllAsync(int number)
    {
        var from = AwaitMoment(WorkerOf(number));
        if (number == 0)
            cluster.Kill(cluster.Running);
        else
            cluster.CutPower(cluster.Running);
        Say(number == 0 ? "Kill all brokers" : "All brokers lose power");
        await cluster.StartAllAsync();
        await AwaitWholeAsync(from);
    }

    private TimeSpan AwaitMoment(Worker worker)
    {
        worker.AwaitOpenTransaction(TransactionsSuite.RecoveryMax);
        Polling.Rest(TimeSpan.FromMilliseconds(Pipeline.HoldMs + random.Next(-SpreadMs, SpreadMs)));
        return clock.Elapsed;
    }

    private async Task AwaitWholeAsync(TimeSpan outFrom)
    {
        // Metadata is not enough: brokers that have just started report leaders that are not yet elected.
        var back = clock.Elapsed;
        if (
            !await Polling.UntilAsync(
                async () => observer.HasSeenAll(back) && await AreAllCoordinatedAsync(),
                TransactionsSuite.RecoveryMax
            )
        )
            throw new TimeoutException("Not all leaders and coordinators answer again.");
        foreach (var topic in TransactionsSuite.Topics)
        {
            if (!view.WaitUntilWhole(topic, cluster.Count, TransactionsSuite.RecoveryMax))
                throw new TimeoutException($"Not all replicas of {topic} are in sync: {view.Describe(topic)}");
        }

        _outages.Add((outFrom, clock.Elapsed));
    }

    private async Task<bool> AreAllCoordinatedAsync()
    {
        var responses = await Task.WhenAll(
            cluster.Running.Select(broker =>
                KafkaCall.RoundTripAsync<ListTransactionsRequest, ListTransactionsResponse>(
                    cluster.BootstrapOf(broker),
                    new ListTransactionsRequest(),
                    0
                )
            )
        );
        return responses.Sum(static response => response.TransactionStates.Count) == workforce.Workers.Count;
    }

    private void Say(string fault) => Console.WriteLine($"  {++_count, 3} {clock.Elapsed:mm\\:ss\\.f} {fault}");
}
