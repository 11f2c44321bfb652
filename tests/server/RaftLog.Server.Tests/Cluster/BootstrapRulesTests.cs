using System.Collections.Immutable;
using CsCheck;
using RaftLog.Primitives;
using RaftLog.Server.Cluster.Bootstrap;
using RaftLog.Storage.Node;

namespace RaftLog.Server.Tests.Cluster;

public sealed class BootstrapRulesTests
{
    private static readonly ImmutableArray<NodeId> Seeds = [new(1), new(2), new(3)];

    [Fact]
    public void Formation_does_not_start_without_all_seeds()
    {
        var wait = Assert.IsType<BootstrapStep.Wait>(Rules(1).Decide(own: null, Seen(Empty(2))));
        Assert.Contains("unreachable: 3", wait.Missing, StringComparison.Ordinal);
    }

    [Fact]
    public void The_lowest_of_all_empty_seeds_begins_and_the_others_wait_for_it()
    {
        var keep = Assert.IsType<BootstrapStep.Persist>(Rules(1).Decide(own: null, Seen(Empty(2), Empty(3))));
        Assert.False(keep.Formation.IsComplete);
        Assert.Equal([1, 2, 3], keep.Formation.Voters.Select(v => v.Node.Value));
        Assert.Equal(
            "seed 1 has not started the bootstrap yet",
            Assert.IsType<BootstrapStep.Wait>(Rules(3).Decide(own: null, Seen(Empty(1), Empty(2)))).Missing
        );
    }

    [Fact]
    public void A_seed_that_has_a_cluster_vetoes_another_one()
    {
        var formed = Formation("c-1", isComplete: true, uuids: [71, 72, 3]);

        // 1 and 2 were wiped: they join as non-members and do not form a cluster.
        var keep = Assert.IsType<BootstrapStep.Persist>(
            Rules(1).Decide(own: null, Seen(Empty(2), new(new(3), Uuid(3), formed)))
        );
        Assert.Equal(formed, keep.Formation);
        Assert.False(keep.Formation.IsVoter(new NodeId(1), Uuid(1)));
    }

    [Fact]
    public void Two_wiped_seeds_of_three_form_nothing_while_the_third_is_away() =>
        Assert.IsType<BootstrapStep.Wait>(Rules(1).Decide(own: null, Seen(Empty(2))));

    [Fact]
    public void Formation_completes_only_when_every_voter_has_persisted_it()
    {
        var own = Formation("c-1", isComplete: false, uuids: [1, 2, 3]);

        Assert.IsType<BootstrapStep.Wait>(Rules(1).Decide(own, Seen(new SeedDescription(new(2), Uuid(2), own))));
        Assert.IsType<BootstrapStep.Wait>(
            Rules(1).Decide(own, Seen(new SeedDescription(new(2), Uuid(2), own), Empty(3)))
        );
        var keep = Assert.IsType<BootstrapStep.Persist>(
            Rules(1).Decide(own, Seen(new(new(2), Uuid(2), own), new(new(3), Uuid(3), own)))
        );
        Assert.Equal(own with { IsComplete = true }, keep.Formation);
        Assert.IsType<BootstrapStep.Done>(Rules(1).Decide(keep.Formation, Seen()));
    }

    [Fact]
    public void Formation_does_not_wait_for_a_voter_that_was_wiped_meanwhile()
    {
        var own = Formation("c-1", isComplete: false, uuids: [71, 2, 3]);

        Assert.IsType<BootstrapStep.Persist>(Rules(2).Decide(own, Seen(Empty(1), new(new(3), Uuid(3), own))));
        Assert.IsType<BootstrapStep.Wait>(
            Rules(1).Decide(own: null, Seen(new(new(2), Uuid(2), own), new(new(3), Uuid(3), own)))
        );
    }

    [Theory]
    [InlineData(0)]
    [InlineData(71)]
    public void Seeds_agree_on_one_of_the_two_formations_that_a_wiped_lowest_seed_began(int earlierUuid)
    {
        var (earlier, later) = (
            Formation("c-1", isComplete: false, uuids: [earlierUuid, 2, 3]),
            Formation("c-2", isComplete: false, uuids: [1, 2, 3])
        );

        Gen.Int[0, 2]
            .Array[0, 10]
            .ForAll(
                order =>
                {
                    SeedDescription[] seeds =
                    [
                        Empty(1) with
                        {
                            Formation = later,
                        },
                        Empty(2) with
                        {
                            Formation = earlier,
                        },
                        Empty(3),
                    ];
                    foreach (var at in order.Concat([0, 1, 2, 0, 1, 2, 0, 1, 2]))
                    {
                        var step = Rules(at + 1)
                            .Decide(seeds[at].Formation, Seen([.. seeds.Where(seed => seed != seeds[at])]));
                        Assert.IsNotType<BootstrapStep.Reject>(step);
                        if (step is BootstrapStep.Persist keep)
                            seeds[at] = seeds[at] with { Formation = keep.Formation };
                    }

                    Assert.True(Assert.Single(seeds.Select(static seed => seed.Formation).Distinct())!.IsComplete);
                },
                runs: 100
            );
    }

    [Fact]
    public void Contradictions_are_rejected_with_an_explanation()
    {
        var one = Formation("c-1", isComplete: true, uuids: [1, 2, 3]);
        var other = Formation("c-2", isComplete: true, uuids: [1, 2, 3]);

        Refused(
            "belongs to cluster c-1",
            Rules(3).Decide(own: null, Seen(new(new(1), Uuid(1), one), new(new(2), Uuid(2), other)))
        );
        Refused(
            "took part in forming cluster c-1",
            Rules(3).Decide(one with { IsComplete = false }, Seen(new SeedDescription(new(2), Uuid(2), other)))
        );
        Refused(
            "cluster.id is c-9",
            Rules(3, wantedId: "c-9").Decide(own: null, Seen(new SeedDescription(new(2), Uuid(2), other)))
        );
        Refused(
            "the directory is an old copy",
            Rules(3).Decide(own: null, Seen(new SeedDescription(new(2), Uuid(2), one)))
        );
        var two = new Formation("c-3", [new(new(1), Uuid(1)), new(new(3), Uuid(3))], IsComplete: false);
        Refused(
            "must be the same on all seeds",
            Rules(3).Decide(own: null, Seen(new SeedDescription(new(1), Uuid(1), two)))
        );
    }

    [Fact]
    public void A_non_seed_broker_only_joins_an_existing_cluster()
    {
        Assert.IsType<BootstrapStep.Wait>(Rules(9).Decide(own: null, Seen(Empty(1), Empty(2), Empty(3))));
        var formed = Formation("c-1", isComplete: true, uuids: [1, 2, 3]);
        Assert.Equal(
            formed,
            Assert
                .IsType<BootstrapStep.Persist>(
                    Rules(9).Decide(own: null, Seen(new SeedDescription(new(2), Uuid(2), formed)))
                )
                .Formation
        );
    }

    [Fact]
    public void A_description_round_trips_and_every_truncation_is_rejected()
    {
        foreach (
            var description in (SeedDescription[])
                [Empty(2), new(new(2), Uuid(2), Formation("c-1", isComplete: false, uuids: [1, 2, 3]))]
        )
        {
            var bytes = description.Encode();
            Assert.Equal(description, SeedDescription.Decode(bytes));
            for (var length = 0; length < bytes.Length; length++)
                Assert.Throws<Protocol.MalformedMessageException>(() => SeedDescription.Decode(bytes[..length]));
        }
    }

    /// <summary>
    /// Seeds poll each other in any order, crash between any two steps (persisted state survives), and are wiped one at
    /// a time. No second cluster completes while a voter of the first remains.
    /// </summary>
    [Fact]
    public void Interrupted_formation_always_yields_one_cluster() =>
        Gen.Select(Gen.Int[0, 2], Gen.Int[0, 9], Gen.Int[0, 7])
            .Array[1, 60]
            .ForAll(
                steps =>
                {
                    var world = new World();
                    foreach (var (seed, action, reach) in steps)
                        world.Act(seed, action, reach);
                    world.Check();
                },
                runs: 500
            );

    private static BootstrapRules Rules(int self, string? wantedId = null) =>
        new(new(self), Uuid(self), Seeds, wantedId, static () => "c-new");

    private static Guid Uuid(int number) => new(number, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0);

    private static SeedDescription Empty(int seed) => new(new(seed), Uuid(seed), Formation: null);

    private static Formation Formation(string id, bool isComplete, int[] uuids) =>
        new(id, [.. uuids.Select(static (uuid, i) => new FormationVoter(new(i + 1), Uuid(uuid)))], isComplete);

    private static Dictionary<NodeId, SeedDescription> Seen(params SeedDescription[] others) =>
        others.ToDictionary(static o => o.Node);

    private static void Refused(string reason, BootstrapStep step) =>
        Assert.Contains(reason, Assert.IsType<BootstrapStep.Reject>(step).Reason, StringComparison.Ordinal);

    private sealed class World
    {
        private readonly Guid[] _uuids = [Uuid(1), Uuid(2), Uuid(3)];
        private readonly Formation?[] _kept = new Formation?[3];
        private readonly HashSet<string> _completed = [];
        private int _nextUuid = 100;
        private int _nextId;

        /// <param name="seed">The seed that acts.</param>
        /// <param name="action">
        /// 9 wipes the seed, provided that another seed keeps a complete formation; any other value polls the seeds.
        /// </param>
        /// <param name="reach">Bit mask of the reachable seeds.</param>
        internal void Act(int seed, int action, int reach)
        {
            if (action == 9)
            {
                Wipe(seed);
                return;
            }

            var others = Enumerable
                .Range(0, 3)
                .Where(o => o != seed && (reach & (1 << o)) != 0)
                .ToDictionary(o => new NodeId(o + 1), o => new SeedDescription(new(o + 1), _uuids[o], _kept[o]));
            var rules = new BootstrapRules(new(seed + 1), _uuids[seed], Seeds, wantedId: null, () => $"c-{_nextId++}");
            if (rules.Decide(_kept[seed], others) is not BootstrapStep.Persist keep)
                return;
            Assert.True(_kept[seed] is null || _kept[seed]!.IsSameAs(keep.Formation), "what is kept is never replaced");
            _kept[seed] = keep.Formation;
            if (keep.Formation.IsComplete)
                _completed.Add(keep.Formation.ClusterId);
        }

        internal void Check()
        {
            var complete = _kept.Where(k => k is { IsComplete: true }).Select(k => k!.ClusterId).Distinct().ToList();
            Assert.True(complete.Count <= 1, $"two clusters: {string.Join(", ", complete)}");
            Assert.True(_completed.Count <= 1, $"two clusters were formed: {string.Join(", ", _completed)}");
        }

        private void Wipe(int seed)
        {
            // Wiping the last seed that stores the formation destroys the cluster, which is outside the guarantee.
            if (Enumerable.Range(0, 3).All(o => o == seed || _kept[o] is null))
                return;
            _kept[seed] = null;
            _uuids[seed] = Uuid(_nextUuid++);
        }
    }
}
