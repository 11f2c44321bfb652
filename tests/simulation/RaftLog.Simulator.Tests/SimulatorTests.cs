using RaftLog.Simulator.Scope;

namespace RaftLog.Simulator.Tests;

/// <summary>A short run of the simulator; docs/internals/testing/simulator.md says how to run more of it.</summary>
public sealed class SimulatorTests
{
    [Fact]
    public void Clusters_keep_their_promises_whatever_breaks()
    {
        var (acknowledged, elected) = (0L, 0L);
        for (var seed = 1UL; seed <= 3; seed++)
        {
            var outcome = Cluster.Run(seed, 4000);
            Assert.True(outcome.Violation is null, $"seed {seed}: {outcome.Violation}");
            acknowledged += outcome.Statistics.Reached("produce acknowledged");
            elected += outcome.Statistics.Reached("leader elected");
        }

        Assert.True(
            acknowledged > 100 && elected > 7,
            $"{acknowledged} produces acknowledged, {elected} leaders elected"
        );
    }

    [Fact]
    [Slow(SlowBecause.Exhaustive)]
    public void Transaction_invariants_hold_under_faults()
    {
        var outcomes = Enumerable
            .Range(0, 6)
            .Select(static i => Cluster.Run(1_000_000 + (2 * (ulong)i), 4000))
            .ToList();

        Assert.All(outcomes, static outcome => Assert.Null(outcome.Violation));
        Assert.Contains(outcomes, static outcome =>
            outcome.Statistics.Reached("committed record read") > 0
            && outcome.Statistics.Reached("aborted record dropped") > 0
        );
        Assert.Equal(outcomes[0].TraceHash, Cluster.Run(1_000_000, 4000).TraceHash);
    }

    /// <summary>
    /// The first seed has a single replica in memory mode, whose pump needs the most rounds per compaction order.
    /// </summary>
    [Fact]
    [Slow(SlowBecause.Exhaustive)]
    public void Compaction_invariants_hold_under_faults()
    {
        var outcomes = Array.ConvertAll<ulong, Outcome>([1_000_007, 1_000_003, 1_000_011], static seed =>
            Cluster.Run(seed, 3000)
        );

        Assert.All(outcomes, static outcome => Assert.Null(outcome.Violation));
        Assert.Contains(outcomes, static outcome =>
            outcome.Statistics.Reached("tombstone gone") > 0 && outcome.Statistics.Reached("gap committed") > 0
        );
        Assert.Equal(outcomes[0].TraceHash, Cluster.Run(1_000_007, 3000).TraceHash);
    }

    [Fact]
    public void The_smallest_groups_elect_a_leader_whenever_their_data_exists()
    {
        var outcome = ElectionScope.Search(statesMax: 10_000);

        Assert.Null(outcome.Violation);
        Assert.True(outcome is { MustElect: > 0, BestRemaining: > 0 }, outcome.ToString());
    }

    [Fact]
    public void Share_groups_finish_every_record_under_faults()
    {
        var outcome = Cluster.RunShares(1, 4000);

        Assert.Null(outcome.Violation);
        Assert.True(outcome.Statistics.Reached("share: outcome checked") > 0);
        Assert.Equal(outcome.TraceHash, Cluster.RunShares(1, 4000).TraceHash);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(65)]
    public void Freeing_space_restores_writes_whichever_disks_are_full(ulong seed)
    {
        var outcome = Cluster.RunFullDisks(seed);

        Assert.Null(outcome.Violation);
        Assert.Equal(1, outcome.Statistics.Reached("disks: full"));
    }

    [Fact]
    public void A_seed_replays_exactly() =>
        Assert.Equal(Cluster.Run(7, 3000).TraceHash, Cluster.Run(7, 3000).TraceHash);

    [Fact]
    [Slow(SlowBecause.Exhaustive)]
    public void Small_cases_violate_no_invariant()
    {
        var outcome = SmallScope.Search(300_000);

        Assert.Null(outcome.Violation);
        Assert.True(outcome.Depth >= 8, $"only depth {outcome.Depth}");
        Assert.True(outcome.Commits > 0, "no state commits anything");
        Assert.True(outcome.TwoLeaders > 0, "no state has had two leaders");
    }
}
