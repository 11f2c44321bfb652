using System.Diagnostics;
using System.Text.Json;
using RaftLog.Chaos.Replicas;

namespace RaftLog.Chaos.Clusters;

/// <summary>
/// Under load, a fourth broker joins, and then the controller is lost permanently with its disk. Without any command,
/// the cluster must end balanced and fully replicated, with every acknowledged record.
/// </summary>
internal sealed class BalancerSuite(IReadOnlyList<string> broker, int partitions, int recordsPerSecond, Verdict verdict)
{
    private const string Topic = "balanced";

    /// <summary>A topic with two replicas and a witness.</summary>
    private const string Pairs = "pairs";
    private const int Newcomer = 3;

    /// <summary>The partition count of <see cref="Pairs"/> and of the offsets topic.</summary>
    private const int SmallTopicPartitions = 6;

    private readonly TimeSpan _stepMax = TimeSpan.FromSeconds(90 + partitions);

    internal async Task RunAsync()
    {
        using var cluster = new ChaosCluster(
            broker,
            4,
            "cluster.balancer.enabled=true",
            "cluster.balancer.brokerDownTimeout=5s",
            "cluster.preferredLeaderDelay=2s",
            "topicDefaults.min.insync.replicas=2",
            "topicDefaults.segment.bytes=256KiB",
            $"groups.offsets.topic.num.partitions={SmallTopicPartitions}",
            "logging.level=info"
        )
        {
            Seeds = 3,
        };
        await cluster.StartAllAsync();
        using var http = new HttpClient { BaseAddress = new Uri(cluster.AdminOf(Newcomer), "api/v1/") };
        using var view = new ClusterView(cluster.Bootstrap);
        await view.CreateTopicAsync(Topic, partitions, 3);
        await view.CreateTopicAsync(Pairs, SmallTopicPartitions, 2);
        using var load = new ClusterLoad(cluster.Bootstrap, Topic, partitions, producers: 2, recordsPerSecond);
        CheckWrites("the cluster accepts writes");

        await cluster.StartAsync(Newcomer);
        await CheckAsync("the new broker gets its share", http, "brokers", brokers => IsBalanced(brokers, up: 4));

        var lost = 0;
        await CheckAsync("the cluster has a controller", http, "overview", overview =>
            $"{overview.GetProperty("health")}" != "critical"
            && overview.GetProperty("controller").TryGetInt32(out lost)
        );
        cluster.Kill(lost - 1);
        cluster.Wipe(lost - 1);
        await CheckAsync($"the replicas of broker {lost} are recreated evenly", http, "brokers", brokers =>
            IsBalanced(brokers, up: 3)
        );
        await CheckAsync("every partition and the metadata have three healthy voters", http, "raft?limit=1000", raft =>
            IsRepaired(raft, lost)
        );

        var second = cluster.Running[0];
        cluster.Kill(second);
        CheckWrites("writes survive the loss of a second broker");
        await cluster.StartAsync(second);

        await load.FinishAsync(verdict);
        var comparison = ReplicaComparison.WhenSettled([.. cluster.Running.Select(cluster.DataDir)], _stepMax);
        verdict.Check(
            "the replicas are byte-equal",
            comparison.IsEqual && comparison.Replicas >= 3 * partitions,
            $"{comparison.Replicas} replicas {string.Join("; ", comparison.Differences.Take(5))}"
        );
        if (verdict.HasFailed)
            cluster.KeepWork();

        void CheckWrites(string claim) => verdict.Check(claim, load.AcceptsWrites(_stepMax), view.Describe(Topic));
    }

    private static List<JsonElement> Rows(JsonElement json, string name) =>
        [.. json.GetProperty(name).EnumerateArray()];

    private static bool IsRepaired(JsonElement raft, int lost) =>
        Rows(raft, "items")
            .TrueForAll(static partition =>
                Rows(partition, "replicas") is { Count: 3 } replicas
                && replicas.TrueForAll(static replica => $"{replica.GetProperty("state")}" == "inSync")
            )
        && Rows(raft.GetProperty("metadata"), "members")
            .TrueForAll(member =>
                ($"{member.GetProperty("role")}" == "learner") == (member.GetProperty("broker").GetInt32() == lost)
            );

    /// <summary>
    /// True if the running brokers hold all replicas, with even counts. With three brokers, the replicas of
    /// <see cref="Pairs"/> cannot move, because the third broker is their witness.
    /// </summary>
    private bool IsBalanced(JsonElement brokers, int up)
    {
        var running = Rows(brokers, "items").FindAll(static each => $"{each.GetProperty("state")}" == "up");
        var replicas = running.ConvertAll(static each => each.GetProperty("replicas").GetInt32());
        var leaders = running.ConvertAll(static each => each.GetProperty("leaders").GetInt32());
        return running.Count == up
            && replicas.Sum() == (3 * (partitions + SmallTopicPartitions)) + (2 * SmallTopicPartitions)
            && (up == 3 || replicas.Max() - replicas.Min() <= 1)
            && leaders.Max() - leaders.Min() <= 2;
    }

    private async Task CheckAsync(string claim, HttpClient http, string route, Func<JsonElement, bool> holds)
    {
        var (clock, last) = (Stopwatch.StartNew(), "");
        var isSo = await Polling.UntilAsync(
            async () => holds(JsonElement.Parse(last = await http.GetStringAsync(route))),
            _stepMax
        );
        verdict.Check(claim, isSo, isSo ? $"after {(int)clock.Elapsed.TotalSeconds} s" : last);
    }
}
