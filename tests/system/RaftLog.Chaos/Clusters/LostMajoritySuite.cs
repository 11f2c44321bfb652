using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Chaos.Clusters;

/// <summary>
/// Two of a partition's three brokers are lost permanently, while the metadata quorum survives. Kafka's tool forces an
/// unclean election of the third (docs/operating/lost-majority.md). The partition is re-replicated to empty brokers,
/// and a lost disk that returns is rejected. After its broker is unregistered, that disk does no harm.
/// </summary>
internal sealed class LostMajoritySuite(IReadOnlyList<string> broker, Verdict verdict)
{
    private const string Topic = "kept";
    private const int Records = 200;
    private static readonly int[] Lost = [3, 4];
    private static readonly TimeSpan WholeMax = TimeSpan.FromSeconds(60);

    internal async Task RunAsync()
    {
        if (KafkaInstallation.Default is not { } kafka)
        {
            verdict.Skip("an unclean election by Kafka's tool", KafkaInstallation.SkipReason);
            return;
        }

        using var cluster = new ChaosCluster(broker, 5, "logging.level=info") { Seeds = 3 };
        await cluster.StartAllAsync();
        await cluster.StartAsync(Lost);
        using var view = new ClusterView(cluster.Bootstrap);
        await view.CreateTopicAsync(Topic, 1, 3);
        var problem = await Reassignment.MoveAsync(cluster, Topic, 0, [3, 4, 5]);
        if (problem.Length > 0 || !view.WaitUntilWhole(Topic, 3, WholeMax))
            throw new TimeoutException($"Not whole: {problem} {view.Describe(Topic)}");
        var acknowledged = await NumberedRecords.ProduceAsync(cluster, Topic, 0, Records);

        await AwaitCommitAtSurvivorAsync(cluster);
        cluster.Kill(Lost);
        foreach (var i in Lost)
            Directory.Move(cluster.DataDir(i), OldDisk(cluster, i));
        await ElectAsync(cluster, kafka);
        acknowledged += await NumberedRecords.ProduceAsync(cluster, Topic, Records, Records);
        verdict.Check(
            "writes go on with the replica that is left",
            acknowledged == 2 * Records,
            $"{acknowledged} of {2 * Records} records were acknowledged"
        );

        await cluster.StartAsync(Lost);
        verdict.Check(
            "empty brokers make the partition whole again",
            view.WaitUntilWhole(Topic, 3, WholeMax),
            view.Describe(Topic)
        );

        // Restore the old disks one at a time, because the two replacement brokers now form the majority.
        foreach (var i in Lost)
        {
            cluster.Kill(i);
            cluster.Wipe(i);
            Directory.Move(OldDisk(cluster, i), cluster.DataDir(i));
            acknowledged += await NumberedRecords.ProduceAsync(cluster, Topic, (2 * Records) + i, 1);
            await UndoReplacementAsync(cluster, i);
            verdict.Check(
                $"the lost disk of broker {i + 1} is filled again when it returns",
                view.WaitUntilWhole(Topic, 3, WholeMax),
                view.Describe(Topic)
            );
        }

        var found = NumberedRecords.Consume(cluster, Topic, acknowledged);
        verdict.Check(
            "every acknowledged record is there",
            found == acknowledged && found > 2 * Records,
            $"{found} of {acknowledged} records are there"
        );
        if (verdict.HasFailed)
            cluster.KeepWork();
    }

    /// <summary>The election reports the commit that the survivor knows, which a follower learns late.</summary>
    private static async Task AwaitCommitAtSurvivorAsync(ChaosCluster cluster)
    {
        using var http = new HttpClient();
        var series = $"raftlog_partition_high_watermark_offset{{topic=\"{Topic}\",partition=\"0\"}} {Records}\n";
        var metrics = new Uri(cluster.AdminOf(2), "metrics");
        if (
            !await Polling.UntilAsync(
                async () => (await http.GetStringAsync(metrics)).Contains(series, StringComparison.Ordinal),
                WholeMax
            )
        )
            throw new TimeoutException($"Broker 3 does not report {series}");
    }

    /// <summary>
    /// Retries the election, which is rejected until the brokers are considered lost (docs/operating/lost-majority.md).
    /// </summary>
    private async Task ElectAsync(ChaosCluster cluster, KafkaInstallation kafka)
    {
        var election = kafka.Tool(
            "LeaderElectionCommand",
            cluster.BootstrapOf(0),
            ["--election-type", "unclean", "--topic", Topic, "--partition", "0"]
        );
        var output = "";
        var isElected = await Polling.UntilAsync(
            async () =>
            {
                var result = await election.RunAsync(WholeMax);
                output = result.Output + result.Errors;
                return output.Contains("Successfully completed leader election (UNCLEAN)", StringComparison.Ordinal);
            },
            WholeMax
        );
        verdict.Check("Kafka's tool has the surviving replica lead", isElected, output.ReplaceLineEndings(" "));
        var told = Enumerable
            .Range(0, 3)
            .SelectMany(i => File.ReadLines(cluster.LogOf(i)))
            .Count(static line =>
                line.Contains(
                    $"starting at offset {Records} may be lost; no other replica that responded had more records",
                    StringComparison.Ordinal
                )
            );
        verdict.Check("the controller says first which offsets may be missing", told == 1, $"{told} lines");
    }

    /// <summary>Starts a broker on the directory that an empty one has replaced.</summary>
    private async Task UndoReplacementAsync(ChaosCluster cluster, int index)
    {
        var rejected = cluster.Launch(index);
        await rejected.WaitForExitAsync(WholeMax);
        verdict.Check(
            $"the lost disk of broker {index + 1} does not take its id back",
            File.ReadLines(cluster.LogOf(index))
                .Any(static line => line.Contains("was replaced: another", StringComparison.Ordinal)),
            $"exit code {rejected.ExitCode}"
        );
        var response = await KafkaCall.RoundTripAsync<UnregisterBrokerRequest, UnregisterBrokerResponse>(
            cluster.BootstrapOf(0),
            new UnregisterBrokerRequest { BrokerId = index + 1 },
            0
        );
        verdict.Check(
            $"broker {index + 1} is unregistered",
            response.ErrorCode == ErrorCode.None,
            $"{response.ErrorCode}"
        );
        await cluster.StartAsync(index);
    }

    private static string OldDisk(ChaosCluster cluster, int broker) => cluster.DataDir(broker) + ".lost";
}
