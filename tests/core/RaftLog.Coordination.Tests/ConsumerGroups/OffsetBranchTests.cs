using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.ConsumerGroups.Share;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Coordination.Tests.ConsumerGroups.Consumer;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Tests.ConsumerGroups;

/// <summary>Groups after a restore or an unclean election (ADR 0044).</summary>
public sealed class OffsetBranchTests
{
    private const long RestorableMs = 86_400_000;

    private static readonly MetadataImage Before = TestTopics.Image(("t", 1));
    private static readonly Branch First = Before.TopicsByName["t"].BranchOf(0);
    private static readonly MetadataImage Elected = WithBranches(Before, First.Fork(Guid.AllBitsSet, sharedEnd: 10));

    private readonly GroupHarness _bench = new(new() { DeletedTopicRetentionMs = RestorableMs });

    public OffsetBranchTests() => Learn(Before);

    [Fact]
    public void A_consumer_group_loses_its_members_and_continues_at_the_shared_end()
    {
        _bench.JoinConsumer("a");
        _bench.Commit(20, "a", generation: 1, version: 9, metadata: "state at 20");

        Learn(Elected);

        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Commit(25, "a", generation: 1, version: 9));
        var offset = _bench.FetchOne();
        Assert.Equal((10, -1, ""), (offset.CommittedOffset, offset.CommittedLeaderEpoch, offset.Metadata));
    }

    [Theory]
    [InlineData(5, null)]
    [InlineData(20, null)]
    [InlineData(20, 7L)]
    public void A_removed_member_cannot_commit_its_old_position_without_a_generation(long committed, long? producerId)
    {
        _bench.JoinConsumer("a");
        _bench.Commit(committed, "a", generation: 1, version: 9);
        Learn(Elected);
        Assert.Equal(ErrorCode.None, _bench.Commit(4));
        _bench.Failover();

        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Commit(25, producerId: producerId));
        Assert.Equal(4, _bench.FetchOne().CommittedOffset);
        Assert.Equal(ErrorCode.None, _bench.Commit(25, producerId: producerId));
    }

    [Theory]
    [InlineData(null)]
    [InlineData(7L)]
    public void A_removed_classic_member_cannot_commit_its_old_position_after_reading_the_offsets(long? producerId)
    {
        _bench.Commit(20, _bench.StableGroup()[0], generation: 1);
        Learn(Elected);
        Learn(
            WithBranches(Elected, Elected.TopicsByName["t"].BranchOf(0).Fork(TestTopics.IdOf("next"), sharedEnd: 10))
        );

        _bench.FetchOne();
        _bench.Describe();

        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Commit(25, producerId: producerId));
        _bench.Advance(60_000);
        Assert.Equal(ErrorCode.None, _bench.Commit(25, producerId: producerId));
    }

    [Theory]
    [InlineData(null, ErrorCode.OffsetOutOfRange)]
    [InlineData(7L, ErrorCode.UnknownMemberId)]
    public void A_member_that_has_rejoined_cannot_commit_before_it_polls_or_beyond_the_partition(
        long? producerId,
        ErrorCode expected
    )
    {
        _bench.JoinConsumer("a");
        _bench.Commit(20, "a", generation: 1, version: 9);
        Learn(Elected);
        _bench.Failover();
        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Beat("a", 1).ErrorCode);
        var joined = _bench.JoinConsumer("a");
        var epoch = joined.MemberEpoch;
        Assert.Equal(ErrorCode.None, _bench.Commit(10, "a", epoch, version: 9));
        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Commit(20, "a", epoch, version: 9, producerId: producerId));
        _bench.Failover();
        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Commit(20, "a", epoch, version: 9, producerId: producerId));
        _bench.FetchOne();
        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Commit(20, "a", epoch, version: 9, producerId: producerId));
        _bench.Beat("a", epoch, joined.Assigned());
        _bench.Failover();

        _bench.HighWatermark = null;
        Assert.Equal(ErrorCode.CoordinatorLoadInProgress, _bench.Commit(12, "a", epoch, version: 9));
        _bench.HighWatermark = 12;
        Assert.Equal(expected, _bench.Commit(20, "a", epoch, version: 9, producerId: producerId));
        Assert.Equal(ErrorCode.None, _bench.Commit(12, "a", epoch, version: 9));
        Assert.Equal(ErrorCode.None, _bench.Commit(20, "a", epoch, version: 9));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_transaction_without_a_generation_cannot_rewind_a_moved_offset(bool hasRejoined)
    {
        _bench.JoinConsumer("a");
        _bench.Commit(20, "a", generation: 1, version: 9);
        Learn(Elected);
        if (hasRejoined)
            _bench.FetchOne();

        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Commit(4, producerId: 7));
        Assert.Equal(hasRejoined ? ErrorCode.None : ErrorCode.UnknownMemberId, _bench.Commit(10, producerId: 7));
    }

    [Fact]
    public void Another_members_commit_does_not_let_a_rejoined_member_commit_its_old_batch()
    {
        _bench.JoinConsumer("a");
        _bench.Commit(20, "a", generation: 1, version: 9);
        Learn(Elected);
        Assert.Equal(ErrorCode.None, _bench.Commit(12, "b", _bench.JoinConsumer("b").MemberEpoch, version: 9));

        _bench.Beat("a", 1);
        var epoch = _bench.JoinConsumer("a").MemberEpoch;

        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Commit(25, "a", epoch, version: 9));
    }

    [Fact]
    public void A_member_whose_subscription_has_lost_the_topic_is_removed_too()
    {
        var epoch = _bench.JoinConsumer("a", pattern: "deleted.*").MemberEpoch;
        _bench.Commit(20, "a", epoch, version: 9);

        Learn(Elected);

        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Commit(25, "a", epoch, version: 9));
    }

    [Fact]
    public void A_member_that_begins_to_rejoin_does_not_lift_the_fence()
    {
        _bench.Commit(20);
        Learn(Elected);

        _bench.Join();

        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Commit(25));
    }

    /// <summary>An unclean election of the offsets topic can remove every trace of a group's members.</summary>
    [Fact]
    public void A_member_that_the_log_did_not_know_cannot_commit_beyond_the_partition()
    {
        _bench.Commit(5);
        Learn(Elected);
        var member = _bench.StableGroup()[0];
        _bench.HighWatermark = 12;

        Assert.Equal(ErrorCode.OffsetOutOfRange, _bench.Commit(20, member, generation: 1));
        Assert.Equal(ErrorCode.None, _bench.Commit(12, member, generation: 1));
    }

    [Theory]
    [InlineData(12, null)]
    [InlineData(12, 7L)]
    [InlineData(4, 7L)]
    public void A_group_without_members_need_not_fetch_an_offset_that_was_not_rewound(long position, long? producerId)
    {
        _bench.Commit(5);
        Learn(Elected);
        _bench.HighWatermark = 12;

        Assert.Equal(ErrorCode.None, _bench.Commit(position, producerId: producerId));
    }

    [Fact]
    public void An_admin_tool_advances_a_rewound_offset_after_it_has_described_the_group()
    {
        _bench.Commit(20);
        _bench.Describe();
        Learn(Elected);
        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Commit(25));

        _bench.Describe();

        Assert.Equal(ErrorCode.None, _bench.Commit(25));
        _bench.Failover();
        Assert.Equal(ErrorCode.None, _bench.Commit(30));
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(3_600_000)]
    public void A_later_commit_stays_where_it_is(long retentionMs)
    {
        _bench.Commit(20);
        Learn(Elected);
        _bench.FetchOne();

        _bench.Commit(25, retentionMs: retentionMs);
        _bench.Failover();
        Learn(Elected);

        Assert.Equal(25, _bench.FetchOne().CommittedOffset);
    }

    [Fact]
    public void A_stale_coordinator_neither_moves_an_offset_of_a_newer_branch_nor_makes_it_repeat()
    {
        _bench.Commit(20);
        Learn(Elected);
        _bench.Topics = TopicView.Empty.Next(Before);
        _bench.Failover();
        _bench.Describe();

        _bench.Commit(25);
        Learn(Elected);

        Assert.Equal(25, _bench.FetchOne().CommittedOffset);
    }

    [Fact]
    public void An_open_transaction_keeps_its_offset_until_its_marker()
    {
        _bench.Commit(2);
        _bench.Commit(8, producerId: 7);

        Learn(Elected);
        _bench.EndTransaction(7, commits: true);
        _bench.Advance(0);

        Assert.Equal(8, _bench.FetchOne().CommittedOffset);
        Assert.False(_bench.Machine.HasDueMoves);
    }

    [Theory]
    [InlineData(RestorableMs / 2, 5)]
    [InlineData(RestorableMs * 2, -1)]
    public void The_offsets_of_a_deleted_topic_are_hidden_while_it_can_be_restored(long waitMs, long expected)
    {
        _bench.Commit(5);
        Learn(MetadataImage.Empty);
        Assert.Empty(_bench.Fetch(null).Topics);

        _bench.Advance(waitMs);
        Learn(Restored(partitions: 1));

        Assert.Equal(expected, _bench.FetchOne().CommittedOffset);
    }

    [Theory]
    [InlineData("t", ErrorCode.CoordinatorLoadInProgress)]
    [InlineData("other", ErrorCode.None)]
    public void Only_a_subscriber_waits_for_a_hidden_offset(string subscription, ErrorCode expected)
    {
        _bench.Commit(5);
        _bench.JoinConsumer("a", [subscription]);

        Learn(MetadataImage.Empty);

        Assert.Equal(expected, _bench.Fetch([new() { Name = "t", PartitionIndexes = [0] }]).ErrorCode);
        Assert.Equal(ErrorCode.None, _bench.Fetch(null).ErrorCode);
        Learn(Restored(partitions: 1));
        Assert.Equal(5, _bench.FetchOne().CommittedOffset);
    }

    [Fact]
    public void A_group_starts_at_the_first_record_of_a_partition_that_the_replaced_topic_lacked()
    {
        _bench.Commit(5);

        Learn(Restored(partitions: 2));

        Assert.Equal((5, 3), (_bench.FetchOne().CommittedOffset, _bench.FetchOne(partition: 1).CommittedOffset));
    }

    [Fact]
    public void A_share_group_follows_the_restored_topic_from_its_first_record()
    {
        _bench.Ask(caller => _bench.Machine.Shares.DecideReset(caller, "queue", [Before.TopicsByName["t"]]));

        Learn(Restored(partitions: 1));

        var view = _bench.Ask(caller => _bench.Machine.Shares.DecideView(caller, "queue")).Is<ShareGroupView>();
        Assert.Equal([KeyValuePair.Create(TestTopics.IdOf("t", life: 1), 0)], view.Topics);
    }

    [Fact]
    public void Only_a_share_group_that_subscribed_before_an_election_starts_a_partition_without_state_at_zero()
    {
        _bench.Ask(caller => _bench.Machine.Shares.DecideReset(caller, "earlier", [Before.TopicsByName["t"]]));

        Learn(Elected);
        _bench.Ask(caller => _bench.Machine.Shares.DecideReset(caller, "later", [Elected.TopicsByName["t"]]));
        _bench.Failover();
        Learn(Elected);

        Assert.Equal((0, 1), (InitialCountOf("earlier"), InitialCountOf("later")));

        int InitialCountOf(string group) =>
            _bench.Ask(caller => _bench.Machine.Shares.DecideView(caller, group)).Is<ShareGroupView>().Topics[First.Id];
    }

    private static MetadataImage Restored(int partitions)
    {
        var id = TestTopics.IdOf("t", life: 1);
        var branches = Enumerable
            .Range(0, partitions)
            .Select(index => First.Fork(id, sharedEnd: index == 0 ? 10 : 0) with { Start = 3, UnknownSharedEnd = 0 });
        return WithBranches(TestTopics.Image([("t", partitions, id, false)]), [.. branches]);
    }

    private static MetadataImage WithBranches(MetadataImage image, params Branch[] branches) =>
        MetadataReplay.Apply(
            image,
            new BranchesRecord([
                .. branches.Select((branch, index) => (image.TopicsByName["t"].GroupOf(index), branch)),
            ])
        );

    private void Learn(MetadataImage image)
    {
        _bench.Topics = _bench.Topics.Next(image);
        _bench.Apply(_bench.Machine.DecideMetadataConfirmed());
        _bench.Advance(0);
    }
}
