using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.Tests.ConsumerGroups.Consumer;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Tests.ConsumerGroups;

/// <summary>Committing, fetching, deleting and expiring offsets.</summary>
public sealed class OffsetTests
{
    private const long WeekMs = 10_080L * 60_000;

    [Fact]
    public void A_commit_without_a_group_makes_one_that_only_keeps_offsets()
    {
        var bench = new GroupHarness();

        Assert.Equal(ErrorCode.None, bench.Commit(42, metadata: "mine"));
        bench.Failover();

        var row = bench.FetchOne();
        Assert.Equal(
            (42L, 7, "mine", ErrorCode.None),
            (row.CommittedOffset, row.CommittedLeaderEpoch, row.Metadata, row.ErrorCode)
        );
        Assert.Equal(("Empty", ""), (bench.Describe().GroupState, bench.Describe().ProtocolType));
    }

    [Fact]
    public void A_generation_of_an_unknown_group_is_not_found()
    {
        var bench = new GroupHarness();

        Assert.Equal(ErrorCode.GroupIdNotFound, bench.Commit(1, "m", 1));
        Assert.Null(bench.Machine.Find(GroupHarness.Group));
    }

    [Fact]
    public void Members_commit_in_their_generation_and_nobody_else_does()
    {
        var bench = new GroupHarness();
        var members = bench.StableGroup();

        Assert.Equal(ErrorCode.None, bench.Commit(1, members[0], 1));
        Assert.Equal(ErrorCode.IllegalGeneration, bench.Commit(2, members[0], 0));
        Assert.Equal(ErrorCode.IllegalGeneration, bench.Commit(2, members[0], 2));
        Assert.Equal(ErrorCode.UnknownMemberId, bench.Commit(2, "unknown", 1));
        Assert.Equal(ErrorCode.UnknownMemberId, bench.Commit(2));
        Assert.Equal(1, bench.FetchOne().CommittedOffset);
    }

    [Fact]
    public void Members_may_commit_while_a_rebalance_is_prepared_but_not_while_it_completes()
    {
        var bench = new GroupHarness();
        var members = bench.StableGroup(2);
        bench.Join(members[0]);

        Assert.Equal(ErrorCode.None, bench.Commit(5, members[1], 1));
        bench.Join(members[1]);

        Assert.Equal(ErrorCode.RebalanceInProgress, bench.Commit(6, members[1], 2));
        Assert.Equal(5, bench.FetchOne().CommittedOffset);
    }

    [Fact]
    public void Anybody_may_commit_to_a_group_that_has_become_empty()
    {
        var bench = new GroupHarness();
        bench.StableGroup();
        bench.Advance(10_000);

        Assert.Equal(ErrorCode.None, bench.Commit(9));
        Assert.Equal(ErrorCode.UnknownMemberId, bench.Commit(10, "gone", 1));
    }

    [Fact]
    public void Metadata_longer_than_allowed_is_refused()
    {
        var bench = new GroupHarness();

        Assert.Equal(ErrorCode.None, bench.Commit(1, metadata: new string('m', 4096)));
        Assert.Equal(ErrorCode.OffsetMetadataTooLarge, bench.Commit(2, metadata: new string('m', 4097)));
        Assert.Equal(1, bench.FetchOne().CommittedOffset);
    }

    [Fact]
    public void Offsets_are_stored_as_given()
    {
        var bench = new GroupHarness();

        bench.Commit(-1);
        Assert.Equal((-1L, ErrorCode.None), (bench.FetchOne().CommittedOffset, bench.FetchOne().ErrorCode));
        bench.Commit(long.MaxValue);
        Assert.Equal(long.MaxValue, bench.FetchOne().CommittedOffset);
    }

    [Fact]
    public void An_offset_that_was_never_committed_is_minus_one_without_an_error()
    {
        var bench = new GroupHarness();

        var row = bench.FetchOne("nothing", 3);

        Assert.Equal(
            (-1L, -1, "", ErrorCode.None),
            (row.CommittedOffset, row.CommittedLeaderEpoch, row.Metadata, row.ErrorCode)
        );
    }

    [Fact]
    public void Fetching_all_topics_returns_all_offsets_and_an_empty_list_returns_none()
    {
        var bench = new GroupHarness();
        bench.Commit(1, topic: "b");
        bench.Commit(2, topic: "a", partition: 1);
        bench.Commit(3, topic: "a");

        var all = bench.Fetch(null);

        Assert.Equal(["a", "b"], all.Topics.Select(static topic => topic.Name));
        Assert.Equal([3L, 2L], all.Topics[0].Partitions.Select(static row => row.CommittedOffset));
        Assert.Empty(bench.Fetch([]).Topics);
    }

    [Fact]
    public void Offsets_of_a_group_without_members_expire_counted_from_when_it_lost_the_last()
    {
        var bench = new GroupHarness();
        var members = bench.StableGroup();
        bench.Commit(1, members[0], 1);
        bench.Advance(10_000);
        var emptyAt = bench.UptimeMs;

        bench.Advance(emptyAt + WeekMs - bench.UptimeMs - 1);
        Assert.Equal(1, bench.FetchOne().CommittedOffset);
        bench.Advance(600_000);

        Assert.Equal(-1, bench.FetchOne().CommittedOffset);
        Assert.Null(bench.Machine.Find(GroupHarness.Group));
        Assert.Empty(GroupHarness.StoredBytes(bench.Load()));
    }

    [Fact]
    public void The_offsets_of_a_redrive_never_expire()
    {
        const string Group = "mailers.redrive";
        var bench = new GroupHarness();
        bench.Commit(1, group: Group);

        bench.Advance(2 * WeekMs);

        Assert.Equal(1, bench.Fetch(null, group: Group).Topics[0].Partitions[0].CommittedOffset);
    }

    [Fact]
    public void Elapsed_offset_retention_time_survives_a_failover()
    {
        var bench = new GroupHarness();
        var members = bench.StableGroup();
        bench.Commit(1, members[0], 1);
        bench.Advance(10_000);

        bench.Advance(WeekMs / 2);
        bench.Failover();
        bench.Advance((WeekMs / 2) + 600_000);

        Assert.Equal(-1, bench.FetchOne().CommittedOffset);
    }

    [Fact]
    public void Offset_retention_of_standalone_consumers_starts_at_the_commit()
    {
        var bench = new GroupHarness();
        bench.Commit(1);
        bench.Advance(WeekMs / 2);
        bench.Commit(2, topic: "later");

        bench.Advance((WeekMs / 2) + 600_000);

        Assert.Equal(-1, bench.FetchOne().CommittedOffset);
        Assert.Equal(2, bench.FetchOne("later").CommittedOffset);
        bench.Advance(WeekMs);
        Assert.Null(bench.Machine.Find(GroupHarness.Group));
    }

    [Fact]
    public void An_offset_committed_after_the_last_member_left_is_kept_for_the_whole_retention_period()
    {
        var bench = new GroupHarness();
        bench.Leave((bench.StableGroup()[0], null));
        bench.Commit(1);
        bench.Advance(WeekMs - 1000);

        bench.Commit(2);
        bench.Advance(WeekMs - 1000);

        Assert.Equal(2, bench.FetchOne().CommittedOffset);
        bench.Advance(2 * bench.Settings.RetentionCheckMs);
        Assert.Equal(-1, bench.FetchOne().CommittedOffset);
    }

    [Fact]
    public void No_offsets_expire_during_a_wall_clock_jump()
    {
        var bench = new GroupHarness();
        bench.Commit(1);
        bench.JumpMs = 52 * WeekMs;
        bench.Advance(2 * bench.Settings.RetentionCheckMs);
        bench.JumpMs = 0;
        bench.Advance(bench.Settings.RetentionCheckMs);

        Assert.Equal(1, bench.FetchOne().CommittedOffset);
    }

    [Fact]
    public void Members_keep_the_offsets_of_topics_they_read_and_lose_others()
    {
        var bench = new GroupHarness();
        var members = bench.StableGroup(topic: "read");
        bench.Commit(1, members[0], 1, topic: "read");
        bench.Commit(2, members[0], 1, topic: "left");

        for (var passed = 0L; passed < WeekMs + 1_200_000; passed += 9000)
        {
            bench.Advance(9000);
            Assert.Equal(ErrorCode.None, bench.Heartbeat(members[0], 1));
        }

        Assert.Equal(1, bench.FetchOne("read").CommittedOffset);
        Assert.Equal(-1, bench.FetchOne("left").CommittedOffset);
    }

    [Fact]
    public void A_per_commit_retention_overrides_the_broker_setting()
    {
        var bench = new GroupHarness();
        bench.Commit(1, retentionMs: 60_000, version: 4);

        bench.Failover();
        bench.Advance(59_999);
        Assert.Equal(1, bench.FetchOne().CommittedOffset);
        bench.Advance(600_000);

        Assert.Equal(-1, bench.FetchOne().CommittedOffset);
    }

    [Fact]
    public void Deleting_offsets_spares_topics_that_members_read()
    {
        var bench = new GroupHarness();
        var members = bench.StableGroup(topic: "read");
        bench.Commit(1, members[0], 1, topic: "read");
        bench.Commit(2, members[0], 1, topic: "left");

        Assert.Equal(
            ErrorCode.GroupSubscribedToTopic,
            Assert.Single(Assert.Single(bench.DeleteOffset("read").Topics).Partitions).ErrorCode
        );
        Assert.Equal(
            ErrorCode.None,
            Assert.Single(Assert.Single(bench.DeleteOffset("left").Topics).Partitions).ErrorCode
        );

        Assert.Equal(1, bench.FetchOne("read").CommittedOffset);
        Assert.Equal(-1, bench.FetchOne("left").CommittedOffset);
        bench.Failover();
        Assert.Equal(-1, bench.FetchOne("left").CommittedOffset);
    }

    [Fact]
    public void A_version_1_subscription_without_owned_partitions_retains_only_the_offsets_of_its_topics()
    {
        var bench = new GroupHarness(
            new CoordinatorSettings { OffsetsRetentionMs = 60_000, RetentionCheckMs = 10_000 }
        );
        var request = GroupHarness.JoinRequest(sessionMs: 600_000);
        request.Protocols[0].Metadata = (byte[])[0, 1, .. GroupHarness.Subscription("read")[2..]];
        var join = bench.Join(request, version: 3);
        bench.Advance(bench.Settings.InitialRebalanceDelayMs * 3L);
        var (member, generation) = (join.Join.MemberId, join.Join.GenerationId);
        bench.Sync(member, generation, assignments: (member, "all"));
        foreach (var topic in new[] { "read", "deleted", "expired" })
            Assert.Equal(ErrorCode.None, bench.Commit(7, member, generation, topic: topic));

        Assert.Equal(ErrorCode.None, bench.DeleteOffset("deleted").Topics[0].Partitions[0].ErrorCode);
        Assert.Equal(ErrorCode.GroupSubscribedToTopic, bench.DeleteOffset("read").Topics[0].Partitions[0].ErrorCode);

        bench.Advance(80_000);
        Assert.Equal((7, -1), (bench.FetchOne("read").CommittedOffset, bench.FetchOne("expired").CommittedOffset));
    }

    [Fact]
    public void Deleting_offsets_requires_an_empty_group_or_the_consumer_protocol_type()
    {
        var bench = new GroupHarness();
        Assert.Equal(ErrorCode.GroupIdNotFound, bench.DeleteOffset("t").ErrorCode);

        bench.Join(type: "connect", version: 3);

        Assert.Equal(ErrorCode.NonEmptyGroup, bench.DeleteOffset("t").ErrorCode);
    }

    [Fact]
    public void Deleted_topics_take_their_offsets_with_them_and_not_those_of_their_successors()
    {
        var bench = new GroupHarness { Topics = TopicsOf(("gone", 0), ("again", 0), ("kept", 0)) };
        bench.Apply(bench.Machine.DecideMetadataConfirmed());
        bench.Commit(1, topic: "gone");
        bench.Commit(2, topic: "again");
        bench.Commit(3, topic: "kept");
        bench.Topics = TopicsOf(("again", 1), ("kept", 0));
        bench.Commit(4, topic: "again");

        bench.Apply(bench.Machine.DecideMetadataConfirmed());

        Assert.Equal(
            (-1L, 4L, 3L),
            (
                bench.FetchOne("gone").CommittedOffset,
                bench.FetchOne("again").CommittedOffset,
                bench.FetchOne("kept").CommittedOffset
            )
        );
    }

    [Theory]
    [InlineData("other")]
    [InlineData("gone")]
    public void Offsets_without_a_topic_id_are_deleted_by_topic_name(string created)
    {
        var bench = new GroupHarness();
        bench.Commit(1, topic: "gone");
        bench.Commit(2, topic: "kept");
        bench.Topics = TopicsOf(("gone", 0), ("kept", 0));
        bench.Apply(bench.Machine.DecideMetadataConfirmed());
        Assert.Equal(2, bench.Machine.OffsetsCount);

        bench.Topics = TopicsOf((created, 1), ("kept", 0));
        bench.Apply(bench.Machine.DecideMetadataConfirmed());

        Assert.Equal((-1L, 2L), (bench.FetchOne("gone").CommittedOffset, bench.FetchOne("kept").CommittedOffset));
    }

    /// <summary>The coordinator missed the topic deletion, because its partition was leaderless or loading.</summary>
    [Fact]
    public void An_offset_from_before_a_topic_was_recreated_is_ignored_and_soon_removed()
    {
        var bench = new GroupHarness { Topics = TopicsOf(("t", 0), ("u", 0)) };
        var members = bench.StableGroup();
        bench.Commit(100, members[0], 1);
        bench.Commit(7, members[0], 1, topic: "u");
        bench.Topics = TopicsOf(("t", 1), ("u", 0));
        bench.Failover();

        Assert.Equal(
            (-1L, "", ErrorCode.None),
            (bench.FetchOne().CommittedOffset, bench.FetchOne().Metadata, bench.FetchOne().ErrorCode)
        );
        Assert.Equal("u", Assert.Single(bench.Fetch(null).Topics).Name);

        bench.Apply(bench.Machine.DecideMetadataConfirmed());
        Assert.Equal(1, bench.Machine.OffsetsCount);
        Assert.Equal(7, bench.FetchOne("u").CommittedOffset);
    }

    [Fact]
    public void A_new_coordinator_that_knows_only_a_topics_predecessor_keeps_the_topics_offsets()
    {
        var bench = new GroupHarness { Topics = TopicsOf(("t", 1)) };
        bench.Commit(100);
        bench.Topics = TopicsOf(("t", 0));
        bench.Failover();

        bench.Advance(bench.Settings.RetentionCheckMs);
        bench.Topics = TopicsOf(("t", 1));

        Assert.Equal(100, bench.FetchOne().CommittedOffset);
    }

    [Fact]
    public void The_retention_check_deletes_an_offset_of_a_topic_that_confirmed_metadata_lacks()
    {
        var bench = new GroupHarness { Topics = TopicsOf(("t", 0), ("u", 0)) };
        bench.Apply(bench.Machine.DecideMetadataConfirmed());
        bench.Commit(100);
        bench.Commit(7, topic: "u");
        bench.Topics = TopicsOf(("u", 0));

        bench.Advance(bench.Settings.RetentionCheckMs);

        Assert.Equal((1, 7L), (bench.Machine.OffsetsCount, bench.FetchOne("u").CommittedOffset));
    }

    /// <summary>A coordinator's metadata may lag behind a client's.</summary>
    [Fact]
    public void An_offset_of_an_unknown_topic_is_retained()
    {
        var bench = new GroupHarness { Topics = TopicsOf(("t", 0)) };
        bench.Commit(100);
        bench.Topics = TopicsOf();

        bench.Advance(bench.Settings.RetentionCheckMs);

        Assert.Equal(100, bench.FetchOne().CommittedOffset);
    }

    private static TopicView TopicsOf(params (string Name, int Life)[] topics) =>
        TopicView.Empty.Next(
            TestTopics.Image(
                topics.Select(static topic => (topic.Name, 1, TestTopics.IdOf(topic.Name, topic.Life), false))
            )
        );
}
