using RaftLog.Primitives;
using RaftLog.Raft.Tests.Harness;
using RaftLog.Simulation.Consensus;

namespace RaftLog.Raft.Tests;

/// <summary>
/// Quiesced groups (ADR 0010, trap 32): conditions for quiescing, wake-up triggers, and avoiding a thundering herd.
/// </summary>
public class QuiescedGroupsTests
{
    private static readonly NodeId Leader = new(1);
    private static readonly NodeId Other = new(2);
    private static readonly Guid First = new(1, 0, 0, new byte[8]);
    private static readonly Guid Second = new(2, 0, 0, new byte[8]);

    [Fact]
    public void An_idle_group_quiesces_sends_nothing_and_wakes_on_a_proposal()
    {
        var cluster = Quiesced();
        cluster.Sent.Clear();

        cluster.Pump();
        Assert.Empty(cluster.Sent);
        Assert.False(cluster[1].Node.TryLeaseRead(out _));

        cluster.Propose(1, "a");
        cluster.Settle();
        Assert.All(cluster.Replicas, replica => Assert.False(replica.Node.IsQuiesced));
        Assert.Equal(["a"], cluster[3].AppliedTexts());
    }

    [Fact]
    public void No_replica_quiesces_while_work_is_pending_or_terms_differ()
    {
        var cluster = new RaftTestCluster(3).Elect(1);
        cluster.Tick(20);
        Assert.False(cluster[2].Node.TryQuiesce(Leader, new Term(2), new LogIndex(1)));
        Assert.False(cluster[2].Node.TryQuiesce(new NodeId(3), new Term(1), new LogIndex(1)));
        Assert.False(cluster[2].Node.TryQuiesce(Leader, new Term(1), new LogIndex(2)));

        cluster[3].AutoFlush = false;
        cluster.Propose(1, "a");
        cluster.Settle();
        Assert.False(cluster[1].Node.MayQuiesce);
        Assert.False(cluster[1].Node.TryQuiesce(Leader, new Term(1), new LogIndex(2)));
    }

    [Fact]
    public void A_leader_that_wakes_holds_no_lease_until_a_quorum_has_responded_again()
    {
        var cluster = Quiesced();
        cluster[1].Node.Wake();
        Assert.False(cluster[1].Node.TryLeaseRead(out _));

        cluster.Settle();
        Assert.True(cluster[1].Node.TryLeaseRead(out _));
    }

    [Fact]
    public void A_dead_follower_does_not_keep_its_group_awake()
    {
        var cluster = new RaftTestCluster(3).Elect(1);
        cluster.Crash(3);
        Assert.False(cluster[1].Node.MayQuiesce);

        cluster.Tick(20);

        Assert.True(cluster[1].Node.MayQuiesce);
    }

    [Fact]
    public void Followers_of_a_lost_leader_wake_and_elect_another()
    {
        var cluster = Quiesced();
        cluster.Crash(1);

        cluster[2].Node.Wake(leaderLost: true, jitterTicks: 1);
        cluster[3].Node.Wake(leaderLost: true, jitterTicks: 6);
        cluster.Tick(4);

        Assert.True(cluster[2].Node.IsLeader);
    }

    [Fact]
    public void A_leader_broker_timeout_wakes_its_groups_once_with_jitter()
    {
        var groups = Following(1000);
        for (var tick = 0; tick < 11; tick++)
            groups.Tick();
        Assert.Empty(groups.TakeWakes());

        groups.Tick();

        var wakes = groups.TakeWakes();
        Assert.Equal(1000, wakes.Select(wake => wake.Group).Distinct().Count());
        Assert.All(wakes, wake => Assert.Equal(WakeCause.LeaderLost, wake.Cause));
        Assert.True(wakes.CountBy(wake => wake.JitterTicks).Max(pair => pair.Value) < 150, "a herd");
        for (var tick = 0; tick < 50; tick++)
            groups.Tick();
        Assert.Empty(groups.TakeWakes());
    }

    [Fact]
    public void Trap_32_heartbeats_keep_only_the_groups_of_their_own_sender_asleep()
    {
        var groups = Following(10);
        groups.OnHeartbeat(Other, Second, default);

        for (var tick = 0; tick < 12; tick++)
        {
            groups.OnHeartbeat(Other, Second, default);
            groups.Tick();
        }

        Assert.Equal(10, groups.TakeWakes().Count);
        Assert.True(groups.IsAlive(Other));
        Assert.False(groups.IsAlive(Leader));
    }

    [Fact]
    public void A_new_incarnation_of_the_leaders_broker_wakes_its_groups_at_once()
    {
        var groups = Following(5);

        groups.OnHeartbeat(Leader, Second, Digest(5));

        Assert.Equal(5, groups.TakeWakes().Count(wake => wake.Cause == WakeCause.LeaderLost));
        Assert.False(groups.TryAddFollower(Leader, First, Point(0)));
    }

    [Fact]
    public void A_persistent_digest_mismatch_wakes_groups_and_a_transient_one_does_not()
    {
        var groups = Following(5);
        groups.OnHeartbeat(Leader, First, Digest(4));
        groups.OnHeartbeat(Leader, First, Digest(4));
        groups.OnHeartbeat(Leader, First, Digest(5));
        Assert.Empty(groups.TakeWakes());

        for (var beat = 0; beat < 3; beat++)
            groups.OnHeartbeat(Leader, First, Digest(4));

        Assert.Equal(5, groups.TakeWakes().Count(wake => wake.Cause == WakeCause.DigestDiffers));
        Assert.Equal(0, groups.Count);
    }

    [Fact]
    public void A_mismatch_wakes_the_followers_in_doubling_steps_until_the_digests_match()
    {
        var groups = Following(5, new QuiescenceOptions { MismatchWakes = 1, MismatchesMax = 1 });

        Assert.Equal([0], WakeAndQuiesce(Digest(4)));
        Assert.Equal([1, 2], WakeAndQuiesce(Digest(4)));
        Assert.Equal([3, 4, 0, 1], WakeAndQuiesce(Digest(4)));
        Assert.Empty(WakeAndQuiesce(Digest(5)));
        Assert.Equal([0], WakeAndQuiesce(Digest(4)));

        List<int> WakeAndQuiesce(QuiesceDigest digest)
        {
            groups.OnHeartbeat(Leader, First, digest);
            var woken = groups.TakeWakes().Select(static wake => wake.Group.Partition).ToList();
            woken.ForEach(group => groups.TryAddFollower(Leader, First, Point(group)));
            return woken;
        }
    }

    [Fact]
    public void A_digest_tells_terms_and_last_indexes_apart()
    {
        var point = Point(1);

        Assert.NotEqual(
            default(QuiesceDigest).With(point),
            default(QuiesceDigest).With(point with { Term = new Term(2) })
        );
        Assert.NotEqual(
            default(QuiesceDigest).With(point),
            default(QuiesceDigest).With(point with { LastIndex = new LogIndex(2) })
        );
        Assert.Equal(default, default(QuiesceDigest).With(point).With(Point(2)).Without(point).Without(Point(2)));
    }

    [Fact]
    public void A_followers_broker_that_dies_wakes_nothing_and_its_return_probes_once()
    {
        var groups = new QuiescedGroups(new QuiescenceOptions(), new SeededRandom(1));
        groups.OnHeartbeat(Other, First, default);
        for (var group = 0; group < 20; group++)
            groups.AddLeader(Point(group), [Other, new NodeId(3)]);
        for (var tick = 0; tick < 40; tick++)
            groups.Tick();
        Assert.Empty(groups.TakeWakes());
        Assert.Equal(Digest(20), groups.DigestTowards(Other));

        groups.OnHeartbeat(Other, First, default);
        groups.OnHeartbeat(Other, First, default);

        Assert.Equal(20, groups.TakeWakes().Count(wake => wake.Cause == WakeCause.FollowerReturned));
        Assert.Equal(default, groups.DigestTowards(Other));
        Assert.Equal(default, groups.DigestTowards(new NodeId(3)));
    }

    [Fact]
    public void Two_brokers_agree_through_any_order_of_falling_asleep_and_waking()
    {
        var random = new SeededRandom(7);
        var leader = new QuiescedGroups(new QuiescenceOptions(), new SeededRandom(1));
        var follower = Following(0);
        var woken = 0;
        for (var step = 0; step < 20_000; step++)
        {
            var point = Point(random.Next(30));
            switch (random.Next(10))
            {
                case < 3:
                    if (follower.TryAddFollower(Leader, First, point))
                        leader.AddLeader(point, [Other]);
                    break;
                case 3:
                    leader.Forget(point.Group);
                    break;
                case 4 when random.Chance(20):
                    follower.Forget(point.Group);
                    break;
                case 5:
                    leader.OnHeartbeat(Other, Second, default);
                    follower.OnHeartbeat(Leader, First, leader.DigestTowards(Other));
                    break;
                default:
                    break;
            }

            foreach (var wake in follower.TakeWakes())
            {
                woken++;
                leader.Forget(wake.Group);
            }

            leader.TakeWakes();
            leader.Validate();
            follower.Validate();
        }

        // In the steady state, either both agree on every group, or the follower is active and monitors its leaders.
        for (var beat = 0; beat < 3; beat++)
            follower.OnHeartbeat(Leader, First, leader.DigestTowards(Other));
        foreach (var wake in follower.TakeWakes())
            leader.Forget(wake.Group);
        Assert.True(follower.Count == 0 || follower.Count == leader.Count);
        Assert.True(woken > 100, $"only {woken} wakes");
    }

    private static QuiescePoint Point(int group) => new(new RaftGroupId(First, group), new Term(1), new LogIndex(1));

    private static QuiesceDigest Digest(int groups)
    {
        var digest = default(QuiesceDigest);
        for (var group = 0; group < groups; group++)
            digest = digest.With(Point(group));
        return digest;
    }

    private static QuiescedGroups Following(int count, QuiescenceOptions? options = null)
    {
        var groups = new QuiescedGroups(options ?? new QuiescenceOptions(), new SeededRandom(1));
        groups.OnHeartbeat(Leader, First, default);
        for (var group = 0; group < count; group++)
            Assert.True(groups.TryAddFollower(Leader, First, Point(group)));
        return groups;
    }

    [Fact]
    public void A_broker_known_to_be_down_wakes_its_groups_once_before_the_timeout()
    {
        var groups = Following(5);

        groups.Lose(Leader);
        groups.Lose(Leader);

        Assert.Equal(5, groups.TakeWakes().Count(wake => wake.Cause == WakeCause.LeaderLost));
        Assert.False(groups.IsAlive(Leader));
        groups.Validate();
        for (var tick = 0; tick < 40; tick++)
            groups.Tick();
        Assert.Empty(groups.TakeWakes());
    }

    private static RaftTestCluster Quiesced()
    {
        var cluster = new RaftTestCluster(3).Elect(1);
        cluster.Tick(20);
        Assert.True(cluster[1].Node.MayQuiesce);
        foreach (var id in (int[])[2, 3, 1])
        {
            Assert.True(cluster[id].Node.TryQuiesce(Leader, cluster[1].Node.Term, cluster[1].Node.LastIndex));
        }

        return cluster;
    }
}
