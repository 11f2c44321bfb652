using System.Diagnostics;
using RaftLog.Chaos.Clusters;
using RaftLog.Chaos.Replicas;

namespace RaftLog.Chaos.Power;

/// <summary>
/// Cuts the power of one, two or all three brokers under <see cref="MixedLoad"/>. The brokers have their default
/// storage and network settings. No acknowledged record may be lost, and every partition must recover after each cut.
/// </summary>
internal sealed class PowerCutsSuite(IReadOnlyList<string> broker, int cuts, int seed, Verdict verdict)
{
    private const int Brokers = 3;

    /// <summary>With the default of 15 s, a broker would rarely run long enough to compact.</summary>
    private const string FrequentCompaction = "topicDefaults.log.cleaner.backoff.ms=1000";

    /// <summary>The start of the names of the log events for a corrupt segment.</summary>
    private const string CorruptionEvent = "\"ReplicaDamaged";

    /// <summary>
    /// The only topic that is written before each cut, in rotation; null for all topics. An fsync of any file flushes
    /// the device's write cache, which hides a missing fsync of a segment or of the WAL.
    /// </summary>
    private static readonly string?[] OnlyTopics = [null, MixedLoad.Bulk, MixedLoad.Single, null, null];

    private static readonly TimeSpan LoadMin = TimeSpan.FromMilliseconds(700);
    private static readonly TimeSpan RecoveryMax = TimeSpan.FromSeconds(45);

    private readonly Random _random = new(seed);
    private TimeSpan _startup = TimeSpan.FromMilliseconds(200);
    private int _cutsWithWal;
    private int _cutsWithDirectIo;

    internal async Task RunAsync()
    {
        Console.WriteLine($"power-cuts: {cuts} cuts, seed {seed}");
        using var cluster = new ChaosCluster(broker, Brokers, FrequentCompaction) { BypassesMesh = true };
        if (!cluster.TryMountDisks(out var problem))
        {
            verdict.Skip("power cuts lose no acknowledged record", problem);
            return;
        }

        try
        {
            await cluster.StartAllAsync();
            using var view = new ClusterView(cluster.Bootstrap);
            using var load = await MixedLoad.StartAsync(cluster.Bootstrap, view);
            if (await CutAllAsync(cluster, load))
                await load.JudgeAsync(verdict);
            JudgeDisks(cluster);
        }
        catch (Exception e)
        {
            verdict.Abort(e);
        }

        if (verdict.HasFailed)
            cluster.KeepWork();
    }

    /// <summary>Returns false if the cluster did not recover from a cut.</summary>
    private async Task<bool> CutAllAsync(ChaosCluster cluster, MixedLoad load)
    {
        // A broker creates its WAL only after many small appends.
        foreach (var each in cluster.Running)
            await Polling.UntilAsync(() => WritePaths.UsesWalAsync(cluster, each), RecoveryMax);
        var problem = load.AwaitRecovery(RecoveryMax);
        var clock = Stopwatch.StartNew();
        var done = 0;
        for (; done < cuts && problem is null; done++)
        {
            load.WriteOnly(OnlyTopics[done % OnlyTopics.Length]);
            var what = await CutAsync(cluster, victimCount: 1 + (done % Brokers));
            load.WriteOnly(null);
            var restarted = clock.Elapsed;
            problem = load.AwaitRecovery(RecoveryMax);
            Console.WriteLine(
                $"  {done + 1}/{cuts} {clock.Elapsed:mm\\:ss} {what}; waited {(clock.Elapsed - restarted).TotalSeconds:F1} s for recovery"
            );
        }

        verdict.Check(
            "after every cut, all partitions have leaders, accept writes and are in sync",
            problem is null,
            problem is null ? $"{done} cuts" : $"after cut {done}, {problem}"
        );
        verdict.Check(
            "most cuts hit a WAL in use, and some hit direct I/O on a segment",
            2 * _cutsWithWal > done && _cutsWithDirectIo > 0,
            $"{_cutsWithWal} and {_cutsWithDirectIo} of {done}"
        );
        return problem is null;
    }

    /// <summary>Cuts the power of some brokers and restarts them. Returns a description.</summary>
    private async Task<string> CutAsync(ChaosCluster cluster, int victimCount)
    {
        int[] victims = [.. Enumerable.Range(0, Brokers).OrderBy(_ => _random.Next()).Take(victimCount).Order()];
        Polling.Rest(LoadMin);
        RestUpTo(milliseconds: 1000);
        if ((await Task.WhenAll(victims.Select(each => WritePaths.UsesWalAsync(cluster, each)))).Contains(true))
            _cutsWithWal++;
        if (victims.Any(each => WritePaths.UsesDirectIo(cluster, each)))
            _cutsWithDirectIo++;
        cluster.CutPower(victims);

        // The outage may be shorter or longer than an election.
        RestUpTo(milliseconds: 1000);
        var interruptsRecovery = _random.Next(4) == 0;
        if (interruptsRecovery)
        {
            foreach (var victim in victims)
                cluster.Launch(victim);
            RestUpTo(milliseconds: (int)Math.Min(1000, _startup.TotalMilliseconds));
            cluster.CutPower(victims);
        }

        await cluster.StartAsync(victims);
        _startup = cluster.ProcessOf(victims[0]).Startup;
        return $"cut broker {string.Join(", ", victims.Select(static each => each + 1))}{(interruptsRecovery ? ", and again during startup" : "")}";
    }

    private void JudgeDisks(ChaosCluster cluster)
    {
        // Repair from another replica would hide corruption from the clients.
        var corruptions = Enumerable
            .Range(0, Brokers)
            .SelectMany(each => File.ReadLines(cluster.LogOf(each)))
            .Where(static line => line.Contains(CorruptionEvent, StringComparison.Ordinal))
            .ToList();
        verdict.Check(
            "no broker finds a corrupt segment",
            corruptions.Count == 0,
            $"{corruptions.Count} {corruptions.FirstOrDefault()}"
        );
        if (verdict.HasFailed)
            return;

        var comparison = ReplicaComparison.WhenSettled(cluster.DataDirs, RecoveryMax);
        verdict.Check(
            "all replicas are byte-equal",
            comparison.IsEqual,
            string.Join("; ", comparison.Differences.Take(5).Prepend($"{comparison.Replicas} replicas"))
        );
    }

    private void RestUpTo(int milliseconds) =>
        Polling.Rest(TimeSpan.FromMilliseconds(_random.NextDouble() * milliseconds));
}
