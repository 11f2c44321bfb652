using System.Diagnostics;
using System.Globalization;
using Confluent.Kafka;
using RaftLog.Chaos.Clusters;

namespace RaftLog.Chaos.Groups;

/// <summary>
/// Runs consumer groups of several client libraries on three brokers while members crash, leave and join, and
/// coordinators are killed and paused. <see cref="GroupChecker"/> verifies deliveries, commits and observed offsets.
/// After each fault, the groups must finish rebalancing within twice the session timeout, multiplied by the slack (1 on
/// an idle machine).
/// </summary>
internal sealed class GroupsSuite(
    IReadOnlyList<string> broker,
    GroupFaultCounts faults,
    int seed,
    int slack,
    Verdict verdict
) : IDisposable
{
    private const string Topic = "grouped";
    private const string OffsetsTopic = "__consumer_offsets";
    private const int Partitions = 12;
    private const int RecordsPerSecond = 240;
    private const int SessionMs = 6000;
    private static readonly TimeSpan ConvergenceMax = TimeSpan.FromMilliseconds(2 * SessionMs);
    private static readonly TimeSpan RecoveryMax = TimeSpan.FromSeconds(60);

    /// <summary>
    /// KIP-848 members use these broker-side timeouts; classic members configure theirs on the client.
    /// </summary>
    private static readonly string[] Settings =
    [
        "groups.group.initial.rebalance.delay.ms=500",
        Setting("groups.group.consumer.min.session.timeout.ms", SessionMs),
        Setting("groups.group.consumer.session.timeout.ms", SessionMs),
        Setting("groups.group.consumer.min.heartbeat.interval.ms", ConfluentMemberHost.HeartbeatMs),
        Setting("groups.group.consumer.heartbeat.interval.ms", ConfluentMemberHost.HeartbeatMs),
    ];

    private readonly Random _random = new(seed);
    private readonly List<ChaosGroup> _groups = [];
    private readonly SortedDictionary<string, List<TimeSpan>> _convergences = new(StringComparer.Ordinal);
    private ChaosCluster? _cluster;
    private ClusterView? _view;
    private GroupLoad? _load;
    private GroupObserver? _observer;
    private int _late;

    private ChaosCluster Cluster => _cluster ?? throw new InvalidOperationException("The cluster is not started.");

    internal async Task RunAsync()
    {
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"groups: {faults}, seed {seed}"));
        _cluster = new ChaosCluster(broker, 3, [.. Settings, "logging.level=info"]);
        try
        {
            await Cluster.StartAllAsync();
            _view = new ClusterView(Cluster.Bootstrap);
            await _view.CreateTopicAsync(Topic, Partitions, 3);
            RequireWhole();
            _load = new GroupLoad(Cluster.Bootstrap, Topic, Partitions, RecordsPerSecond);
            Gather(new GroupClients(Cluster.Bootstrap, Topic, SessionMs, Cluster.Work));
            _observer = new GroupObserver(Cluster, _groups, Partitions);
            await FormAsync();
            await LiveAsync();
            await FinishAsync();
        }
        catch (Exception e)
        {
            verdict.Check("the run comes to its end", false, e.ToString());
        }
    }

    /// <summary>Stops clients and brokers. Keeps the files of a failed run.</summary>
    public void Dispose()
    {
        _observer?.Dispose();
        _load?.Dispose();
        foreach (var group in _groups)
            group.Dispose();
        _view?.Dispose();
        if (verdict.HasFailed)
            _cluster?.KeepWork();
        _cluster?.Dispose();
    }

    private static string Setting(string name, int value) =>
        string.Create(CultureInfo.InvariantCulture, $"{name}={value}");

    private void Gather(GroupClients clients)
    {
        const string shared = "range,roundrobin";
        if (clients.WithoutPython is { } noPython)
        {
            verdict.MissingTool("Confluent.Kafka and kafka-python share a group", noPython);
        }
        else
        {
            _groups.Add(
                new ChaosGroup(
                    "shared",
                    Partitions,
                    (history, place) =>
                        place % 2 == 1
                            ? clients.Python(history, "shared", shared)
                            : clients.Confluent(history, "shared", shared),
                    isStatic: false
                )
            );
        }

        if (clients.WithoutKafkaJs is { } noKafkaJs)
            verdict.MissingTool("kafkajs", noKafkaJs);
        else
            _groups.Add(
                new ChaosGroup(
                    "kafkajs",
                    Partitions,
                    (history, _) => clients.KafkaJs(history, "kafkajs"),
                    isStatic: false
                )
            );
        Add("round-robin", "roundrobin", isStatic: false);
        Add("cooperative", "cooperative-sticky", isStatic: false);
        Add("static", "range", isStatic: true);
        Add("consumer-protocol", ConfluentMemberHost.ConsumerProtocol, isStatic: false);
        return;

        void Add(string name, string strategy, bool isStatic) =>
            _groups.Add(
                new ChaosGroup(
                    name,
                    Partitions,
                    (history, place) =>
                        clients.Confluent(
                            history,
                            name,
                            strategy,
                            isStatic ? string.Create(CultureInfo.InvariantCulture, $"place-{place}") : null
                        ),
                    isStatic
                )
            );
    }

    private Task FormAsync()
    {
        var since = GroupHistory.Now;
        foreach (var group in _groups)
            group.Fill(faults.Members);
        AwaitConvergence("the groups form", since);
        return Task.CompletedTask;
    }

    private async Task LiveAsync()
    {
        List<Func<Task>> steps =
        [
            .. Enumerable.Repeat<Func<Task>>(ChangeMembersAsync, faults.MemberRounds),
            .. Enumerable
                .Range(0, faults.Kills)
                .Select(i => (Func<Task>)(() => KillCoordinatorAsync(withMember: i % 2 == 1))),
            .. Enumerable.Repeat<Func<Task>>(PauseCoordinatorAsync, faults.Pauses),
        ];
        foreach (var step in steps.OrderBy(_ => _random.Next()).ToList())
            await step();
    }

    private async Task ChangeMembersAsync()
    {
        var since = GroupHistory.Now;
        foreach (var group in _groups)
            Console.WriteLine($"  {group.Name}: {await group.ChangeAsync(_random, faults.MembersMax)}");
        AwaitConvergence("members change", since);
    }

    private async Task KillCoordinatorAsync(bool withMember)
    {
        var (group, victim) = await PickCoordinatorAsync();
        var since = GroupHistory.Now;
        Cluster.Kill(victim);
        Console.WriteLine($"  broker {victim + 1}, which coordinates {group.Name}, is killed");
        if (withMember)
            Console.WriteLine($"  {group.Name}: {await group.ChangeAsync(_random, faults.MembersMax)}");
        AwaitConvergence(withMember ? "a coordinator dies, a member changes" : "a coordinator dies", since);
        await Cluster.StartAsync(victim);
        await RequireSettledAsync();
    }

    private async Task PauseCoordinatorAsync()
    {
        var (group, victim) = await PickCoordinatorAsync();
        var pause = TimeSpan.FromMilliseconds(1500 + _random.Next(3000));
        var since = GroupHistory.Now;
        Cluster.ProcessOf(victim).Pause();
        Console.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"  broker {victim + 1}, which coordinates {group.Name}, freezes for {pause.TotalSeconds:F1} s"
            )
        );
        Polling.Rest(pause);
        Cluster.ProcessOf(victim).Resume();
        AwaitConvergence("a coordinator freezes", since);
        await RequireSettledAsync();
    }

    private async Task<(ChaosGroup Group, int Broker)> PickCoordinatorAsync()
    {
        var group = _groups[_random.Next(_groups.Count)];
        return (group, await Coordinators.OfGroupAsync(Cluster, group.Name));
    }

    private void AwaitConvergence(string after, long since)
    {
        var clock = Stopwatch.StartNew();
        var started = TimeSpan.FromMicroseconds((GroupHistory.Now - since) / 1000.0);
        var pending = _groups.ToList();
        var isInTime = Polling.Until(
            () =>
            {
                pending.RemoveAll(group =>
                {
                    if (!group.HasConverged(since))
                        return false;
                    Note($"{after}: {group.Name}", started + clock.Elapsed);
                    return true;
                });
                return pending.Count == 0;
            },
            (ConvergenceMax * slack) - started
        );
        if (isInTime)
            return;
        foreach (var group in pending)
            Console.WriteLine($"  NOT IN TIME {after}: {group.Name}: {group.Describe(since)}");
        _late += pending.Count;
        if (Polling.Until(() => pending.TrueForAll(group => group.HasConverged(since)), RecoveryMax))
            return;
        throw new TimeoutException(
            $"{after}: a group never converged: {string.Join(" | ", pending.Select(group => group.Describe(since)))}"
        );
    }

    private void Note(string what, TimeSpan time)
    {
        if (!_convergences.TryGetValue(what, out var times))
            _convergences[what] = times = [];
        times.Add(time);
    }

    private void RequireWhole()
    {
        if (_view is not null && !_view.WaitUntilWhole(Topic, 3, RecoveryMax))
            throw new TimeoutException($"Not all replicas are in sync: {_view.Describe(Topic)}");
    }

    /// <summary>
    /// Waits for leadership to settle before the next fault. A restarted broker regains its partitions one by one, and
    /// each new coordinator restarts the session timers. A member killed during that time would be detected up to one
    /// session timeout later than the limit allows.
    /// </summary>
    private async Task RequireSettledAsync()
    {
        RequireWhole();
        if (_view is null)
            return;
        await _view.ElectPreferredAsync(OffsetsTopic); // does not wait for cluster.preferredLeaderDelay
        if (!Polling.Until(() => _view.IsSettled(OffsetsTopic), RecoveryMax))
            Console.WriteLine(
                $"  coordinators have not come to rest after {RecoveryMax.TotalSeconds} s: {_view.Describe(OffsetsTopic)}"
            );
    }

    private async Task FinishAsync()
    {
        await _load!.EndAsync(); // not null after startup
        var ends = Ends();
        var caughtUp = Polling.Until(
            () => _groups.TrueForAll(group => _observer!.Newest(group).SequenceEqual(ends)),
            RecoveryMax
        );
        verdict.Check(
            "in the end, every group has committed every partition to its end",
            caughtUp,
            $"{ends.Sum()} records{(caughtUp ? "" : Behind(ends))}"
        );
        await _observer!.EndAsync();
        foreach (var group in _groups)
            await group.EndAsync();
        foreach (var group in _groups)
            Judge(group, ends);
        foreach (var (what, times) in _convergences)
            Console.WriteLine($"  converged after {what}: {Quantiles.Of(times)}");
        verdict.Check(
            $"all groups converged within {(ConvergenceMax * slack).TotalSeconds} s of every event",
            _late == 0,
            $"{_late} did not"
        );
        var failures = _groups.SelectMany(static group => group.Failures).ToList();
        verdict.Check("no member ended by itself", failures.Count == 0, string.Join("; ", failures));
        verdict.Check("every record was taken", _load.Failed == 0, $"{_load.Failed} were not");
    }

    // Called only after startup, so the fields are not null.
    private string Behind(long[] ends) =>
        string.Concat(
            _groups
                .Where(group => !_observer!.Newest(group).SequenceEqual(ends))
                .Select(group =>
                    $"\n    {group.Name} {string.Join(',', _observer!.Newest(group))} of {string.Join(',', ends)}: {group.Describe(0)}"
                )
        );

    private void Judge(ChaosGroup group, long[] ends)
    {
        var report = GroupChecker.Check(group.History.InOrder(), ends);
        Console.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"  {group.Name}: {report.Delivered} records delivered, {report.DeliveredAgain} of them again, {report.CommitsAcknowledged} commits, {report.PositionsTold} positions told, {group.Restarts} clients began anew"
            )
        );
        foreach (var anomaly in Enum.GetValues<GroupAnomaly>())
            verdict.Check($"{group.Name}: no {anomaly}", report.CountOf(anomaly) == 0, $"{report.CountOf(anomaly)}");
        foreach (var finding in report.Findings.Take(10))
            Console.WriteLine($"    {finding}");
        verdict.Check(
            $"{group.Name}: enough was judged",
            report.CommitsAcknowledged >= Partitions * (faults.MemberRounds + faults.Kills + faults.Pauses)
                && report.PositionsTold >= Partitions * 20,
            $"{report.CommitsAcknowledged} commits, {report.PositionsTold} positions"
        );
        if (verdict.HasFailed)
            group.History.Save(Path.Combine(Cluster.Work, $"history-{group.Name}"));
    }

    private long[] Ends()
    {
        using var consumer = new ConsumerBuilder<Ignore, Ignore>(
            new ConsumerConfig { BootstrapServers = Cluster.Bootstrap, GroupId = "unused" }
        ).Build();
        return
        [
            .. Enumerable
                .Range(0, Partitions)
                .Select(p => consumer.QueryWatermarkOffsets(new TopicPartition(Topic, p), RecoveryMax).High.Value),
        ];
    }
}
