using RaftLog.Cli.Tests.Operating;
using RaftLog.Primitives;

namespace RaftLog.Cli.Tests.Explaining;

/// <summary>
/// Each test injects a fault into its own cluster. If the explanation suggests a command, that command must fix the
/// fault.
/// </summary>
[Slow(SlowBecause.RealTime)]
public class PartitionFaultTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_dead_broker_and_then_two_of_three()
    {
        await using var live = await LiveCluster.StartAsync(3);
        var scene = await CliScenario.SetAsync(live);
        var question = $"partition {scene.Orders}/0";
        await ExplainOutput.WellAsync(scene.Shell, question, "with 3 of 3 replicas in sync. No problems were found.");

        await live.Cluster[3].CrashAsync();

        var one = await ExplainOutput.ByAsync(scene.Shell, question, "brokerDown", static seen =>
            seen.Answer.Contains("2 of 3 replicas in sync", StringComparison.Ordinal)
        );
        Assert.Equal((3, "offline"), (one.Broker, one.Figures[2].GetProperty("state").GetString()));
        Assert.StartsWith("Brokers 1 and 2 cannot reach it.", one.Evidence, StringComparison.Ordinal);

        await live.Cluster[2].CrashAsync();

        var two = await ExplainOutput.ByAsync(scene.Shell, question, "noMajority");
        Assert.Equal($"{scene.Orders}-0 has no leader, and cannot be written or read.", two.Answer);
        Assert.Equal(
            $"It takes 2 of the 3 voters of {scene.Orders}-0 to elect a leader, and only 1 can vote.",
            two.Problem
        );
        Assert.StartsWith("Bring back 1 of brokers 2 and 3", two.Advice, StringComparison.Ordinal);
        Assert.Equal(["noMajority", "brokerDown", "brokerDown"], two.Codes.Where(static code => code != "slowDisk"));
        Assert.Contains(
            "has no coordinator",
            (await ExplainOutput.ByAsync(scene.Shell, $"group {scene.Billing}", "noMajority")).Answer,
            StringComparison.Ordinal
        );
        await ExplainOutput.ByAsync(scene.Shell, $"slow -t {scene.Orders}", "noMajority");

        await live.Cluster[2].StartAgainAsync(Ct);
        await ExplainOutput.ByAsync(scene.Shell, question, "brokerDown");
    }

    [Fact]
    public async Task Too_few_replicas_in_sync()
    {
        await using var live = await LiveCluster.StartAsync(3);
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await scene.DoAsync("topic config set orders min.insync.replicas=3");
        await live.Cluster[3].StopAsync();

        var slow = await ExplainOutput.ByAsync(scene.Shell, $"slow -t {scene.Orders}", "underMinInSync");
        var seen = await ExplainOutput.ByAsync(
            scene.Shell,
            $"partition {scene.Orders}/0",
            "underMinInSync",
            static seen => seen.Problem.EndsWith("the ISR size is 2.", StringComparison.Ordinal)
        );

        Assert.Equal(
            $"{scene.Orders}-0 rejects produce requests with acks=all: min.insync.replicas is 3, but the ISR size is 2.",
            seen.Problem
        );
        Assert.StartsWith("In sync: brokers 1 and 2. Not in sync: broker 3.", seen.Evidence, StringComparison.Ordinal);
        Assert.Contains("brokerDown", slow.Codes);
        await scene.Shell.DoAsync(seen.Command);
        await ExplainOutput.ByAsync(scene.Shell, $"partition {scene.Orders}/0", "brokerDown");
    }

    [Fact]
    public async Task An_unauthorized_producer_is_explained()
    {
        await using var live = await LiveCluster.StartAsync(1);
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        var alice = await OperatorScenario.AliceAsync(scene);
        await scene.DoAsync("acl add --user alice --operation describe --topic orders");
        await scene.DoAsync("acl add --user alice --operation write --topic payments"); // for a producer id
        await using var tries = BackgroundProgram.Command(alice, $"produce {scene.Orders} -p 0", "hello\n");

        var seen = await ExplainOutput.ByAsync(scene.Shell, $"partition {scene.Orders}/0", "refused");

        Assert.Equal($"Produce requests to {scene.Orders}-0 fail with TOPIC_AUTHORIZATION_FAILED.", seen.Problem);
        Assert.EndsWith("1 of 1 replica in sync.", seen.Answer, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Two_brokers_that_do_not_reach_each_other()
    {
        await using var live = await LiveCluster.StartAsync(3, isSteady: true);
        var scene = await CliScenario.SetAsync(live, hasGroup: false);

        live.Cluster.Cut(2, 3);

        var seen = await ExplainOutput.ByAsync(scene.Shell, $"partition {scene.Orders}/0", "linkDown");
        Assert.Equal("Brokers 2 and 3 are running but cannot reach each other.", seen.Problem);
        Assert.Single(seen.Codes, "linkDown");
    }

    [Fact]
    public async Task A_throttled_reassignment_is_explained()
    {
        await using var live = await LiveCluster.StartAsync(2, isSteady: true);
        var scene = new CliScenario(live);
        await live.Client.Admin.CreateTopicAsync(
            new NewTopic(scene.Orders) { Partitions = 1, ReplicationFactor = 1 },
            ct: Ct
        );
        await using (var producer = live.Client.CreateProducer<string, byte[]>())
        {
            for (var i = 0; i < 12; i++)
                await producer.SendAsync(scene.Orders, "", new byte[900_000], ct: Ct);
        }

        var target = 3 - await live.Cluster.LeaderOfAsync(scene.Orders, cancellationToken: Ct);
        await scene.DoAsync("cluster reassignments throttle 1KiB");
        await Waiting.UntilAsync(() => live.Cluster.Brokers.All(static broker => broker.Server!.Member.IsCaughtUp));
        await live.Client.Admin.ReassignPartitionsAsync(
            new Dictionary<TopicPartition, IReadOnlyList<int>> { [new(scene.Orders, 0)] = [target] },
            Ct
        );

        var seen = await ExplainOutput.ByAsync(scene.Shell, $"partition {scene.Orders}/0", "moveThrottled");

        Assert.Contains($"It is being reassigned to broker {target}.", seen.Answer, StringComparison.Ordinal);
        Assert.Matches(
            $@"of 10\.\d MiB, and lags by \d+ records\. leader.replication.throttled.rate lets broker {3 - target} send 1 KiB/s to new replicas\. At 1 KiB/s the rest takes about [\d.]+ h",
            seen.Evidence
        );
        await scene.Shell.DoAsync(seen.Command);
        await ExplainOutput.WellAsync(scene.Shell, $"partition {scene.Orders}/0", $"is led by broker {target}");
    }
}
