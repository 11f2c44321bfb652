using System.Diagnostics;
using System.Globalization;
using RaftLog.Chaos.Histories;
using RaftLog.Chaos.Replicas;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Chaos.Clusters;

/// <summary>
/// A fourth, empty broker joins a cluster of three under load and takes over the first broker's replicas and vote by
/// reassignment, with visible progress. The first broker then leaves permanently. Clients are unaffected, and no data
/// is lost.
/// </summary>
internal sealed class GrowthSuite(IReadOnlyList<string> broker, Verdict verdict)
{
    private const string Topic = "growth";
    private const int Partitions = 12;
    private const int Leaver = 0;
    private const int Newcomer = 3;
    private static readonly TimeSpan StepMax = TimeSpan.FromSeconds(90);

    internal async Task RunAsync()
    {
        using var cluster = new ChaosCluster(broker, 4, "topicDefaults.segment.bytes=256KiB", "logging.level=info")
        {
            Seeds = 3,
        };
        await cluster.StartAllAsync();
        using var view = new ClusterView(cluster.Bootstrap);
        await view.CreateTopicAsync(Topic, Partitions, 3);
        using var load = new ClusterLoad(cluster.Bootstrap, Topic, Partitions, producers: 2, recordsPerSecond: 1500);
        Judge(
            "the cluster is at work",
            Polling.Until(() => load.Gaps.AllAcknowledged(Enumerable.Range(0, Partitions), 200), StepMax),
            view.Describe(Topic)
        );

        await cluster.StartAsync(Newcomer);
        await MoveAsync(cluster, view);
        await ChangeVotersAsync(cluster);
        await LeaveAsync(cluster, view, load);
        await FinishAsync(cluster, view, load);
        if (verdict.HasFailed)
            cluster.KeepWork();
    }

    private async Task MoveAsync(ChaosCluster cluster, ClusterView view)
    {
        var asked = cluster.BootstrapOf(1);
        var clock = Stopwatch.StartNew();
        var error = await Reassignment.BeginAllAsync(asked, Topic, Partitions, [4, 2, 3]);
        var seen = new List<int>();
        var isOver =
            error == ErrorCode.None
            && await Polling.UntilAsync(
                async () =>
                {
                    if (await Reassignment.CountMovesAsync(asked) is not { } left)
                        return false;
                    if (seen.Count == 0 || seen[^1] != left)
                        seen.Add(left);
                    return left == 0;
                },
                StepMax
            );
        Judge(
            $"the newcomer takes over {Partitions} replicas under load",
            isOver,
            string.Create(
                CultureInfo.InvariantCulture,
                $"{error}, {clock.Elapsed.TotalSeconds:F1} s, partitions on the move: {string.Join(", ", seen)}"
            )
        );
        Judge("the progress was to be seen", seen.Count > 1 && seen[0] > 0, $"{seen.Count} stages");
        Judge(
            "all replicas are in sync, the newcomer's among them",
            view.WaitUntilWhole(Topic, 3, StepMax),
            view.Describe(Topic)
        );
        Judge(
            "the departing broker no longer leads any partition",
            Polling.Until(() => view.Leaders(Topic)?.Values.All(l => l is > 0 and not Leaver + 1) == true, StepMax),
            view.Describe(Topic)
        );
    }

    /// <summary>Changes the metadata quorum's voters to the three remaining brokers.</summary>
    private async Task ChangeVotersAsync(ChaosCluster cluster)
    {
        var asked = cluster.BootstrapOf(1);
        var added = await KafkaCall.RoundTripAsync<AddRaftVoterRequest, AddRaftVoterResponse>(
            asked,
            new AddRaftVoterRequest
            {
                TimeoutMs = 30_000,
                VoterId = Newcomer + 1,
                VoterDirectoryId = DirectoryIdOf(cluster, Newcomer),
                Listeners =
                [
                    new()
                    {
                        Name = "external",
                        Host = "127.0.0.1",
                        Port = 1,
                    },
                ],
            },
            0
        );
        Judge(
            "the newcomer votes on the cluster's metadata",
            added.ErrorCode == ErrorCode.None,
            $"{added.ErrorCode} {added.ErrorMessage}"
        );
        var removed = await KafkaCall.RoundTripAsync<RemoveRaftVoterRequest, RemoveRaftVoterResponse>(
            asked,
            new RemoveRaftVoterRequest { VoterId = Leaver + 1, VoterDirectoryId = DirectoryIdOf(cluster, Leaver) },
            0
        );
        Judge(
            "the leaver votes no longer",
            removed.ErrorCode == ErrorCode.None,
            $"{removed.ErrorCode} {removed.ErrorMessage}"
        );
    }

    private async Task LeaveAsync(ChaosCluster cluster, ClusterView view, ClusterLoad load)
    {
        load.Gaps.Restart();
        var code = await cluster.StopAsync(Leaver);
        Judge("the leaver stops in the orderly way", code == 0, $"exit code {code}");
        var response = new UnregisterBrokerResponse { ErrorCode = ErrorCode.UnknownServerError };
        var hasTimedOut = false;
        await Polling.UntilAsync(
            async () =>
            {
                response = await KafkaCall.RoundTripAsync<UnregisterBrokerRequest, UnregisterBrokerResponse>(
                    cluster.BootstrapOf(1),
                    new UnregisterBrokerRequest { BrokerId = Leaver + 1 },
                    0
                );
                hasTimedOut |= response.ErrorCode == ErrorCode.RequestTimedOut;
                return IsForgotten();
            },
            StepMax
        );

        // A request that has timed out may still have been committed.
        bool IsForgotten() =>
            response.ErrorCode == ErrorCode.None
            || (hasTimedOut && response.ErrorCode == ErrorCode.BrokerIdNotRegistered);
        Judge("the leaver is forgotten", IsForgotten(), $"{response.ErrorCode} {response.ErrorMessage}");
        Judge(
            "the others go on",
            Polling.Until(() => load.Gaps.AllAcknowledged(Enumerable.Range(0, Partitions), 200), StepMax),
            string.Create(
                CultureInfo.InvariantCulture,
                $"longest gap {load.Gaps.Longest(Enumerable.Range(0, Partitions)).TotalMilliseconds:F0} ms; {view.Describe(Topic)}"
            )
        );
    }

    private async Task FinishAsync(ChaosCluster cluster, ClusterView view, ClusterLoad load)
    {
        await load.StopAsync();
        load.ReadFinally();
        var report = LogChecker.Check(load.History.Events());
        Judge(
            "nothing is lost, doubled, reordered or changed, and clients met no error",
            report.IsClean && report.Acknowledged > 5000 && load.ClientErrors == 0,
            string.Join(
                "; ",
                report
                    .Findings.Take(5)
                    .Select(f => f.ToString())
                    .Prepend($"{report.Acknowledged} acknowledged, {load.ClientErrors} client errors")
            )
        );
        Judge("the three that stay are in sync", view.WaitUntilWhole(Topic, 3, StepMax), view.Describe(Topic));
        string[] stay = [.. Enumerable.Range(1, 3).Select(cluster.DataDir)];
        var comparison = ReplicaComparison.WhenSettled(stay, StepMax);
        Judge(
            "their replicas are byte-equal",
            comparison.IsEqual && comparison.Replicas >= 3 * Partitions,
            string.Join("; ", comparison.Differences.Take(5).Prepend($"{comparison.Replicas} replicas"))
        );
        var left = Directory.EnumerateDirectories(cluster.DataDir(Leaver), Topic + "-*").Count();
        Judge("the leaver has kept none of the replicas", left == 0, $"{left} folders");
    }

    private static Guid DirectoryIdOf(ChaosCluster cluster, int index)
    {
        using var meta = System.Text.Json.JsonDocument.Parse(
            File.ReadAllText(Path.Combine(cluster.DataDir(index), "meta.json"))
        );
        var text = meta.RootElement.GetProperty("nodeUuid").GetString()
            ?? throw new InvalidDataException("meta.json names no node uuid.");
        return Guid.Parse(text);
    }

    private void Judge(string claim, bool holds, string detail) => verdict.Check(claim, holds, detail);
}
