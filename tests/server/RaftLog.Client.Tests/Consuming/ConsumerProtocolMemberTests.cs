using RaftLog.Client.Consuming;
using RaftLog.Client.Metadata;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Client.Tests.Consuming;

/// <summary>A member's requests to its coordinator (KIP-848), one response at a time.</summary>
public class ConsumerProtocolMemberTests
{
    private static readonly Guid TopicId = Guid.NewGuid();

    private readonly ConsumerProtocolMember _member = NewMember();

    [Fact]
    public void A_member_joins_with_its_full_subscription_and_no_partitions()
    {
        var join = Say();

        Assert.Equal(("g", "m", 0), (join.GroupId, join.MemberId, join.MemberEpoch));
        Assert.Equal(["t"], join.SubscribedTopicNames!);
        Assert.Equal(60_000, join.RebalanceTimeoutMs);
        Assert.Empty(join.TopicPartitions!);
        Assert.Null(_member.Identity);
    }

    [Fact]
    public void A_member_acknowledges_its_assignment_and_then_sends_minimal_heartbeats()
    {
        Join(0, 1);
        Reach();

        Assert.Equal([0, 1], Partitions(Say()));
        Answer(epoch: 1);

        Assert.Null(_member.NextRequest(isDue: false));
        var beat = Say(isDue: true);
        Assert.Equal(
            (1, null, null, -1),
            (beat.MemberEpoch, beat.TopicPartitions, beat.SubscribedTopicNames, beat.RebalanceTimeoutMs)
        );
    }

    [Fact]
    public void A_partition_is_released_only_after_the_consumer_has_revoked_it()
    {
        Join(0, 1);
        Reach();
        Say();
        Answer(epoch: 1);
        Say(isDue: true);

        Answer(epoch: 1, 0);

        Assert.Null(_member.NextRequest(isDue: false));
        Assert.Null(Say(isDue: true).TopicPartitions);
        Answer(epoch: 1);
        Reach();
        Assert.Equal([0], Partitions(Say()));
    }

    [Fact]
    public void A_partition_revoked_while_its_assignment_is_being_applied_is_not_yet_released()
    {
        Join(0, 1);
        var pursued = _member.BeginReconciliation();
        Say();
        Answer(epoch: 1);
        Say(isDue: true);
        Answer(epoch: 1, 0);

        _member.OnRequestFailed();
        Assert.Equal([0, 1], Partitions(Say()));
        Answer(epoch: 1, 0);

        _member.ReportOwned(pursued, [.. pursued.Partitions]);
        Reach();
        Assert.Equal([0], Partitions(Say()));
    }

    [Fact]
    public void After_a_lost_response_a_member_sends_a_full_heartbeat()
    {
        Join(0);
        Reach();
        Say();

        _member.OnRequestFailed();

        var again = Say();
        Assert.Equal([0], Partitions(again));
        Assert.Equal((1, 60_000), (again.MemberEpoch, again.RebalanceTimeoutMs));
        Assert.Equal(["t"], again.SubscribedTopicNames!);
    }

    [Theory]
    [InlineData(ErrorCode.FencedMemberEpoch)]
    [InlineData(ErrorCode.UnknownMemberId)]
    [InlineData(ErrorCode.GroupIdNotFound)]
    public void A_member_that_was_left_behind_joins_again_when_its_consumer_has_stopped(ErrorCode error)
    {
        Join(0);
        Reach();
        Say();

        Assert.Null(_member.Receive(new ConsumerGroupHeartbeatResponse { ErrorCode = error }));

        Assert.True(_member.Target.IsLost);
        Assert.Null(_member.Identity);
        Assert.Null(_member.NextRequest(isDue: true));
        Reach();
        var join = Say();
        Assert.Equal(0, join.MemberEpoch);
        Assert.Empty(join.TopicPartitions!);
    }

    [Fact]
    public void A_consumer_acknowledgement_of_an_earlier_target_is_ignored_after_a_loss()
    {
        Join(0);
        var pursued = _member.BeginReconciliation();
        Say();
        _member.Receive(new ConsumerGroupHeartbeatResponse { ErrorCode = ErrorCode.UnknownMemberId });

        _member.ReportOwned(pursued, [.. pursued.Partitions]);

        Assert.Null(_member.NextRequest(isDue: true));
        Reach();
        Assert.Empty(Say().TopicPartitions!);
    }

    [Fact]
    public void A_heartbeat_error_is_returned_to_the_caller()
    {
        Say();

        var problem = _member.Receive(
            new ConsumerGroupHeartbeatResponse { ErrorCode = ErrorCode.GroupMaxSizeReached, ErrorMessage = "full" }
        );

        Assert.Equal((ErrorCode.GroupMaxSizeReached, "full"), (problem!.Code, problem.Detail));
    }

    [Fact]
    public void A_member_replaced_by_another_of_the_same_name_loses_its_partitions_and_gets_the_reason()
    {
        Join(0);
        Reach();
        Say();

        Assert.Equal(
            ErrorCode.FencedInstanceId,
            _member.Receive(new ConsumerGroupHeartbeatResponse { ErrorCode = ErrorCode.FencedInstanceId })!.Code
        );

        Assert.True(_member.Target.IsLost);
    }

    [Theory]
    [InlineData(null, -1)]
    [InlineData("i", -2)]
    public void Dynamic_members_leave_permanently_and_static_members_temporarily(string? instanceId, int epoch)
    {
        var member = NewMember(instanceId);
        member.NextRequest(isDue: true);
        member.Receive(new ConsumerGroupHeartbeatResponse { MemberEpoch = 1 });

        member.Leave(isPermanent: true);

        Assert.Equal(epoch, ((ConsumerGroupHeartbeatRequest)member.NextRequest(isDue: false)!).MemberEpoch);
        Assert.Null(member.Receive(new ConsumerGroupHeartbeatResponse { MemberEpoch = epoch }));
        Assert.True(member.HasLeft);
        Assert.Null(member.NextRequest(isDue: true));
    }

    [Fact]
    public void The_response_to_a_heartbeat_does_not_end_a_member_that_has_yet_to_leave()
    {
        Join(0);
        Say();

        _member.Leave(isPermanent: true);
        Answer(epoch: 1);

        Assert.False(_member.HasLeft);
        Assert.Equal(-1, Say().MemberEpoch);
    }

    [Fact]
    public void A_member_that_left_because_of_a_stalled_application_rejoins_when_it_resumes()
    {
        Join(0);
        Reach();
        Say();
        Answer(epoch: 1);

        _member.Leave(isPermanent: false);

        Assert.Equal(-1, Say().MemberEpoch);
        Answer(epoch: -1);
        Assert.True(_member.Target.IsLost);
        Assert.Null(_member.NextRequest(isDue: true));
        Reach();
        Assert.Equal(0, Say().MemberEpoch);
    }

    [Fact]
    public void An_unknown_topic_is_looked_up_and_assigned_with_the_next_full_response()
    {
        Say();
        _member.Receive(Assignment(1, Guid.NewGuid(), 0));

        Assert.Equal(["t"], _member.MissingTopics);
        Assert.Empty(_member.Target.Partitions);
        Assert.NotNull(Say(isDue: true).SubscribedTopicNames);
        Answer(epoch: 1, 0);
        Assert.Empty(_member.MissingTopics);
        Assert.Single(_member.Target.Partitions);
    }

    private static ConsumerProtocolMember NewMember(string? instanceId = null)
    {
        var metadata = new MetadataResponse
        {
            Topics =
            [
                new()
                {
                    Name = "t",
                    TopicId = TopicId,
                    Partitions = [new() { PartitionIndex = 0 }, new() { PartitionIndex = 1 }],
                },
            ],
        };
        var view = ClusterView.Empty.With(metadata, 0);
        return new ConsumerProtocolMember(new GroupSettings("g", ["t"], instanceId, TimeSpan.FromMinutes(1)), "m", () =>
            view
        );
    }

    private void Join(params int[] partitions)
    {
        Say();
        Answer(epoch: 1, partitions);
    }

    /// <summary>Simulates the consumer applying the latest target assignment.</summary>
    private void Reach()
    {
        var target = _member.BeginReconciliation();
        _member.ReportOwned(target, [.. target.Partitions]);
    }

    private ConsumerGroupHeartbeatRequest Say(bool isDue = false) =>
        Assert.IsType<ConsumerGroupHeartbeatRequest>(_member.NextRequest(isDue));

    private void Answer(int epoch, params int[] partitions) =>
        Assert.Null(
            _member.Receive(
                partitions.Length == 0
                    ? new ConsumerGroupHeartbeatResponse { MemberEpoch = epoch }
                    : Assignment(epoch, TopicId, partitions)
            )
        );

    private static ConsumerGroupHeartbeatResponse Assignment(int epoch, Guid topic, params int[] partitions) =>
        new()
        {
            MemberEpoch = epoch,
            HeartbeatIntervalMs = 5000,
            Assignment = new() { TopicPartitions = [new() { TopicId = topic, Partitions = [.. partitions] }] },
        };

    private static IEnumerable<int> Partitions(ConsumerGroupHeartbeatRequest request) =>
        request.TopicPartitions!.SelectMany(static t => t.Partitions).Order();
}
