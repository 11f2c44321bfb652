using RaftLog.Client.Consuming;
using RaftLog.Client.Consuming.Classic;
using RaftLog.Client.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Client.Tests.Consuming;

/// <summary>A member's requests to its coordinator in the classic protocol, one response at a time.</summary>
public class ClassicProtocolMemberTests
{
    private static readonly GroupSettings Settings = new("g", ["t"], null, TimeSpan.FromMinutes(1));

    [Fact]
    public void A_member_joins_with_its_issued_id_and_fetches_its_assignment()
    {
        var member = NewMember(Settings);
        Assert.Equal("", Say<JoinGroupRequest>(member).MemberId);
        member.Receive(new JoinGroupResponse { ErrorCode = ErrorCode.MemberIdRequired, MemberId = "m" });
        Assert.Equal("m", Say<JoinGroupRequest>(member).MemberId);
        Joined(member, generation: 3);
        Assert.Equal(3, Say<SyncGroupRequest>(member).GenerationId);

        Synced(member, 0, 1);

        Assert.Equal([0, 1], member.Target.Partitions.Select(static p => p.Partition).Order());
        Assert.Equal(new CommitIdentity("m", 3), member.Identity);
        Assert.Null(member.NextRequest(isDue: false));
        Assert.Equal(3, Say<HeartbeatRequest>(member, isDue: true).GenerationId);
    }

    [Fact]
    public void The_leader_assigns_for_all()
    {
        var member = NewMember(Settings);
        Say<JoinGroupRequest>(member);
        var subscription = GroupSubscription.Encode(["t"], [], -1);
        member.Receive(
            new JoinGroupResponse
            {
                GenerationId = 1,
                MemberId = "m",
                Leader = "m",
                ProtocolName = "range",
                Members =
                [
                    new() { MemberId = "m", Metadata = subscription },
                    new() { MemberId = "n", Metadata = subscription },
                ],
            }
        );

        var sync = Say<SyncGroupRequest>(member);

        Assert.Equal(["m", "n"], sync.Assignments.Select(static a => a.MemberId).Order());
        Assert.All(sync.Assignments, static a => Assert.Single(GroupAssignment.Decode(a.Assignment)));
    }

    [Fact]
    public void An_eager_member_revokes_all_partitions_before_rejoining()
    {
        var member = Stable(Settings, 0, 1);

        member.Receive(new HeartbeatResponse { ErrorCode = ErrorCode.RebalanceInProgress });

        Assert.Empty(member.Target.Partitions);
        Assert.False(member.Target.IsLost);
        Assert.Null(member.NextRequest(isDue: false));
        Assert.IsType<HeartbeatRequest>(member.NextRequest(isDue: true));
        Reach(member);
        Assert.Empty(Owned(Say<JoinGroupRequest>(member)));
    }

    [Fact]
    public void A_cooperative_member_keeps_its_partitions_and_rejoins_after_revoking_some()
    {
        var member = Stable(Settings with { Assignors = ["cooperative-sticky"] }, 0, 1);

        member.Receive(new HeartbeatResponse { ErrorCode = ErrorCode.RebalanceInProgress });

        Assert.Equal(Partitions(0, 1), Owned(Say<JoinGroupRequest>(member)));
        Joined(member, generation: 2);
        Say<SyncGroupRequest>(member);
        Synced(member, 0);
        Assert.Null(member.NextRequest(isDue: false));
        Reach(member);
        Assert.Equal(Partitions(0), Owned(Say<JoinGroupRequest>(member)));
    }

    [Fact]
    public void A_cooperative_member_that_releases_a_partition_during_a_rebalance_joins_again()
    {
        var member = Stable(Settings with { Assignors = ["cooperative-sticky"] }, 0, 1);
        for (var generation = 2; generation <= 3; generation++)
        {
            member.Receive(new HeartbeatResponse { ErrorCode = ErrorCode.RebalanceInProgress });
            Assert.Equal(Partitions(0, 1), Owned(Say<JoinGroupRequest>(member)));
            Reach(member);
            Joined(member, generation);
            Say<SyncGroupRequest>(member);
            Synced(member, 0);
        }

        Assert.Equal(Partitions(0), Owned(Say<JoinGroupRequest>(member)));
    }

    [Theory]
    [InlineData(ErrorCode.UnknownMemberId, "")]
    [InlineData(ErrorCode.IllegalGeneration, "m")]
    public void A_member_that_was_left_behind_joins_again_when_its_consumer_has_stopped(
        ErrorCode error,
        string memberId
    )
    {
        var member = Stable(Settings, 0);

        Assert.Null(member.Receive(new HeartbeatResponse { ErrorCode = error }));

        Assert.True(member.Target.IsLost);
        Assert.Null(member.Identity);
        Assert.Null(member.NextRequest(isDue: true));
        Reach(member);
        Assert.Equal(memberId, Say<JoinGroupRequest>(member).MemberId);
    }

    private static ClassicProtocolMember NewMember(GroupSettings settings)
    {
        var metadata = new MetadataResponse
        {
            Topics = [new() { Name = "t", Partitions = [new() { PartitionIndex = 0 }, new() { PartitionIndex = 1 }] }],
        };
        var view = ClusterView.Empty.With(metadata, 0);
        return new ClassicProtocolMember(settings, () => view);
    }

    private static ClassicProtocolMember Stable(GroupSettings settings, params int[] partitions)
    {
        var member = NewMember(settings);
        Say<JoinGroupRequest>(member);
        Joined(member, generation: 1);
        Say<SyncGroupRequest>(member);
        Synced(member, partitions);
        Reach(member);
        return member;
    }

    private static void Joined(ClassicProtocolMember member, int generation) =>
        Assert.Null(
            member.Receive(
                new JoinGroupResponse
                {
                    GenerationId = generation,
                    MemberId = "m",
                    Leader = "n",
                    ProtocolName = "range",
                }
            )
        );

    private static void Synced(ClassicProtocolMember member, params int[] partitions) =>
        Assert.Null(
            member.Receive(new SyncGroupResponse { Assignment = GroupAssignment.Encode(Partitions(partitions)) })
        );

    /// <summary>Simulates the consumer applying the latest target assignment.</summary>
    private static void Reach(ClassicProtocolMember member)
    {
        var target = member.BeginReconciliation();
        member.ReportOwned(target, [.. target.Partitions]);
    }

    private static T Say<T>(ClassicProtocolMember member, bool isDue = false) =>
        Assert.IsType<T>(member.NextRequest(isDue));

    private static TopicPartition[] Partitions(params int[] partitions) =>
        [.. partitions.Select(static p => new TopicPartition("t", p))];

    private static IEnumerable<TopicPartition> Owned(JoinGroupRequest join) =>
        GroupSubscription
            .Decode(new JoinGroupResponse.Member { MemberId = "m", Metadata = join.Protocols[0].Metadata })
            .Owned.OrderBy(static p => p.Partition);
}
