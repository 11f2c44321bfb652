using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Coordination.Patterns;
using RaftLog.Protocol;
using static RaftLog.Coordination.Tests.ConsumerGroups.Consumer.ConsumerHarnessExtensions;

namespace RaftLog.Coordination.Tests.ConsumerGroups.Consumer;

/// <summary>Topics that are created, expanded and deleted while a consumer group subscribes to them.</summary>
public sealed class SubscribedTopicsTests
{
    private readonly GroupHarness _bench = new();

    [Fact]
    public void New_partitions_are_assigned()
    {
        _bench.Topics = TestTopics.View(("t", 2));
        _bench.JoinConsumer("a");

        _bench.Topics = _bench.Topics.Next(TestTopics.Image(("t", 3)));
        var response = _bench.Beat("a", 1);

        Assert.Equal(2, response.MemberEpoch);
        Assert.Equal(TestTopics.Set("t", 0, 1, 2), response.Assigned());
        Assert.Contains(GroupRebalanceReason.TopicsChanged, _bench.Rebalances);
    }

    [Fact]
    public void A_topic_that_comes_later_is_assigned_then()
    {
        Assert.Equal(0, _bench.JoinConsumer("a").Assigned()!.Count);

        _bench.Topics = TestTopics.View(("t", 1));

        Assert.Equal(TestTopics.Set("t", 0), _bench.Beat("a", 1).Assigned());
    }

    [Theory]
    [InlineData("u", null)]
    [InlineData(null, "u.*")]
    public void A_member_waiting_for_its_topic_gets_a_short_heartbeat_interval_until_assigned(
        string? topic,
        string? pattern
    )
    {
        _bench.Topics = TestTopics.View(("t", 1));
        var joined = _bench.JoinConsumer("a", topics: topic is null ? null : [topic], pattern: pattern);
        Assert.Equal((500, 0), (joined.HeartbeatIntervalMs, joined.Assigned()!.Count)); // never null for a join
        Assert.Equal(500, _bench.Beat("a", 1).HeartbeatIntervalMs);

        _bench.Topics = TestTopics.View(("t", 1), ("u", 1));
        var found = _bench.Beat("a", 1);

        Assert.Equal(TestTopics.Set("u", 0), found.Assigned());
        Assert.Equal(5000, found.HeartbeatIntervalMs);
    }

    [Fact]
    public void One_missing_topic_among_others_does_not_shorten_the_heartbeat_interval()
    {
        _bench.Topics = TestTopics.View(("t", 1));

        Assert.Equal(5000, _bench.JoinConsumer("a", topics: ["t", "long-gone"]).HeartbeatIntervalMs);
    }

    [Fact]
    public void A_recreated_topic_is_treated_as_a_new_topic()
    {
        _bench.Topics = TestTopics.View(("t", 1));
        var had = _bench.JoinConsumer("a").Assigned()!;
        var reborn = TestTopics.IdOf("t", life: 1);

        _bench.Topics = _bench.Topics.Next(TestTopics.Image([("t", 1, reborn, false)]));
        Assert.Equal(PartitionSet.Empty, _bench.Beat("a", 1, had).Assigned());

        Assert.Equal(
            PartitionSet.Of([new TopicIdPartition(reborn, 0)]),
            _bench.Beat("a", 1, PartitionSet.Empty).Assigned()
        );
    }

    [Fact]
    public void Unrelated_metadata_changes_do_not_affect_the_group()
    {
        _bench.Topics = TestTopics.View(("t", 1));
        _bench.JoinConsumer("a");
        var records = _bench.Log.Count;

        _bench.Topics = TestTopics.View(("t", 1), ("u", 5));

        Assert.Equal(1, _bench.Beat("a", 1).MemberEpoch);
        Assert.Equal(records, _bench.Log.Count);
        var view = _bench.Topics;
        Assert.Same(view, view.Next(TestTopics.Image(("t", 1), ("u", 5))));
        Assert.NotSame(view, view.Next(TestTopics.Image(("t", 1), ("u", 6))));
        Assert.NotSame(view, view.Next(TestTopics.Image(("t", 1), ("v", 5))));
    }

    [Fact]
    public void A_regular_expression_stands_for_the_topics_it_matches_and_no_internal_ones()
    {
        _bench.Topics = TopicView.Empty.Next(
            TestTopics.Image([
                ("orders-a", 1, TestTopics.IdOf("orders-a"), false),
                ("orders-b", 2, TestTopics.IdOf("orders-b"), false),
                ("more-orders-c", 1, TestTopics.IdOf("more-orders-c"), false),
                ("orders-internal", 1, TestTopics.IdOf("orders-internal"), true),
            ])
        );

        var assigned = _bench.JoinConsumer("a", pattern: "orders-.*").Assigned();

        Assert.Equal(TestTopics.Set("orders-a", 0).Union(TestTopics.Set("orders-b", 0, 1)), assigned);
        Assert.True(_bench.Consumers().IsSubscribedTo("orders-a"));
        Assert.False(_bench.Consumers().IsSubscribedTo("more-orders-c"));
    }

    [Fact]
    public void Topics_that_match_later_are_found_also_by_the_next_coordinator()
    {
        _bench.Topics = TestTopics.View(("orders-a", 1));
        _bench.JoinConsumer("a", pattern: "orders-.*");
        _bench.Failover();

        _bench.Topics = TestTopics.View(("orders-a", 1), ("orders-b", 1));

        Assert.Equal(
            TestTopics.Set("orders-a", 0).Union(TestTopics.Set("orders-b", 0)),
            _bench.Beat("a", 1).Assigned()
        );
        _bench.Failover();
        Assert.Equal(2, _bench.Beat("a", 2).MemberEpoch);
    }

    [Theory]
    [InlineData("orders-a", null)]
    [InlineData(null, "o.*")]
    public void A_new_topic_is_shared_with_a_member_whose_regex_matches_it_last(string? topic, string? pattern)
    {
        _bench.JoinConsumer("a", topic is null ? null : [topic], pattern);
        var epoch = _bench.JoinConsumer("b", pattern: "orders-.*").MemberEpoch;
        _bench.Topics = TestTopics.View(("orders-a", 4));

        _bench.Beat("a", 1);
        _bench.Beat("b", epoch);

        Assert.Equal([2, 2], _bench.Consumers().Members.Select(static member => member.Target.Count));
    }

    [Fact]
    public void A_member_loses_a_topic_that_it_may_no_longer_describe_to_another_subscriber()
    {
        _bench.Topics = TestTopics.View(("t", 4));
        _bench.JoinConsumer("a");
        var epoch = _bench.JoinConsumer("b", pattern: "t.*").MemberEpoch;

        // A change of the ACLs also replaces the view.
        _bench.Topics = TestTopics.View(("t", 4));
        _bench.Ask(BeatOf("b", epoch), match: static lookup => PatternResult.Of(lookup.Pattern, [], long.MaxValue));

        Assert.Equal([4, 0], _bench.Consumers().Members.Select(static member => member.Target.Count));
    }

    [Fact]
    public void A_topic_that_is_created_during_a_lookup_is_found_by_the_next_heartbeat()
    {
        _bench.Topics = TestTopics.View(("orders-a", 1));

        var joined = _bench.Ask(JoinOf("a", pattern: "orders-.*"), match: lookup =>
        {
            _bench.Topics = TestTopics.View(("orders-a", 1), ("orders-b", 1));
            return Match(lookup);
        });

        Assert.Equal(TestTopics.Set("orders-a", 0), joined.Assigned());
        Assert.Equal(2, _bench.Beat("a", 1).Assigned()!.Count);
        _bench.Ask(BeatOf("a", 2), match: static _ =>
            throw new InvalidOperationException("The topics have not changed.")
        );
    }

    [Theory]
    [InlineData(false, ErrorCode.InvalidRegularExpression)]
    [InlineData(true, ErrorCode.CoordinatorLoadInProgress)]
    public void A_failed_lookup_rejects_a_new_expression_and_keeps_a_stored_one(bool isBusy, ErrorCode expected)
    {
        _bench.Topics = TestTopics.View(("orders-a", 1));
        _bench.JoinConsumer("a", pattern: "orders-.*");
        _bench.Failover();

        var stored = _bench.Ask(BeatOf("a", 1), match: lookup => isBusy ? null : Match(lookup, stepsMax: 1));
        var added = _bench.Ask(JoinOf("b", pattern: "o.*"), match: lookup =>
            isBusy ? null : Match(lookup, stepsMax: 1)
        );

        Assert.Equal((ErrorCode.None, 1), (stored.ErrorCode, stored.MemberEpoch));
        Assert.True(_bench.Consumers().IsSubscribedTo("orders-a"));
        Assert.Equal((expected, 1), (added.ErrorCode, _bench.Consumers().MembersCount));
    }

    [Fact]
    public void Topic_names_and_a_regex_are_combined_and_an_empty_regex_is_ignored()
    {
        _bench.Topics = TestTopics.View(("t", 1), ("orders-a", 1));
        var all = _bench.JoinConsumer("a", ["t"], "orders-.*").Assigned()!;
        Assert.Equal(2, all.Count);
        var change = BeatOf("a", 1, all);
        change.SubscribedTopicRegex = "";

        Assert.Equal(TestTopics.Set("t", 0), _bench.Ask(change).Assigned());

        Assert.Empty(_bench.Consumers().Patterns);
        Assert.Contains(_bench.Log, static row =>
            GroupRecordCodec.Read(row.Key, row.Value) is ResolvedPatternRecord { Resolved: null }
        );
    }

    [Fact]
    public void A_regex_is_removed_with_its_last_subscriber()
    {
        _bench.Topics = TestTopics.View(("orders-a", 2));
        _bench.JoinConsumer("a", pattern: "orders-.*");
        _bench.JoinConsumer("b", pattern: "orders-.*");

        _bench.Beat("a", -1);
        Assert.Single(_bench.Consumers().Patterns);
        _bench.Beat("b", -1);

        Assert.Empty(_bench.Consumers().Patterns);
    }

    [Fact]
    public void A_change_to_an_invalid_regex_is_rejected_without_side_effects()
    {
        _bench.Topics = TestTopics.View(("t", 1));
        _bench.JoinConsumer("a");
        var change = BeatOf("a", 1);
        change.SubscribedTopicRegex = "(?=x)";

        Assert.Equal(ErrorCode.InvalidRegularExpression, _bench.Ask(change).ErrorCode);
        Assert.Equal(ErrorCode.None, _bench.Beat("a", 1).ErrorCode);
    }
}
