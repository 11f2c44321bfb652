using RaftLog.Primitives;
using RaftLog.Raft.Tests.Harness;

namespace RaftLog.Raft.Tests;

/// <summary>Replicas that avoid leadership, throttled learners, and the leader's view of its followers.</summary>
public class WillingnessTests
{
    [Theory]
    [InlineData(Willingness.Reluctant)]
    [InlineData(Willingness.Unwilling)]
    public void A_target_that_declines_gives_the_leadership_back_at_once(Willingness willingness)
    {
        var cluster = new RaftTestCluster(3).Elect(1);
        cluster[2].Node.Willingness = willingness;

        Assert.Equal(ProposeResult.Accepted, cluster[1].Node.TransferLeadership(new NodeId(2)));
        cluster.Settle();

        Assert.False(cluster[1].Node.IsTransferring);
        Assert.Equal((true, new Term(1)), (cluster[1].Node.IsLeader, cluster[1].Node.Term));
        Assert.Equal(ProposeResult.Accepted, cluster[1].Propose("a", out _));

        // The target may have acted on the TimeoutNow, so there is no lease for the rest of the term.
        Assert.False(cluster[1].Node.TryLeaseRead(out _));
    }

    [Fact]
    public void A_late_refusal_does_not_end_a_transfer_to_another()
    {
        var cluster = new RaftTestCluster(3).Elect(1);
        cluster[2].Node.Willingness = Willingness.Unwilling;
        cluster[1].Node.TransferLeadership(new NodeId(2));
        cluster.Settle(message => message.Kind != RaftMessageKind.AppendEntriesResponse);
        var late = cluster.TakeLast(RaftMessageKind.AppendEntriesResponse, 2, 1);
        cluster.Tick(12);
        Assert.False(cluster[1].Node.IsTransferring);

        cluster.CutBoth(1, 3);
        cluster[1].Node.TransferLeadership(new NodeId(3));
        cluster.Pump();
        cluster.Give(late);

        Assert.True(cluster[1].Node.IsTransferring);
    }

    [Fact]
    public void Unwilling_replicas_never_campaign_but_still_vote()
    {
        var cluster = new RaftTestCluster(3).Elect(1);
        cluster[2].Node.Willingness = Willingness.Unwilling;
        cluster.Isolate(1);

        cluster.Tick(60);

        Assert.Equal(3, cluster.Leader!.Id.Value);
        cluster.Crash(3);
        cluster.Tick(100);
        Assert.False(cluster[2].Node.IsLeader);
        Assert.Equal(RaftRole.Follower, cluster[2].Node.Role);
    }

    [Fact]
    public void A_reluctant_replica_leads_when_no_other_replica_will()
    {
        var cluster = new RaftTestCluster(3).Elect(1);
        cluster[2].Node.Willingness = Willingness.Reluctant;
        cluster[3].Node.Willingness = Willingness.Unwilling;
        cluster.Crash(1);

        cluster.Tick(60);

        Assert.True(cluster[2].Node.IsLeader);
    }

    [Fact]
    public void A_lagging_learner_is_throttled_per_tick_and_voters_are_not()
    {
        var cluster = new RaftTestCluster(3, nonMembers: 1, configure: options =>
            options with
            {
                MaxAppendBytes = 1,
            }
        ).Elect(1);
        cluster.Cut(1, 4);
        for (var i = 0; i < 40; i++)
            cluster.Propose(1, "entry");
        cluster[1].Node.LearnerBytesPerTick = 2;
        cluster[1]
            .Node.ProposeConfiguration(new RaftConfigurationChange { AddLearners = [RaftTestCluster.MemberOf(4)] }, 0);
        cluster.Settle();
        cluster.Heal();
        cluster.Tick(2);
        Assert.True(cluster[1].Node.TryGetProgress(new NodeId(4), out var before));

        cluster.Tick(5);

        Assert.True(cluster[1].Node.TryGetProgress(new NodeId(4), out var after));
        Assert.InRange(after.MatchIndex - before.MatchIndex, 5, 15);
        Assert.Equal(cluster[1].Node.LastIndex, cluster[2].Node.LastIndex);
        cluster.Tick(60);
        Assert.Equal(cluster[1].Node.LastIndex, cluster[4].Node.LastIndex);
    }

    [Fact]
    public void A_follower_is_in_sync_if_it_has_persisted_a_recent_log_end()
    {
        var cluster = new RaftTestCluster(3, configure: options => options with { InSyncTicks = 20 }).Elect(1);
        cluster.Tick(2);
        for (var i = 0; i < 60; i++)
        {
            // Node 2 always lacks the last entry when the leader ticks; node 3 makes nothing durable.
            cluster[3].AutoFlush = false;
            cluster[2].AutoFlush = false;
            cluster.Propose(1, "a");
            cluster.Settle();
            cluster.Tick();
            cluster[2].AutoFlush = true;
            cluster[2].Flush();
            cluster.Settle();
        }

        Assert.True(cluster[1].Node.TryGetProgress(new NodeId(2), out var second));
        Assert.True(cluster[1].Node.TryGetProgress(new NodeId(3), out var third));
        Assert.Equal((true, false), (second.IsInSync, third.IsInSync));
        Assert.True(third.LagTicks > 20);
    }

    [Fact]
    public void The_committed_configuration_is_the_old_one_until_the_new_one_is_committed()
    {
        var cluster = new RaftTestCluster(3, nonMembers: 1).Elect(1);
        cluster.Isolate(1);
        cluster[1]
            .Node.ProposeConfiguration(new RaftConfigurationChange { AddLearners = [RaftTestCluster.MemberOf(4)] }, 0);
        cluster.Pump();
        Assert.Single(cluster[1].Node.Configuration.Learners);
        Assert.Empty(cluster[1].Node.CommittedConfiguration.Learners);

        cluster.Heal();
        cluster.Tick(4);

        Assert.Single(cluster[1].Node.CommittedConfiguration.Learners);
        Assert.Equal(cluster[1].Node.ConfigurationIndex, cluster[1].Node.CommittedConfigurationIndex);
    }
}
