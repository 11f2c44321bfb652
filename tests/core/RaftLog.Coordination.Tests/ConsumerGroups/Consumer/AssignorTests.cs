using CsCheck;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.ConsumerGroups.Consumer.Assignors;

namespace RaftLog.Coordination.Tests.ConsumerGroups.Consumer;

/// <summary>Properties that every assignment must have, for any members and topics.</summary>
public sealed class AssignorTests
{
    private const int TopicsMax = 5;

    public static TheoryData<string> Names => ["uniform", "range"];

    [Theory]
    [MemberData(nameof(Names))]
    public void Every_partition_of_every_subscribed_topic_goes_to_one_of_its_readers(string name) =>
        Cases(isEqual: false)
            .ForAll(input =>
            {
                var targets = BuiltInAssignors.Find(name)!.Assign(input); // built in

                CheckComplete(input, targets);
            });

    [Fact]
    public void Equal_subscriptions_get_partition_counts_that_differ_by_at_most_one() =>
        Cases(isEqual: true)
            .ForAll(static input =>
            {
                var loads = new UniformAssignor().Assign(input).Select(static target => target.Count).ToList();

                Assert.InRange(loads.Max() - loads.Min(), 0, 1);
            });

    [Fact]
    public void No_single_partition_move_improves_the_balance_of_the_uniform_assignor() =>
        Cases(isEqual: false)
            .ForAll(static input =>
            {
                var targets = new UniformAssignor().Assign(input);

                for (var from = 0; from < targets.Count; from++)
                {
                    foreach (var partition in targets[from].Partitions)
                    {
                        for (var to = 0; to < targets.Count; to++)
                        {
                            if (input.Members[to].Topics.Contains(partition.TopicId))
                                Assert.True(targets[from].Count - targets[to].Count < 2);
                        }
                    }
                }
            });

    [Fact]
    public void Uniform_changes_nothing_when_nothing_has_changed() =>
        Cases(isEqual: false)
            .ForAll(static input =>
            {
                var targets = new UniformAssignor().Assign(input);

                Assert.Equal(targets, new UniformAssignor().Assign(After(input, targets)));
            });

    [Fact]
    public void The_uniform_assignor_moves_partitions_only_to_a_new_member() =>
        Cases(isEqual: true)
            .ForAll(static input =>
            {
                var before = new UniformAssignor().Assign(input);
                List<AssignorMember> members =
                [
                    .. After(input, before).Members,
                    new AssignorMember("z", null, input.Members[0].Topics, PartitionSet.Empty),
                ];

                var after = new UniformAssignor().Assign(input with { Members = members });

                for (var i = 0; i < before.Count; i++)
                    Assert.True(after[i].IsSubsetOf(before[i]));
                Assert.Equal(before.Sum(static target => target.Count) / members.Count, after[^1].Count);
            });

    [Fact]
    public void The_uniform_assignor_keeps_other_assignments_when_a_member_leaves() =>
        Cases(isEqual: true)
            .ForAll(static input =>
            {
                if (input.Members.Count < 2)
                    return;
                var before = new UniformAssignor().Assign(input);

                var after = new UniformAssignor().Assign(
                    input with
                    {
                        Members = [.. After(input, before).Members.Skip(1)],
                    }
                );

                for (var i = 1; i < before.Count; i++)
                    Assert.True(before[i].IsSubsetOf(after[i - 1]));
            });

    [Fact]
    public void Range_assigns_contiguous_partitions_and_the_remainder_to_the_first_members()
    {
        var (t, u) = (TestTopics.IdOf("t"), TestTopics.IdOf("u"));
        Guid[] topics = t.CompareTo(u) < 0 ? [t, u] : [u, t];
        AssignorMember[] members =
        [
            new("1", "c", topics, PartitionSet.Empty),
            new("2", null, topics, PartitionSet.Empty),
            new("3", "b", topics, PartitionSet.Empty),
        ];

        var targets = new RangeAssignor().Assign(
            new AssignorInput(members, new Dictionary<Guid, int> { [t] = 5, [u] = 5 })
        );

        // In the order of their names: 2, b, c.
        Assert.Equal(TestTopics.Set("t", 4).Union(TestTopics.Set("u", 4)), targets[0]);
        Assert.Equal(TestTopics.Set("t", 0, 1).Union(TestTopics.Set("u", 0, 1)), targets[1]);
        Assert.Equal(TestTopics.Set("t", 2, 3).Union(TestTopics.Set("u", 2, 3)), targets[2]);
    }

    [Fact]
    public void A_large_group_is_assigned_in_no_time()
    {
        var topics = Enumerable.Range(0, 100).Select(static i => TestTopics.IdOf($"t{i}")).Order().ToArray();
        var counts = topics.ToDictionary(static topic => topic, static _ => 100);
        var members = Enumerable
            .Range(0, 1000)
            .Select(i => new AssignorMember($"m{i:D4}", null, topics, PartitionSet.Empty))
            .ToList();
        var clock = System.Diagnostics.Stopwatch.StartNew();

        var targets = new UniformAssignor().Assign(new AssignorInput(members, counts));

        Assert.All(targets, static target => Assert.Equal(10, target.Count));
        Assert.InRange(clock.Elapsed, TimeSpan.Zero, TimeSpan.FromSeconds(20));
    }

    private static AssignorInput After(AssignorInput input, IReadOnlyList<PartitionSet> targets) =>
        input with
        {
            Members = [.. input.Members.Select((member, i) => member with { CurrentAssignment = targets[i] })],
        };

    /// <summary>
    /// Generates members with subscriptions and previous assignments, which may be too large, overlapping or stale.
    /// </summary>
    private static Gen<AssignorInput> Cases(bool isEqual)
    {
        var member = Gen.Select(
            Gen.Int[1, (1 << TopicsMax) - 1],
            Gen.Select(Gen.Int[0, TopicsMax - 1], Gen.Int[0, 12]).Array[0, 12]
        );
        return Gen.Select(member.Array[1, 8], Gen.Int[0, 12].Array[TopicsMax])
            .Select(
                (members, counts) =>
                {
                    var ids = Enumerable
                        .Range(0, TopicsMax)
                        .Select(static i => TestTopics.IdOf($"topic-{i}"))
                        .ToArray();
                    var input = members
                        .Select(
                            (row, i) =>
                                new AssignorMember(
                                    $"m{i}",
                                    null,
                                    [
                                        .. Subscribed(isEqual ? members[0].Item1 : row.Item1)
                                            .Select(topic => ids[topic])
                                            .Order(),
                                    ],
                                    PartitionSet.Of(
                                        row.Item2.Select(had => new TopicIdPartition(ids[had.Item1], had.Item2))
                                    )
                                )
                        )
                        .ToList();
                    var subscribed = input.SelectMany(static row => row.Topics).ToHashSet();
                    return new AssignorInput(
                        input,
                        Enumerable
                            .Range(0, TopicsMax)
                            .Where(topic => subscribed.Contains(ids[topic]))
                            .ToDictionary(topic => ids[topic], topic => counts[topic])
                    );
                }
            );
    }

    private static IEnumerable<int> Subscribed(int bits) =>
        Enumerable.Range(0, TopicsMax).Where(topic => (bits >> topic & 1) == 1);

    private static void CheckComplete(AssignorInput input, IReadOnlyList<PartitionSet> targets)
    {
        var given = new HashSet<TopicIdPartition>();
        for (var i = 0; i < targets.Count; i++)
        {
            foreach (var partition in targets[i].Partitions)
            {
                Assert.True(given.Add(partition));
                Assert.Contains(partition.TopicId, input.Members[i].Topics);
                Assert.InRange(partition.Partition, 0, input.PartitionCounts[partition.TopicId] - 1);
            }
        }

        Assert.Equal(input.PartitionCounts.Values.Sum(), given.Count);
    }
}
