using System.Collections.Concurrent;
using System.Globalization;

namespace RaftLog.Client.Tests.Hosting.Model;

/// <summary>
/// Drives the client with seeded operations and faults, and checks it against a model
/// (docs/internals/testing/client.md).
/// </summary>
public sealed class ClientModelTests
{
    /// <summary>Runs mostly wait, so several clusters work at once.</summary>
    private const int Clusters = 4;
    private const int SeedsPerCase = 20;
    private const string Command =
        "dotnet test -c Release -p:Tier=all --project tests/server/RaftLog.Client.Tests --filter-method '*_for_fresh_seeds'";

    /// <summary>Together they find the client's bugs in the bug bank. The last one runs a queue.</summary>
    private static readonly ulong[] FixedSeeds = [8040, 15467, 17106, 18302, 20003];

    /// <summary>The index of each case's first seed. A case ends soon enough for the hang detection of CI.</summary>
    public static TheoryData<int> Cases =>
        [.. Enumerable.Range(0, RandomRuns.Scale(1)).Where(static i => i % SeedsPerCase == 0)];

    private static int Repeats =>
        int.Parse(Environment.GetEnvironmentVariable("RAFTLOG_MODEL_REPEATS") ?? "1", CultureInfo.InvariantCulture);

    [Fact]
    public Task The_client_matches_the_model_for_the_fixed_seeds() => RunAsync(FixedSeeds, clusters: 2);

    [Theory]
    [MemberData(nameof(Cases))]
    [Slow(SlowBecause.Exhaustive)]
    public Task The_client_matches_the_model_for_fresh_seeds(int first) =>
        RunAsync(
            Enumerable
                .Range(first, Math.Min(SeedsPerCase, RandomRuns.Scale(1) - first))
                .SelectMany(static i => Enumerable.Repeat(RandomRuns.Seed + (ulong)i, Repeats)),
            Clusters
        );

    [Fact]
    public void A_seed_always_gives_the_same_plan()
    {
        Assert.Equal(new Plan(7).Workload, new Plan(7).Workload);
        Assert.Equal(new Plan(7).Operations, new Plan(7).Operations);
        Assert.NotEqual(new Plan(7).Operations, new Plan(8).Operations);
    }

    private static async Task RunAsync(IEnumerable<ulong> seeds, int clusters)
    {
        var ct = TestContext.Current.CancellationToken;
        var queue = new ConcurrentQueue<ulong>(seeds);
        var failures = await Task.WhenAll(
            Enumerable
                .Range(0, Math.Min(clusters, queue.Count))
                .Select(_ => Task.Run(() => FindFailureAsync(queue, ct), ct))
        );

        Assert.True(Array.TrueForAll(failures, static f => f is null), string.Join("\n\n", failures.OfType<string>()));
    }

    /// <summary>Runs seeds on one cluster until one fails.</summary>
    private static async Task<string?> FindFailureAsync(ConcurrentQueue<ulong> seeds, CancellationToken ct)
    {
        await using var cluster = await ModelCluster.StartAsync(ct);
        while (!ct.IsCancellationRequested && seeds.TryDequeue(out var seed))
        {
            var plan = new Plan(seed);
            var history = await ModelRun.RunAsync(cluster, plan);
            if (history.Violation is not null)
                return Describe(plan, history);
        }

        return null;
    }

    private static string Describe(Plan plan, History history) =>
        $"""
            Seed {plan.Seed} violates {history.Violation}
            To repeat it: RAFTLOG_TEST_SEED={plan.Seed} RAFTLOG_MODEL_REPEATS=20 {Command}
            {plan.Workload}
            Operations:
              {string.Join("\n  ", plan.Operations)}
            Last events, by tick:
            {string.Join('\n', history.Events)}
            """;
}
