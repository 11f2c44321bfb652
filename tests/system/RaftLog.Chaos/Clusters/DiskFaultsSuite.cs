using System.Diagnostics;
using System.Globalization;
using RaftLog.Chaos.Disks;
using RaftLog.Chaos.Histories;
using RaftLog.Chaos.Replicas;
using RaftLog.Storage.Node;

namespace RaftLog.Chaos.Clusters;

/// <summary>
/// Injects disk faults into one of three brokers: slow fsync, failing fsync, no-op fsync followed by a power cut, and a
/// full disk. The other brokers keep serving, no acknowledged record is lost, and the broker rejoins the ISR once the
/// fault ends.
/// </summary>
internal sealed class DiskFaultsSuite(string broker, int replicas, Verdict verdict)
{
    private const string Topic = "disks";
    private const int Partitions = 6;
    private const int Victim = 1;
    private const int Mebibytes = 64;

    /// <summary>The default for the small disk, to which the data directory is copied.</summary>
    private const string SmallWal = "storage.walSize=1MiB";

    private static readonly TimeSpan RecoveryMax = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan FaultFor = TimeSpan.FromSeconds(6);

    internal async Task RunAsync()
    {
        using var cluster = new ChaosCluster(
            [broker],
            3,
            "topicDefaults.segment.bytes=1MiB",
            SmallWal,
            "logging.level=info"
        );
        if (!cluster.TryMountDisks(out var problem))
            verdict.Skip("syncs that lie", problem);
        await cluster.StartAllAsync();
        using var view = new ClusterView(cluster.Bootstrap);
        await view.CreateTopicAsync(Topic, Partitions, replicas);
        using var load = new ClusterLoad(cluster.Bootstrap, Topic, Partitions, producers: 2, recordsPerSecond: 1000);
        await ByStraceAsync(cluster, view, load);
        if (cluster.HasDisks)
            await LyingAsync(cluster, view, load);
        await FullAsync(cluster, view, load);
        await load.StopAsync();
        load.ReadFinally();

        var report = LogChecker.Check(load.History.Events());
        verdict.Check(
            "nothing is lost, doubled, reordered or changed",
            report.IsClean && report.Acknowledged > 5000 && load.ClientErrors == 0,
            string.Join(
                "; ",
                report
                    .Findings.Take(5)
                    .Select(f => f.ToString())
                    .Prepend($"{report.Acknowledged} acknowledged, {load.ClientErrors} client errors")
            )
        );
        var comparison = ReplicaComparison.WhenSettled(cluster.DataDirs, RecoveryMax);
        verdict.Check(
            "all replicas are byte-equal",
            comparison.IsEqual,
            string.Join("; ", comparison.Differences.Take(5).Prepend($"{comparison.Replicas} replicas"))
        );
        if (verdict.HasFailed)
            cluster.KeepWork();
    }

    private async Task ByStraceAsync(ChaosCluster cluster, ClusterView view, ClusterLoad load)
    {
        if (Programs.Find("strace") is not { } strace)
        {
            verdict.MissingTool("slow and failing syncs", "strace is not installed");
            return;
        }

        await SlowAsync(
            cluster,
            view,
            load,
            [strace, "-D", "-f", "--seccomp-bpf", .. Inject("delay_exit=100000"), broker]
        );
        await FailingAsync(cluster, view, load, [strace, "-f", .. Inject("error=EIO")]);
    }

    private static string[] Inject(string fault) =>
        ["-qq", "-o", "/dev/null", "-e", "trace=fdatasync", "-e", $"inject=fdatasync:{fault}"];

    private async Task SlowAsync(ChaosCluster cluster, ClusterView view, ClusterLoad load, string[] command)
    {
        const string What = "syncs that take 100 ms";
        cluster.Kill(Victim);
        cluster.SetCommand(Victim, command);
        await cluster.StartAsync(Victim);
        await RequireLeadershipAsync(view, What);
        JudgeService(load, What);
        var failures = StorageFailures(cluster);
        verdict.Check(
            $"{What}: the broker lives, and no replica fails",
            failures == 0 && cluster.Running.Contains(Victim),
            $"{failures} replicas failed, running: {cluster.Running.Contains(Victim)}"
        );
        await ReturnAsync(cluster, view, What);
    }

    /// <summary>
    /// Makes fsync fail on a running broker, because a broker that cannot fsync at all does not start.
    /// </summary>
    private async Task FailingAsync(ChaosCluster cluster, ClusterView view, ClusterLoad load, string[] command)
    {
        const string What = "syncs that fail";
        await RequireLeadershipAsync(view, What);
        var process = cluster.ProcessOf(Victim).Id.ToString(CultureInfo.InvariantCulture);
        using var fault = new ProcessCommand([.. command, "-p", process]) { InheritsErrors = true }.Start();
        JudgeService(load, What);
        var failures = StorageFailures(cluster);
        verdict.Check(
            $"{What}: the replicas on that disk stop and say so",
            failures > 0 || !cluster.Running.Contains(Victim),
            $"{failures} replicas failed, running: {cluster.Running.Contains(Victim)}, strace at work: {!fault.HasExited}"
        );
        await ReturnAsync(cluster, view, What);
        await fault.WaitForExitAsync();
    }

    private static int StorageFailures(ChaosCluster cluster) =>
        File.ReadLines(cluster.LogOf(Victim)).Count(l => l.Contains("\"StorageFailed\"", StringComparison.Ordinal));

    private async Task ReturnAsync(ChaosCluster cluster, ClusterView view, string what)
    {
        if (cluster.Running.Contains(Victim))
            cluster.Kill(Victim);
        cluster.SetCommand(Victim, null);
        await cluster.StartAsync(Victim);
        JudgeReturn(view, what);
    }

    /// <summary>
    /// Makes the disk ignore cache flushes and then cuts the power, so the replica loses records that it acknowledged.
    /// The other replicas form a majority that has those records and elects a leader before the broker returns.
    /// </summary>
    private async Task LyingAsync(ChaosCluster cluster, ClusterView view, ClusterLoad load)
    {
        const string What = "syncs that lie";
        await RequireLeadershipAsync(view, What);
        cluster.DiskOf(Victim).IgnoreFlushes();
        JudgeService(load, What);
        cluster.CutPower([Victim]);
        JudgeService(load, $"{What}, and a power cut");
        await cluster.StartAsync(Victim);
        JudgeReturn(view, $"{What}, and a power cut");
    }

    private async Task FullAsync(ChaosCluster cluster, ClusterView view, ClusterLoad load)
    {
        using var disk = PrivateTmpfs.TryMount(Path.Combine(cluster.Work, "small"), Mebibytes, out var problem);
        if (disk is null)
        {
            verdict.Skip("a full disk", $"no tmpfs can be mounted here: {problem}");
            return;
        }

        cluster.Kill(Victim);
        var home = cluster.DataDir(Victim);
        File.Delete(Path.Combine(home, DiskReserve.Path)); // it is sized for the large disk
        cluster.SetDataDir(Victim, Path.Combine(disk.MountPoint, "data"));
        FolderHashes.Copy(home, cluster.DataDir(Victim));
        await cluster.StartAsync(Victim);
        JudgeReturn(view, "the move to a small disk");

        await RequireLeadershipAsync(view, "a full disk");
        var filler = Path.Combine(disk.MountPoint, "filler");
        Fill(filler);
        JudgeService(load, "a full disk");
        verdict.Check(
            "a full disk: the broker lives",
            cluster.Running.Contains(Victim),
            $"process {cluster.ProcessOf(Victim).Id}"
        );
        var leads = view.Leaders(Topic)?.Count(l => l.Value == Victim + 1) ?? -1;
        verdict.Check("a full disk: the broker no longer leads any partition", leads == 0, $"{leads} partitions");
        File.Delete(filler);
        JudgeReturn(view, "a full disk");

        // The data disappears with the tmpfs, so copy it back for the replica comparison.
        cluster.Kill(Victim);
        Directory.Delete(home, recursive: true);
        FolderHashes.Copy(cluster.DataDir(Victim), home);
        cluster.SetDataDir(Victim, home);
        await cluster.StartAsync(Victim);
        JudgeReturn(view, "the move back");
    }

    /// <summary>Ensures that the victim leads a partition; otherwise the fault would test little.</summary>
    private async Task RequireLeadershipAsync(ClusterView view, string what)
    {
        var leads = 0;
        await Polling.UntilAsync(
            async () =>
            {
                await view.ElectPreferredAsync(Topic);
                leads = view.Leaders(Topic)?.Count(l => l.Value == Victim + 1) ?? 0;
                return leads > 0;
            },
            RecoveryMax
        );
        verdict.Check($"{what}: the broker leads something when it begins", leads > 0, $"{leads} partitions");
    }

    private static void Fill(string filler)
    {
        using var file = File.Create(filler);
        var block = new byte[1 << 16];
        try
        {
            while (true)
            {
                file.Write(block);
                file.Flush();
            }
        }
        catch (IOException)
        {
            // The disk is full.
        }
    }

    /// <summary>Checks that every partition accepts writes again, and continues to while the fault lasts.</summary>
    private void JudgeService(ClusterLoad load, string what)
    {
        var all = Enumerable.Range(0, Partitions).ToList();
        load.Gaps.Restart();
        var clock = Stopwatch.StartNew();
        SpinWait.SpinUntil(() => clock.Elapsed > FaultFor);
        var served = SpinWait.SpinUntil(() => load.Gaps.AllAcknowledged(all, 100), RecoveryMax);
        load.Gaps.Restart();
        served = served && SpinWait.SpinUntil(() => load.Gaps.AllAcknowledged(all, 50), RecoveryMax);
        verdict.Check(
            $"{what}: every partition is served",
            served,
            string.Create(CultureInfo.InvariantCulture, $"after {clock.Elapsed.TotalSeconds:F1} s")
        );
    }

    private void JudgeReturn(ClusterView view, string what) =>
        verdict.Check(
            $"after {what} all replicas are in sync",
            view.WaitUntilWhole(Topic, replicas, RecoveryMax),
            view.Describe(Topic)
        );
}
