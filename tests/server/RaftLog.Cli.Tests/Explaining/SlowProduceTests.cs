using RaftLog.Cli.Tests.Operating;

namespace RaftLog.Cli.Tests.Explaining;

/// <summary>Each test slows down produce requests in its own cluster.</summary>
[Slow(SlowBecause.RealTime)]
public class SlowProduceTests
{
    private static readonly TimeSpan Sync = TimeSpan.FromMilliseconds(100);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_full_disk()
    {
        await using var live = await LiveCluster.StartAsync(1);
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await live.Cluster[1].Faults.FillDiskAsync();
        await using var shop = BackgroundProgram.Producer(scene, scene.Orders, partitions: 1);

        var seen = await ExplainOutput.ByAsync(scene.Shell, "slow --for 1s", "diskFull", static seen =>
            seen.Evidence.Contains("failed with KAFKA_STORAGE_ERROR", StringComparison.Ordinal)
        );

        Assert.Equal("The disk of broker 1 is full, so the broker rejects produce requests.", seen.Problem);
        Assert.Contains($"Largest replicas: {scene.Orders}-", seen.Evidence, StringComparison.Ordinal);
        Assert.Single(seen.Codes, "diskFull");
        Assert.EndsWith(
            "Client requests are rejected or blocked.",
            (await ExplainOutput.ByAsync(scene.Shell, $"partition {scene.Orders}-1", "diskFull")).Answer,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Slow_disks_of_followers_and_one_that_hangs()
    {
        await using var live = await LiveCluster.StartAsync(3, isSteady: true);
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        var leader = await live.Cluster.LeaderOfAsync(scene.Orders, cancellationToken: Ct);
        int[] followers = [.. Enumerable.Range(1, 3).Except([leader])];
        await using var shop = BackgroundProgram.Producer(scene, scene.Orders, partitions: 1);

        foreach (var follower in followers)
            live.Cluster[follower].Faults.DiskDelay = Sync;

        // The latency is attributed to a follower's disk.
        var slow = await ExplainOutput.ByAsync(scene.Shell, "slow --for 1s", "slowDisk", seen =>
            followers.Contains(seen.Broker)
            && seen.Figures[leader - 1].GetProperty("batches").GetInt32() > 0
            && seen.Figures[leader - 1].GetProperty("followersMs").GetDouble() > Sync.TotalMilliseconds / 2
            && seen.Figures[leader - 1].GetProperty("diskMs").GetDouble() < Sync.TotalMilliseconds / 2
        );
        Assert.Matches(
            @"^A produce request spends .* in a broker: .* for the leader's disk, .* more for followers",
            slow.Answer
        );
        Assert.Matches(@"Mean fsync latency is .* over \d+ fsyncs?\.", slow.Evidence);

        foreach (var follower in followers)
            live.Cluster[follower].Faults.DiskDelay = TimeSpan.FromHours(1);

        // No fsync completes, so there is no mean fsync latency.
        var hung = await ExplainOutput.ByAsync(scene.Shell, "slow", "slowDisk", seen =>
            followers.Contains(seen.Broker)
            && seen.Answer.StartsWith("No batch was accepted", StringComparison.Ordinal)
            && seen.Causes[0].GetProperty("severity").GetString() == "error"
        );
        Assert.Matches(
            $"^Records waited for the disk for the entire 300 ms.* {scene.Orders}-0 has not committed offset",
            hung.Evidence
        );
        foreach (var follower in followers)
            await live.Cluster[follower].Faults.HealAsync();
    }

    [Fact]
    public async Task A_throttled_client_is_named_only_to_authorized_users()
    {
        await using var live = await LiveCluster.StartAsync(1);
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await scene.DoAsync("quota set --client-id greedy producer_byte_rate=1KiB");
        var alice = await OperatorScenario.AliceAsync(scene);
        await scene.DoAsync("acl add --user alice --operation describe --cluster");
        await using var modest = BackgroundProgram.Producer(scene, scene.Orders, partitions: 1);
        await using var greedy = BackgroundProgram.Producer(
            scene,
            scene.Orders,
            partitions: 1,
            "greedy",
            bytes: 15_000
        );

        var seen = await ExplainOutput.ByAsync(scene.Shell, "slow", "quota");
        var screened = await ExplainOutput.ByAsync(alice, "slow", "quota");

        Assert.Equal("Client 'greedy' at 127.0.0.1 is throttled by the quota producer_byte_rate.", seen.Problem);
        Assert.EndsWith(
            "The quota is 1 KiB/s on each broker. The principal is User:admin.",
            seen.Evidence,
            StringComparison.Ordinal
        );
        Assert.Single(seen.Codes, "quota");
        Assert.True(seen.Figures[0].GetProperty("throttleMs").GetDouble() > 0);
        Assert.DoesNotMatch("greedy|User:admin|1 KiB/s on", screened.Outcome.Out);
        (await alice.RunAsync($"explain slow -t {scene.Orders}")).Fails(ExitCode.NotAuthorized, "Describe on topic");
        (await alice.RunAsync($"explain group {scene.Billing}")).Fails(ExitCode.NotAuthorized, "Describe on group");
    }
}
