using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.ConsumerGroups.Consumer;
using RaftLog.Coordination.Patterns;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.Tests.ConsumerGroups.Consumer;

/// <summary>Harness helpers for consumer protocol requests.</summary>
internal static class ConsumerHarnessExtensions
{
    internal static ConsumerGroup Consumers(this GroupHarness bench) =>
        Assert.IsType<ConsumerGroup>(bench.Machine.Find(GroupHarness.Group));

    /// <summary>Sends a heartbeat, and matches its regular expression as the broker does.</summary>
    /// <remarks><c>match</c> replaces the matching.</remarks>
    internal static ConsumerGroupHeartbeatResponse Ask(
        this GroupHarness bench,
        ConsumerGroupHeartbeatRequest request,
        short version = 1,
        Func<PatternLookup, PatternResult?>? match = null
    )
    {
        return bench.Ask(Decide, version).Is<ConsumerGroupHeartbeatResponse>();

        GroupDecision Decide(GroupCaller caller)
        {
            var decision = bench.Machine.DecideConsumerHeartbeat(caller, request, lookup: null, bench.Now);
            if (decision.Responses is not [(_, PatternLookup lookup)])
                return decision;
            Assert.Empty(decision.Records);
            return bench.Machine.DecideConsumerHeartbeat(
                caller,
                request,
                lookup with
                {
                    Result = match is null ? Match(lookup) : match(lookup),
                },
                bench.Now
            );
        }
    }

    internal static PatternResult Match(PatternLookup lookup, long stepsMax = long.MaxValue) =>
        PatternResult.Of(lookup.Pattern, lookup.Candidates, stepsMax);

    internal static ConsumerGroupHeartbeatRequest JoinOf(
        string memberId,
        string[]? topics = null,
        string? pattern = null,
        string? instanceId = null,
        string? assignor = null
    ) =>
        new()
        {
            GroupId = GroupHarness.Group,
            MemberId = memberId,
            InstanceId = instanceId,
            RebalanceTimeoutMs = 60_000,
            SubscribedTopicNames = topics is null && pattern is not null ? null : [.. topics ?? ["t"]],
            SubscribedTopicRegex = pattern,
            ServerAssignor = assignor,
            TopicPartitions = [],
        };

    /// <summary>Joins and asserts success.</summary>
    internal static ConsumerGroupHeartbeatResponse JoinConsumer(
        this GroupHarness bench,
        string memberId,
        string[]? topics = null,
        string? pattern = null,
        string? instanceId = null,
        string? assignor = null
    )
    {
        var response = bench.Ask(JoinOf(memberId, topics, pattern, instanceId, assignor));
        Assert.Equal((ErrorCode.None, null), (response.ErrorCode, response.ErrorMessage));
        Assert.NotNull(response.Assignment);
        return response;
    }

    internal static ConsumerGroupHeartbeatRequest BeatOf(
        string memberId,
        int epoch,
        PartitionSet? owned = null,
        string? instanceId = null
    ) =>
        new()
        {
            GroupId = GroupHarness.Group,
            MemberId = memberId,
            MemberEpoch = epoch,
            InstanceId = instanceId,
            TopicPartitions = owned is null ? null : RowsOf(owned),
        };

    internal static List<ConsumerGroupHeartbeatRequest.TopicPartitionsRow> RowsOf(PartitionSet owned) =>
        [
            .. owned
                .ByTopic()
                .Select(static topic => new ConsumerGroupHeartbeatRequest.TopicPartitionsRow
                {
                    TopicId = topic.TopicId,
                    Partitions = topic.Partitions,
                }),
        ];

    internal static ConsumerGroupHeartbeatResponse Beat(
        this GroupHarness bench,
        string memberId,
        int epoch,
        PartitionSet? owned = null,
        string? instanceId = null
    ) => bench.Ask(BeatOf(memberId, epoch, owned, instanceId));

    /// <summary>The assignment in a response; null if unchanged.</summary>
    internal static PartitionSet? Assigned(this ConsumerGroupHeartbeatResponse response) =>
        response.Assignment is not { } assignment
            ? null
            : PartitionSet.Of(
                assignment.TopicPartitions.SelectMany(static topic =>
                    topic.Partitions.Select(partition => new TopicIdPartition(topic.TopicId, partition))
                )
            );

    internal static ConsumerGroupDescribeResponse.DescribedGroup DescribeConsumers(this GroupHarness bench) =>
        bench
            .Ask(caller => bench.Machine.DecideConsumerDescribe(caller, GroupHarness.Group))
            .Is<ConsumerGroupDescribeResponse.DescribedGroup>();

    /// <summary>Two members that share four partitions of <c>t</c>, both at epoch 2.</summary>
    internal static (PartitionSet First, PartitionSet Second) TwoShare(
        this GroupHarness bench,
        string first = "a",
        string second = "b",
        string? instanceOfSecond = null
    )
    {
        bench.Topics = TestTopics.View(("t", 4));
        var all = bench.JoinConsumer(first).Assigned()!; // never null for a join
        bench.JoinConsumer(second, instanceId: instanceOfSecond);
        var less = bench.Beat(first, 1, all).Assigned()!; // not null: partitions are revoked
        Assert.Equal(2, bench.Beat(first, 1, less).MemberEpoch);
        var gained = bench.Beat(second, 2, PartitionSet.Empty, instanceOfSecond).Assigned()!; // revoked from the first
        Assert.Equal("Stable", bench.Consumers().StateName);
        Assert.Equal((2, 2), (less.Count, gained.Count));
        return (less, gained);
    }
}
