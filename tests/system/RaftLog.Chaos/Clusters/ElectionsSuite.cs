using System.Diagnostics;
using System.Globalization;
using RaftLog.Chaos.Histories;

namespace RaftLog.Chaos.Clusters;

/// <summary>
/// Runs producers and consumers through many leader changes. No record may be lost, duplicated or reordered, and no
/// client may fail.
/// </summary>
/// <param name="broker">The broker's command line.</param>
/// <param name="plan">The kind and number of leader changes, and the client library.</param>
/// <param name="seed">Chooses the victims.</param>
/// <param name="replicas">The replication factor.</param>
/// <param name="verdict">Collects the check results.</param>
internal sealed class ElectionsSuite(
    IReadOnlyList<string> broker,
    ElectionPlan plan,
    int seed,
    int replicas,
    Verdict verdict
) : IDisposable
{
    private const string Topic = "elected";
    private const int Partitions = 6;
    private const int RecordsPerSecond = 2000;
    private static readonly TimeSpan RecoveryMax = TimeSpan.FromSeconds(60);

    private readonly Random _random = new(seed);
    private ChaosCluster? _cluster;
    private ClusterView? _view;
    private IElectionLoad? _load;
    private Dictionary<int, int> _leaders = [];
    private int _changed;
    private int _kills;

    private ChaosCluster Cluster => _cluster ?? throw new InvalidOperationException("The cluster is not started.");

    private ClusterView View => _view ?? throw new InvalidOperationException("The cluster is not started.");

    private IElectionLoad Load => _load ?? throw new InvalidOperationException("The load has not begun.");

    internal async Task RunAsync()
    {
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"elections: {plan}, seed {seed}"));
        _cluster = new ChaosCluster(broker, 3, "logging.level=info");
        try
        {
            await Cluster.StartAllAsync();
            _view = new ClusterView(Cluster.Bootstrap);
            await View.CreateTopicAsync(Topic, Partitions, replicas);
            RequireWhole();
            _load = plan.Load(
                new ElectionClients(
                    Cluster.Bootstrap,
                    Topic,
                    Partitions,
                    RecordsPerSecond,
                    Path.Combine(Cluster.Work, "clients.log")
                )
            );
            RequireAcknowledged("the start");
            _leaders = View.Leaders(Topic) ?? [];
            for (var round = 0; _changed < plan.Changes || _kills < plan.Kills; round++)
                await ChangeAsync(round);
            await FinishAsync();
        }
        catch (Exception e)
        {
            verdict.Check("the run comes to its end", false, e.ToString());
            SaveHistory();
        }
    }

    /// <summary>Stops clients and brokers. Keeps the files of a failed run.</summary>
    public void Dispose()
    {
        _load?.Dispose();
        _view?.Dispose();
        if (verdict.HasFailed)
            _cluster?.KeepWork();
        _cluster?.Dispose();
    }

    private async Task ChangeAsync(int round)
    {
        Load.Gaps.Restart();
        RequireAcknowledged("the pause before the next change");
        var victim = Leading()[_random.Next(Leading().Count)];
        switch (_changed < plan.Changes ? round % 5 : 2)
        {
            case 2:
                _kills++;
                Cluster.Kill(victim);
                CountChanges($"kill -9 of broker {victim + 1}");
                await Cluster.StartAsync(victim);
                break;
            case 4:
                // Pauses for longer than an election takes. The broker continues its pending requests when it resumes.
                Cluster.ProcessOf(victim).Pause();
                Polling.Rest(TimeSpan.FromMilliseconds(1500 + _random.Next(2000)));
                Cluster.ProcessOf(victim).Resume();
                CountChanges($"broker {victim + 1} freezes", needsOne: false);
                break;
            default:
                // A kill leaves leadership unbalanced; a preferred leader election restores the balance.
                await View.ElectPreferredAsync(Topic);
                CountChanges("preferred leaders are asked for", needsOne: false);
                break;
        }

        RequireWhole();
        CountChanges("coming back", needsOne: false);
    }

    /// <summary>Waits until the affected partitions have new leaders, and counts the leader changes.</summary>
    private void CountChanges(string what, bool needsOne = true)
    {
        var moved = new List<int>();
        Polling.Until(
            () =>
            {
                var now = View.Leaders(Topic) ?? [];
                moved =
                [
                    .. now.Where(p => p.Value > 0 && _leaders.GetValueOrDefault(p.Key) != p.Value)
                        .Select(static p => p.Key),
                ];
                if (moved.Count > 0)
                    _leaders = now;
                return moved.Count > 0 && now.Values.All(static leader => leader > 0);
            },
            needsOne ? RecoveryMax : TimeSpan.FromSeconds(2)
        );
        if (moved.Count == 0)
            return;
        _changed += moved.Count;
        Console.WriteLine($"  {what}: partitions {string.Join(',', moved)} change hands, {_changed} changes so far");
        Load.Gaps.Restart();
        RequireAcknowledged(what);
    }

    private List<int> Leading() =>
        [.. _leaders.Values.Where(static l => l > 0).Distinct().Order().Select(static l => l - 1)];

    private async Task FinishAsync()
    {
        await Load.StopAsync();
        Load.ReadFinally();
        var report = LogChecker.Check(Load.History.Events());
        Console.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"  {report.Operations} operations: {report.Sent} sent, {report.Acknowledged} acknowledged ({report.AcknowledgedWithoutOffset} without an offset), {report.Unknown} unknown, {report.Read} read"
            )
        );
        foreach (var anomaly in Enum.GetValues<Anomaly>())
        {
            if (anomaly != Anomaly.ReplicaInequality)
                verdict.Check($"no {anomaly}", report.CountOf(anomaly) == 0, $"{report.CountOf(anomaly)}");
        }

        foreach (var finding in report.Findings.Take(20))
            Console.WriteLine($"    {finding}");
        verdict.Check(
            "leadership changed as often as planned",
            _changed >= Math.Max(plan.Changes, plan.Kills),
            $"{_changed} times, {_kills} by kill -9"
        );
        verdict.Check(
            "no record failed and no client met an error that it could not hide",
            Load.ClientErrors == 0,
            $"{Load.ClientErrors}"
        );
        if (!report.IsClean)
            SaveHistory();
    }

    private void SaveHistory()
    {
        if (_load is null)
            return;
        using var file = File.Create(Path.Combine(Cluster.Work, "history"));
        _load.History.Save(file);
    }

    private void RequireAcknowledged(string after)
    {
        var clock = Stopwatch.StartNew();
        if (!Polling.Until(() => Load.Gaps.AllAcknowledged(Enumerable.Range(0, Partitions), 50), RecoveryMax))
            throw new TimeoutException(
                $"{after}: not all partitions are written again after {clock.Elapsed.TotalSeconds:F0} s ({View.Describe(Topic)})"
            );
    }

    private void RequireWhole()
    {
        if (!View.WaitUntilWhole(Topic, replicas, RecoveryMax))
            throw new TimeoutException($"Not all replicas are in sync: {View.Describe(Topic)}");
    }
}
