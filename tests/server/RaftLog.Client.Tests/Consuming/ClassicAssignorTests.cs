using RaftLog.Client.Consuming.Classic;
using RaftLog.Primitives;

namespace RaftLog.Client.Tests.Consuming;

/// <summary>The assignments computed by a classic group's leader.</summary>
public class ClassicAssignorTests
{
    private const int Rounds = 300;

    [Fact]
    public void Range_assigns_contiguous_partitions_with_the_same_indexes_across_topics()
    {
        var assignment = RangeAssignor.Assign(
            [Member("b", "t", "u"), Member("a", "t", "u"), Member("c", "t")],
            static t => t == "t" ? 7 : 2
        );

        Assert.Equal(Partitions("t", 0, 1, 2).Append(new("u", 0)), assignment["a"]);
        Assert.Equal(Partitions("t", 3, 4).Append(new("u", 1)), assignment["b"]);
        Assert.Equal(Partitions("t", 5, 6), assignment["c"]);
    }

    [Fact]
    public void A_partition_is_not_reassigned_until_its_previous_owner_has_revoked_it()
    {
        var first = StickyAssignor.Assign(
            [Member("a", "t") with { Owned = Partitions("t", 0, 1, 2, 3) }, Member("b", "t")],
            static _ => 4
        );
        Assert.Equal(2, first["a"].Count);
        Assert.Empty(first["b"]);

        var second = StickyAssignor.Assign([Member("a", "t") with { Owned = first["a"] }, Member("b", "t")], static _ =>
            4
        );
        Assert.Equal(first["a"], second["a"]);
        Assert.Equal(Partitions("t", 0, 1, 2, 3).Except(first["a"]), second["b"]);
    }

    [Fact]
    public void The_newer_generation_wins_when_two_members_claim_a_partition()
    {
        var assignment = StickyAssignor.Assign(
            [
                Member("a", "t") with
                {
                    Owned = Partitions("t", 0),
                    Generation = 3,
                },
                Member("b", "t") with
                {
                    Owned = Partitions("t", 0, 1),
                    Generation = 4,
                },
            ],
            static _ => 2
        );

        // One of the two partitions must move. The claim from the older generation is ignored.
        Assert.Empty(assignment["a"]);
        Assert.Single(assignment["b"]);
    }

    [Fact]
    public void For_any_subscriptions_each_partition_has_one_owner_and_assignment_is_sticky()
    {
        var random = new Random(1);
        for (var round = 0; round < Rounds; round++)
        {
            string[] topics = ["t", "u", "v"];
            var sizes = topics.ToDictionary(static t => t, _ => random.Next(12));
            var members = Enumerable
                .Range(0, random.Next(1, 7))
                .Select(i => Member($"m{i}", [.. topics.Where(_ => random.Next(3) > 0)]))
                .ToList();
            var wanted = members
                .SelectMany(static m => m.Topics)
                .Distinct()
                .SelectMany(t => Partitions(t, [.. Enumerable.Range(0, sizes[t])]))
                .ToHashSet();

            // Rebalance repeatedly: a moving partition is unassigned for one generation.
            for (var generation = 0; generation < 3; generation++)
            {
                var assignment = StickyAssignor.Assign(members, t => sizes[t]);
                Assert.Equal(
                    assignment.Values.Sum(static p => p.Count),
                    assignment.Values.SelectMany(static p => p).Distinct().Count()
                );
                members = [.. members.Select(m => m with { Owned = assignment[m.MemberId], Generation = generation })];
            }

            Assert.True(wanted.SetEquals(members.SelectMany(static m => m.Owned)));
            Assert.All(members, static m => Assert.All(m.Owned, p => Assert.Contains(p.Topic, m.Topics)));
            var settled = StickyAssignor.Assign(members, t => sizes[t]);
            Assert.All(members, m => Assert.Equal(m.Owned.ToHashSet(), settled[m.MemberId].ToHashSet()));
            if (members.TrueForAll(static m => m.Topics.Count == 3))
                Assert.InRange(members.Max(static m => m.Owned.Count) - members.Min(static m => m.Owned.Count), 0, 1);
        }
    }

    private static GroupSubscription Member(string id, params string[] topics) => new(id, null, topics, [], -1);

    private static List<TopicPartition> Partitions(string topic, params int[] partitions) =>
        [.. partitions.Select(p => new TopicPartition(topic, p))];
}
