using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.Coordination.Schemas;
using RaftLog.Coordination.Tests.ConsumerGroups.Consumer;
using RaftLog.Primitives;

namespace RaftLog.Coordination.Tests.Metadata;

/// <summary>Positions across the branches of a partition (ADR 0044).</summary>
public sealed class BranchTests
{
    private const long NowMs = 1_800_000_000_000;

    private static readonly Branch First = Branch.First(Id(0));

    [Theory]
    [InlineData(-1, -1)]
    [InlineData(2, 4)]
    [InlineData(7, 7)]
    [InlineData(25, 10)]
    public void A_position_moves_into_the_shared_records(long position, long expected)
    {
        var restored = First.Fork(Id(1), sharedEnd: 10) with { Start = 4 };

        Assert.Equal(expected, restored.Resolve(First.Id, position));
        Assert.Equal(position, restored.Resolve(restored.Id, position));
    }

    [Fact]
    public void The_lowest_fork_between_two_branches_counts()
    {
        var elected = First.Fork(Id(1), 10);
        var later = elected.Fork(Id(2), 30);
        var restored = First.Fork(Id(3), 20).Replacing(later);

        Assert.Equal((10, 30), (later.Resolve(First.Id, 50), later.Resolve(elected.Id, 50)));
        Assert.All([First, elected, later], each => Assert.Equal(10, restored.Resolve(each.Id, 50)));
    }

    [Theory]
    [InlineData(12, 3, 12)]
    [InlineData(20, 3, 15)]
    [InlineData(12, 4, 10)]
    [InlineData(12, -1, 10)]
    public void Only_its_leader_epoch_keeps_a_position_in_an_uncommitted_tail(
        long position,
        int epoch,
        long expected
    ) => Assert.Equal(expected, (First.Fork(Id(1), 10) with { Tail = (3, 15) }).Resolve(First.Id, position, epoch));

    [Fact]
    public void Each_metadata_recovery_starts_a_new_history_of_schema_ids()
    {
        var image = MetadataImage.Empty with { FormatLevel = ClusterFeatures.FormatLevelMax };
        var recovered = MetadataReplay.Apply(image, ClusterDecisions.RecordRecovery(image, Id(1), NowMs));
        var again = MetadataReplay.Apply(recovered, ClusterDecisions.RecordRecovery(recovered, Id(2), NowMs));

        Assert.Null(SchemaDecisions.HistoryOf(image));
        Assert.NotNull(SchemaDecisions.HistoryOf(recovered));
        Assert.NotEqual(SchemaDecisions.HistoryOf(recovered), SchemaDecisions.HistoryOf(again));
    }

    [Fact]
    public void A_rollback_keeps_every_position_on_a_new_branch_and_reuses_no_producer_id()
    {
        var backup = TestTopics.Image(("t", 1)) with { FormatLevel = ClusterFeatures.FormatLevelMax };

        var (first, second) = (RollBack(NowMs), RollBack(NowMs + 60_000));

        var topic = first.TopicsByName["t"];
        Assert.Equal((Id(1), 25), (topic.BranchOf(0).Id, topic.BranchOf(0).Resolve(topic.Id, 25)));
        Assert.InRange(first.NextProducerId, backup.NextProducerId + 1_000_000, second.NextProducerId - 1_000_000);

        MetadataImage RollBack(long nowMs) =>
            MetadataReplay.Apply(backup, BackupDecisions.RecordRollback(backup, Id(1), nowMs).Records);
    }

    [Fact]
    public void An_unrelated_topic_shares_nothing()
    {
        var other = Branch.First(Id(9));

        Assert.Equal(0, First.Fork(Id(1), 10).Replacing(other).Resolve(other.Id, 5));
    }

    [Fact]
    public void A_branch_that_is_no_longer_listed_shares_no_more_than_it_did()
    {
        var newest = Enumerable.Range(1, 40).Aggregate(First, static (branch, i) => branch.Fork(Id(i), 10 * i));

        Assert.False(newest.Knows(First.Id));
        Assert.Equal(10, newest.Resolve(First.Id, 500));
    }

    [Theory]
    [InlineData(2_000_009, 20)]
    [InlineData(1_000_005, 10)]
    [InlineData(2, 0)]
    [InlineData(3_000_020, 0)]
    public void A_copy_from_the_other_side_of_an_election_shares_less_than_its_length(int lastTerm, long expected)
    {
        var topic = TestTopics.Image(("t", 1)).TopicsByName["t"];
        var (partition, epoch) = (topic.Partitions[0], new Term(2_000_008));
        partition = partition with
        {
            Survivor = new(partition.InitialVoters[0], epoch, new Offset(10), new Offset(10)),
            State = partition.State with { Leader = new(1), LeaderEpoch = epoch },
        };

        var branch = (topic with { Partitions = [partition] }).Fork(0, Id(1), new Term(lastTerm), new Offset(20));

        Assert.Equal(expected, branch.SharedEndWith(topic.Id));
    }

    private static Guid Id(int number) => new(number + 1, 0, 0, new byte[8]);
}
