using System.Diagnostics;
using System.Globalization;
using RaftLog.Chaos.Histories;
using RaftLog.Chaos.Replicas;

namespace RaftLog.Chaos.Clusters;

/// <summary>
/// Runs idempotent producers and consumers while brokers are killed, paused, isolated, restarted one by one, killed all
/// at once, powered off and restored from a backup, and while partitions are reassigned. The log checker verifies the
/// client history, and all replicas must end up byte-identical. The slack multiplies the restart time limit; use 1 on
/// an idle machine. With one replica there is no failover, so a restarted broker must recover all its data.
/// </summary>
internal sealed class ClusterSuite(
    IReadOnlyList<string> broker,
    FaultCounts faults,
    int brokers,
    int replicas,
    int seed,
    int slack,
    Verdict verdict
) : IDisposable
{
    private const string Topic = "chaos";
    private const int Partitions = 12;
    private const int Producers = 4;
    private const int RecordsPerSecond = 3000;
    private const int InFlightMin = 5;
    private const double AcksPerSecondMin = 1000;
    private const long OperationsMin = 100_000;

    /// <summary>So small that power cuts often hit checkpoints. The <c>power-cuts</c> suite has the default.</summary>
    private const string SmallWal = "storage.walSize=256KiB";

    private static readonly TimeSpan RecoveryMax = TimeSpan.FromSeconds(45);
    private static readonly TimeSpan WholeRestartMax = TimeSpan.FromSeconds(5);

    private readonly Random _random = new(seed);
    private readonly SortedDictionary<string, List<TimeSpan>> _gaps = new(StringComparer.Ordinal);
    private readonly List<TimeSpan> _wholeRestarts = [];
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private int _faultsBegun;
    private int _weakKills;
    private int _unrecovered;
    private ClusterLoad? _load;
    private ChaosCluster? _cluster;
    private ClusterView? _view;

    private ClusterLoad Load => _load ?? throw new InvalidOperationException("The load has not begun.");

    private ChaosCluster Cluster => _cluster ?? throw new InvalidOperationException("The cluster is not started.");

    private ClusterView View => _view ?? throw new InvalidOperationException("The cluster is not started.");

    /// <summary>
    /// The remaining full-cluster kills run between power cuts, so that a cut can lose data that was written before a
    /// kill and never fsynced.
    /// </summary>
    private int TimedWholeKills => (faults.WholeKills + 1) / 2;

    internal async Task RunAsync()
    {
        Console.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"cluster of {brokers}, {replicas} replicas: {faults}, seed {seed}"
            )
        );
        _cluster = new ChaosCluster(broker, brokers, "topicDefaults.segment.bytes=256KiB", "logging.level=info");
        try
        {
            if (faults.PowerCuts > 0 && !Cluster.TryMountDisks(out var problem))
                verdict.Skip("power cuts", problem);
            await Cluster.StartAllAsync();
            _view = new ClusterView(Cluster.Bootstrap);
            await View.CreateTopicAsync(Topic, Partitions, replicas);
            _load = new ClusterLoad(
                Cluster.Bootstrap,
                Topic,
                Partitions,
                Producers,
                RecordsPerSecond,
                Path.Combine(Cluster.Work, "clients.log")
            );
            RequireRecovery("the start");
            await ReassignAndRestoreAsync();
            await OneByOneAsync();
            for (var i = 0; i < TimedWholeKills; i++)
                _wholeRestarts.Add(await EndAllAsync(Cluster.Kill));
            await RollAsync();
            await CutPowerAsync();
            await FinishAsync();
        }
        catch (Exception e)
        {
            verdict.Check("the run comes to its end", false, e.ToString());
        }

        Console.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"  {_faultsBegun} of {faults.Total} faults in {_clock.Elapsed:hh\\:mm\\:ss}"
            )
        );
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

    /// <summary>These faults come first: they copy all data, and must finish before the producers time out.</summary>
    private async Task ReassignAndRestoreAsync()
    {
        var procedures = new OperatorFaults(Cluster, View, Topic, Partitions, _random, step =>
        {
            Load.Gaps.Restart();
            return Recovered(Enumerable.Range(0, Partitions), step);
        });
        List<Func<Task>> steps =
        [
            .. Enumerable
                .Range(0, faults.Reassignments)
                .Select(i => (Func<Task>)(() => procedures.ReassignAsync(i, RunUntilBusy("reassignments")))),
            .. Enumerable
                .Range(0, faults.Restores)
                .Select(i => (Func<Task>)(() => procedures.RestoreAsync(i, RunUntilBusy("restore")))),
        ];
        foreach (var step in steps.OrderBy(_ => _random.Next()).ToList())
        {
            await step();
            RequireWhole("the return to the original replicas");
        }
    }

    /// <summary>Injects faults that leave a majority available.</summary>
    private async Task OneByOneAsync()
    {
        var partitions = new PartitionFaults(Cluster, _random);
        var moves = faults.Moves;
        if (moves > 0 && !await Reassignment.IsServedAsync(Cluster))
        {
            verdict.Skip("members leave and join under load", "the brokers do not serve AlterPartitionReassignments");
            moves = 0;
        }

        List<Func<Task>> steps =
        [
            .. Enumerable.Repeat<Func<Task>>(KillAsync, faults.Kills),
            .. Enumerable.Repeat<Func<Task>>(PauseAsync, faults.Pauses),
            .. Enumerable.Range(0, faults.Partitions).Select(i => (Func<Task>)(() => CutAsync(partitions, i))),
            .. Enumerable.Repeat<Func<Task>>(MoveAsync, moves),
        ];
        foreach (var step in steps.OrderBy(_ => _random.Next()).ToList())
            await step();
    }

    private async Task KillAsync()
    {
        var victim = RunUntilBusy("kill");
        var led = PartitionsLedBy(victim);
        await AwaitSecondCopyAsync();
        Cluster.Kill(victim);
        var survived = replicas > 1 && Recovered(led, $"the kill of broker {victim + 1}");
        if (survived)
            Note("kill -9", led);
        await Cluster.StartAsync(victim);
        RequireWhole($"the return of broker {victim + 1}");
    }

    /// <summary>
    /// While the second of two replicas catches up from the previous fault, only the leader has the newest records (ADR
    /// 0012).
    /// </summary>
    private Task AwaitSecondCopyAsync() =>
        replicas == 2 ? OperatorFaults.AwaitRestartableAsync(Cluster) : Task.CompletedTask;

    private Task PauseAsync()
    {
        var victim = RunUntilBusy("pause");
        var led = PartitionsLedBy(victim);
        var clock = Stopwatch.StartNew();
        var pause = TimeSpan.FromMilliseconds(1500 + _random.Next(3000));
        Cluster.ProcessOf(victim).Pause();
        SpinWait.SpinUntil(() => clock.Elapsed > pause);
        Cluster.ProcessOf(victim).Resume();
        Recovered(led, $"the pause of broker {victim + 1}");
        RequireWhole($"the pause of broker {victim + 1}");
        return Task.CompletedTask;
    }

    private async Task CutAsync(PartitionFaults partitions, int number)
    {
        var victim = RunUntilBusy("partition");
        var led = PartitionsLedBy(victim);
        await AwaitSecondCopyAsync();
        var isCutOff = partitions.Begin(number, victim, out var what);
        Console.WriteLine($"  partition: {what}");
        if (isCutOff && replicas > 1 && Recovered(led, what))
            Note("cut off from peers", led);
        partitions.RunOn(TimeSpan.FromMilliseconds(1500 + _random.Next(2500)));
        partitions.End();
        Recovered(Enumerable.Range(0, Partitions), $"the end of: {what}");
        RequireWhole($"the end of: {what}");
    }

    /// <summary>
    /// Removes one replica of a partition under load and adds it back, so that a member leaves and a learner is
    /// promoted.
    /// </summary>
    private async Task MoveAsync()
    {
        RunUntilBusy("move");
        var partition = _random.Next(Partitions);
        var members = View.ReplicasOf(Topic, partition);
        var problem =
            members.Count == 0
                ? "nobody says where the partition is"
                : await Reassignment.LeaveAndReturnAsync(
                    Cluster,
                    Topic,
                    partition,
                    members,
                    members[_random.Next(members.Count)]
                );
        if (problem.Length > 0)
            Fail($"a reassignment: {problem}");
        RequireWhole("a reassignment");
    }

    /// <summary>Performs a rolling restart with graceful shutdowns.</summary>
    private async Task RollAsync()
    {
        var errors = Load.ClientErrors;
        var codes = new List<int>();
        for (var i = 0; i < brokers; i++)
        {
            RunFor(TimeSpan.FromSeconds(1));
            Load.Gaps.Restart();
            var led = PartitionsLedBy(i);
            codes.Add(await Cluster.StopAsync(i));
            if (replicas > 1 && Recovered(led, $"the orderly stop of broker {i + 1}"))
                Note("orderly stop", led);
            await Cluster.StartAsync(i);
            RequireWhole($"the restart of broker {i + 1}");
        }

        verdict.Check(
            "a rolling restart under load shows clients no error",
            Load.ClientErrors == errors && codes.TrueForAll(c => c == 0),
            $"{Load.ClientErrors - errors} errors, exit codes {string.Join(',', codes)}"
        );
    }

    private async Task CutPowerAsync()
    {
        List<Action<IEnumerable<int>>> ends =
        [
            .. Enumerable.Repeat<Action<IEnumerable<int>>>(Cluster.Kill, faults.WholeKills - TimedWholeKills),
            .. Enumerable.Repeat<Action<IEnumerable<int>>>(Cluster.CutPower, Cluster.HasDisks ? faults.PowerCuts : 0),
        ];
        if (ends.Count == 0)
            return;
        Cluster.Kill(Cluster.Running);
        Cluster.OwnSettings = static _ => [SmallWal];
        await StartAllAsync("the switch to a small WAL");
        foreach (var end in ends.OrderBy(_ => _random.Next()).ToList())
            await EndAllAsync(end);
    }

    /// <summary>
    /// Crashes and restarts all brokers; acknowledged records must survive. Returns the time from the restart until
    /// every partition accepts writes.
    /// </summary>
    private async Task<TimeSpan> EndAllAsync(Action<IEnumerable<int>> end)
    {
        RunUntilBusy("end of all");
        end(Cluster.Running);
        Console.WriteLine("  all brokers died at once");
        return await StartAllAsync("the end of all");
    }

    /// <summary>Starts all brokers and returns the time until every partition accepts writes.</summary>
    private async Task<TimeSpan> StartAllAsync(string after)
    {
        Load.Gaps.Restart();
        var clock = Stopwatch.StartNew();
        await Cluster.StartAllAsync();
        SpinWait.SpinUntil(() => Load.Gaps.AllAcknowledged(Enumerable.Range(0, Partitions), 1), RecoveryMax);
        var passed = clock.Elapsed;
        RequireRecovery(after);
        RequireWhole(after);
        return passed;
    }

    private async Task FinishAsync()
    {
        await Load.StopAsync();
        Load.ReadFinally();
        var comparison = Compared();
        verdict.Check(
            "all replicas of all partitions are byte-equal",
            comparison.IsEqual
                && comparison.Partitions > Partitions - 1
                && comparison.Replicas >= Partitions * replicas,
            $"{comparison.Partitions} partitions, {comparison.Replicas} replicas, {comparison.Entries} entries"
                + string.Concat(comparison.Differences.Take(20).Select(d => $"\n    {d}"))
        );
        JudgeHistory();
        verdict.Check("every fault was survived", _unrecovered == 0, $"{_unrecovered} were not");
        verdict.Check(
            $"every kill met {InFlightMin} requests in flight and {AcksPerSecondMin} acks/s",
            _weakKills == 0,
            $"{_weakKills} did not"
        );
        if (_wholeRestarts.Count > 0)
        {
            verdict.Check(
                $"acknowledging again {(WholeRestartMax * slack).TotalSeconds:F0} s after all brokers were killed and started again",
                _wholeRestarts.Max() < WholeRestartMax * slack,
                string.Join(
                    ", ",
                    _wholeRestarts.Select(t => string.Create(CultureInfo.InvariantCulture, $"{t.TotalSeconds:F2} s"))
                )
            );
        }

        foreach (var (what, gaps) in _gaps)
            Console.WriteLine($"  longest gap, {what}: {Quantiles.Of(gaps)}");
    }

    private ReplicaComparison Compared()
    {
        RequireWhole("the end of the load");
        return ReplicaComparison.WhenSettled(Cluster.DataDirs, RecoveryMax);
    }

    private void JudgeHistory()
    {
        var report = LogChecker.Check(Load.History.Events());
        Console.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"  {report.Operations} operations: {report.Sent} sent, {report.Acknowledged} acknowledged ({report.AcknowledgedWithoutOffset} without an offset), {report.Unknown} unknown, {report.Read} read, {report.EndsTold} ends told"
            )
        );
        foreach (var anomaly in Enum.GetValues<Anomaly>())
        {
            if (anomaly == Anomaly.ReplicaInequality)
                continue; // the files themselves were compared
            verdict.Check($"no {anomaly}", report.CountOf(anomaly) == 0, $"{report.CountOf(anomaly)}");
        }

        foreach (var finding in report.Findings.Take(20))
            Console.WriteLine($"    {finding}");
        verdict.Check(
            "enough was judged",
            report.Operations >= OperationsMin && report.PartitionsUnjudged == 0,
            $"{report.Operations} operations"
        );
        verdict.Check(
            "no record failed and no client met a fatal error",
            Load.ClientErrors == 0,
            $"{Load.ClientErrors}"
        );
        if (report.IsClean)
            return;
        using var file = File.Create(Path.Combine(Cluster.Work, "history"));
        Load.History.Save(file);
    }

    /// <summary>
    /// Runs the load until enough requests are in flight. Returns a broker that leads at least one partition.
    /// </summary>
    private int RunUntilBusy(string what)
    {
        Load.Gaps.Restart();
        var window = TimeSpan.FromMilliseconds(700 + _random.Next(800));
        var rate = 0.0;

        // Brokers that are still JIT-compiling need more than one window to reach the rate.
        Polling.Until(() => (rate = AcksPerSecond(window)) >= AcksPerSecondMin, TimeSpan.FromSeconds(10));
        var leaders = View.Leaders(Topic)?.Values.Where(l => l > 0).Distinct().Order().ToList() ?? [];
        var victim = leaders.Count == 0 ? 0 : leaders[_random.Next(leaders.Count)] - 1;
        var inFlight = 0;
        SpinWait.SpinUntil(() => (inFlight = Load.RequestsInFlight) >= InFlightMin, TimeSpan.FromSeconds(10));
        if (what is "kill" or "end of all" && (inFlight < InFlightMin || rate < AcksPerSecondMin))
            _weakKills++;
        Console.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"  {++_faultsBegun}/{faults.Total} {_clock.Elapsed:hh\\:mm\\:ss} {what}: broker {victim + 1}, {rate:F0} acks/s, {inFlight} requests in flight"
            )
        );
        Load.Gaps.Restart();
        return victim;
    }

    private double AcksPerSecond(TimeSpan window)
    {
        var before = Load.Acknowledged;
        var clock = Stopwatch.StartNew();
        RunFor(window);
        return (Load.Acknowledged - before) / clock.Elapsed.TotalSeconds;
    }

    private static void RunFor(TimeSpan time)
    {
        var clock = Stopwatch.StartNew();
        SpinWait.SpinUntil(() => clock.Elapsed > time);
    }

    private List<int> PartitionsLedBy(int victim) =>
        View.Leaders(Topic)?.Where(l => l.Value == victim + 1).Select(l => l.Key).ToList() ?? [];

    private void Note(string what, List<int> led)
    {
        if (led.Count == 0)
            return;
        if (!_gaps.TryGetValue(what, out var gaps))
            _gaps[what] = gaps = [];
        gaps.Add(Load.Gaps.Longest(led));
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"    longest gap {gaps[^1].TotalSeconds:F2} s"));
    }

    private bool Recovered(IEnumerable<int> partitions, string after)
    {
        // Requires enough acknowledgements that late responses from the old leader cannot pass for a recovery.
        var led = partitions.ToList();
        var clock = Stopwatch.StartNew();
        if (SpinWait.SpinUntil(() => Load.Gaps.AllAcknowledged(led, 100), RecoveryMax))
            return true;
        Fail(
            $"{after}: not all partitions are written again after {clock.Elapsed.TotalSeconds:F0} s ({View.Describe(Topic)})"
        );
        return false;
    }

    private void RequireRecovery(string after) => Recovered(Enumerable.Range(0, Partitions), after);

    private void RequireWhole(string after)
    {
        if (!View.WaitUntilWhole(Topic, replicas, RecoveryMax))
            Fail($"{after}: not all replicas are in sync ({View.Describe(Topic)})");
    }

    private void Fail(string what)
    {
        _unrecovered++;
        Console.WriteLine($"  NOT SURVIVED {what}");
    }
}
