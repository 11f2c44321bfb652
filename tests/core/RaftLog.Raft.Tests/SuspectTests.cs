using RaftLog.Primitives;
using RaftLog.Raft.Tests.Harness;

namespace RaftLog.Raft.Tests;

/// <summary>
/// Replicas that may have lost acknowledged entries, after a reboot in memory mode or a lost fsync (trap 20, D5).
/// </summary>
public class SuspectTests
{
    private static readonly LogPosition FirstEntry = new(new Term(1), new LogIndex(1));

    [Fact]
    public void Trap_20_a_follower_that_lost_an_acknowledged_tail_is_found_out_and_refilled()
    {
        var cluster = WithLostTail();

        Assert.True(cluster[1].Node.TryGetProgress(new NodeId(3), out var lost));
        Assert.True(lost.LostAcknowledgedTail);
        Assert.False(lost.IsInSync);

        // The follower is marked suspect and refilled. It is clean once it durably has the leader's entries.
        cluster.Tick(2, settle: false);
        cluster[3].AutoFlush = false;
        cluster.Deliver(cluster.Network.First(packet => packet.Message.To.Value == 3 && packet.Message.Suspect));
        Assert.True(cluster[3].Node.IsSuspect);
        cluster.Tick(8);
        Assert.True(cluster[3].Node.IsSuspect);
        cluster[3].AutoFlush = true;
        cluster[3].Flush();
        cluster.Tick(8);
        Assert.False(cluster[3].Node.IsSuspect);
        Assert.Equal(cluster[1].LogText(), cluster[3].LogText());
        Assert.True(cluster[1].Node.TryGetProgress(new NodeId(3), out var refilled));
        Assert.False(refilled.LostAcknowledgedTail);
    }

    [Fact]
    public void A_late_report_of_a_lost_tail_does_not_make_a_replica_suspect_again()
    {
        var cluster = WithLostTail();
        cluster.Tick(2, settle: false);
        var late = cluster.To(3).First(message => message.Kind == RaftMessageKind.Heartbeat && message.Suspect);
        cluster.Tick(16);
        Assert.False(cluster[3].Node.IsSuspect);

        cluster.Give(late);

        Assert.False(cluster[3].Node.IsSuspect);
    }

    [Fact]
    public void A_crash_that_loses_an_unflushed_tail_is_no_reason_for_suspicion()
    {
        var cluster = new RaftTestCluster(3).Elect(1);
        cluster[3].AutoFlush = false;
        cluster.Propose(1, "a", "b");
        cluster.Settle();
        cluster.Tick(4);
        Assert.True(cluster[1].Node.TryGetProgress(new NodeId(3), out var before));
        Assert.Equal((new LogIndex(3), new LogIndex(1)), (before.MatchIndex, before.AckableIndex));

        cluster.Crash(3, loseUnflushed: true);
        cluster.Restart(3);
        cluster[3].AutoFlush = true;
        cluster.Tick(8);

        Assert.True(cluster[1].Node.TryGetProgress(new NodeId(3), out var after));
        Assert.False(after.LostAcknowledgedTail);
        Assert.Equal(new LogIndex(3), after.AckableIndex);
    }

    [Fact]
    public void A_suspect_vote_does_not_count_towards_a_majority()
    {
        var cluster = Restarted(suspects: [2], down: [3]);

        cluster.Tick(100);

        Assert.Null(cluster.Leader);
    }

    [Fact]
    public void A_clean_majority_elects_in_spite_of_a_suspect_and_refills_it()
    {
        var cluster = Restarted(suspects: [2], down: []);

        cluster.Tick(60);

        Assert.NotNull(cluster.Leader);
        Assert.False(cluster.Leader.Node.ElectedBySuspects);
        Assert.All(cluster.Replicas, replica => Assert.False(replica.Node.IsSuspect));
    }

    [Fact]
    public void Without_a_clean_majority_all_voters_are_consulted_the_best_log_wins_and_the_risk_is_reported()
    {
        var cluster = Restarted(suspects: [1, 2, 3], down: []);
        cluster[1].Log.LoseFrom(new LogIndex(3));
        cluster[3].Log.LoseFrom(new LogIndex(2));
        foreach (var id in (int[])[1, 3])
        {
            cluster.Crash(id);
            cluster.Restart(id);
        }

        cluster.Tick(120);

        Assert.True(cluster[2].Node.IsLeader);
        Assert.True(cluster[2].Node.ElectedBySuspects);
        Assert.Equal(["a", "b"], cluster[1].AppliedTexts());
        Assert.All(cluster.Replicas, replica => Assert.False(replica.Node.IsSuspect));
    }

    [Fact]
    public void Suspects_do_not_elect_while_one_voter_is_missing()
    {
        var cluster = Restarted(suspects: [1, 2], down: [3]);

        cluster.Tick(120);

        Assert.Null(cluster.Leader);
    }

    [Fact]
    public void A_refilling_replica_does_not_elect_itself()
    {
        // Refilling replays old configurations. In this one, the replica is the only voter.
        var cluster = new RaftTestCluster(1).Elect(1);
        cluster[1].IsRefillingOnRestart = true;
        cluster.Crash(1);
        cluster.Restart(1);
        cluster.Tick(120);

        Assert.Equal((RaftRole.Follower, true), (cluster[1].Node.Role, cluster[1].Node.IsRefilling));
        Assert.True(cluster[1].Node.IsSuspect);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_log_that_went_back_to_before_its_leader_voted_does_not_stand_alone(bool hasStaleFloor)
    {
        var cluster = new RaftTestCluster(voters: 1, nonMembers: 2).Elect(1);
        cluster[1]
            .Node.ProposeConfiguration(
                new() { AddVoters = [RaftTestCluster.MemberOf(2), RaftTestCluster.MemberOf(3)] },
                appendTimeMs: 0
            );
        cluster.Settle();
        cluster.Crash(1);
        cluster.Tick(120);
        Assert.NotNull(cluster.Leader);
        cluster[1].Log.LoseFrom(new LogIndex(2));
        (cluster[1].IsSuspectOnRestart, cluster[1].ElectionFloorOnRestart) = (true, hasStaleFloor ? FirstEntry : null);
        cluster.Restart(1);
        Assert.Equal("voters(1)", cluster[1].Node.Configuration.ToString());

        // The replica gets only heartbeats, so it remains the only voter in its own configuration.
        cluster.Tick(2, settle: false);
        cluster.Settle(message => message.Kind == RaftMessageKind.Heartbeat || message.To.Value != 1);
        cluster.Isolate(1);
        cluster.Tick(120);
        Assert.Equal((RaftRole.Follower, true), (cluster[1].Node.Role, cluster[1].Node.IsRefilling));

        cluster.Heal();
        cluster.Tick(60);
        Assert.False(cluster[1].Node.IsSuspect || cluster[1].Node.IsRefilling);
        Assert.Equal(cluster.Leader.LogText(), cluster[1].LogText());
    }

    [Fact]
    public void A_departing_leader_is_not_evidence_of_a_missed_membership_change()
    {
        var cluster = new RaftTestCluster(4).Elect(1);
        cluster.Crash(4);
        (cluster[4].IsSuspectOnRestart, cluster[4].AutoFlush) = (true, false);
        cluster.Restart(4);

        cluster[1].Node.ProposeConfiguration(new() { Remove = [new NodeId(1)] }, appendTimeMs: 0);
        cluster.Settle();

        Assert.Equal("voters(2,3,4)", cluster[4].Node.Configuration.ToString());
        Assert.Equal((true, false), (cluster[4].Node.IsSuspect, cluster[4].Node.IsRefilling));
    }

    [Fact]
    public void One_clean_one_suspect_and_one_refilling_voter_elect_a_leader()
    {
        var cluster = Restarted(suspects: [2], down: [3]);
        RestartEmpty(cluster, 3);

        cluster.Tick(120);

        Assert.True(cluster.Leader?.Node.ElectedBySuspects);
        Assert.Equal(["a", "b"], cluster[3].AppliedTexts());
        Assert.All(cluster.Replicas, replica => Assert.False(replica.Node.IsSuspect));
    }

    [Fact]
    public void One_of_two_voters_leads_without_loss_when_the_other_lost_its_log()
    {
        var cluster = new RaftTestCluster(2).Elect(1);
        cluster.Propose(1, "a", "b");
        cluster.Settle();
        cluster.Crash(1);
        RestartEmpty(cluster, 1);

        cluster.Tick(120);

        Assert.Equal((true, false), (cluster[2].Node.IsLeader, cluster[2].Node.ElectedBySuspects));
        Assert.Equal(["a", "b"], cluster[1].AppliedTexts());
        Assert.False(cluster[1].Node.IsRefilling);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_refilling_majority_does_not_elect_a_replica_that_missed_a_membership_change(bool hasFloor)
    {
        var cluster = new RaftTestCluster(voters: 3, nonMembers: 2).Elect(2);
        cluster.Isolate(1);
        cluster[2]
            .Node.ProposeConfiguration(
                new() { AddVoters = [RaftTestCluster.MemberOf(4), RaftTestCluster.MemberOf(5)] },
                appendTimeMs: 0
            );
        cluster.Tick(8);
        Assert.Equal("voters(1,2,3,4,5)", cluster[4].Node.Configuration.ToString());
        var floor = hasFloor
            ? new LogPosition(cluster[2].Node.Term, cluster[2].Node.ConfigurationIndex)
            : (LogPosition?)null;
        foreach (var id in (int[])[2, 3, 4, 5])
            cluster.Crash(id);
        cluster.Network.Clear();
        RestartEmpty(cluster, 2, floor);
        RestartEmpty(cluster, 3, floor);

        cluster.Heal();
        cluster.Tick(120);

        Assert.Null(cluster.Leader);
    }

    [Fact]
    public void A_refilling_majority_elects_the_replica_that_reaches_its_floor()
    {
        var cluster = Restarted(suspects: [], down: [2, 3]);
        RestartEmpty(cluster, 2, FirstEntry);
        RestartEmpty(cluster, 3, FirstEntry);

        cluster.Tick(120);

        Assert.True(cluster[1].Node.ElectedBySuspects);
        Assert.Equal(["a", "b"], cluster[3].AppliedTexts());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_refilling_voter_with_the_best_log_is_elected(bool hasFloor)
    {
        var cluster = Restarted(suspects: [1, 2], down: [1, 2, 3]);
        cluster[1].Log.LoseFrom(new LogIndex(2));
        cluster[2].Log.LoseFrom(new LogIndex(2));
        (cluster[3].IsRefillingOnRestart, cluster[3].ElectionFloorOnRestart) = (true, hasFloor ? FirstEntry : null);
        foreach (var id in (int[])[1, 2, 3])
            cluster.Restart(id);

        cluster.Tick(120);

        Assert.True(cluster[3].Node.IsLeader);
        Assert.Equal(["a", "b"], cluster[1].AppliedTexts());
        Assert.All(cluster.Replicas, replica => Assert.False(replica.Node.IsSuspect));
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public void An_outdated_and_a_refilling_voter_elect_a_log_only_if_it_reaches_the_term_of_their_floor(
        int term,
        bool isElected
    )
    {
        var cluster = Restarted(suspects: [2], down: [2, 3]);
        var floor = new LogPosition(new Term(term), new LogIndex(2));
        cluster[2].Log.LoseFrom(new LogIndex(2));
        (cluster[2].MissedConfigurationOnRestart, cluster[2].ElectionFloorOnRestart) = (floor.Index, floor);
        cluster.Restart(2);
        RestartEmpty(cluster, 3, floor);

        cluster.Tick(120);

        Assert.Equal(isElected, cluster.Leader is not null);
    }

    [Theory]
    [InlineData(1, 3, true)]
    [InlineData(1, 4, false)]
    [InlineData(2, 2, false)]
    [InlineData(2, 0, true)]
    public void Suspects_whose_logs_lack_the_reported_configuration_elect_no_leader(
        int epoch,
        long configurationIndex,
        bool isElected
    )
    {
        var cluster = Restarted(suspects: [1, 2, 3], down: [1, 2, 3]);
        foreach (var id in (int[])[1, 2, 3])
        {
            cluster[id].ElectionFloorOnRestart = new LogPosition(new Term(epoch), new LogIndex(configurationIndex));
            cluster.Restart(id);
        }

        cluster.Tick(120);

        Assert.Equal(isElected, cluster.Leader is not null);
    }

    [Fact]
    public void The_floor_rises_with_a_committed_membership_change()
    {
        var cluster = Restarted(suspects: [], down: [3]);
        RestartEmpty(cluster, 3, FirstEntry);
        cluster.Tick(120);
        var leader = cluster.Leader!.Node;

        leader.ProposeConfiguration(new() { AddLearners = [RaftTestCluster.MemberOf(4)] }, appendTimeMs: 0);
        cluster.Tick(8);

        Assert.Equal(new LogPosition(leader.Term, leader.ConfigurationIndex), cluster[3].Node.ElectionFloor);
    }

    [Fact]
    public void A_restored_voter_that_missed_a_membership_change_does_not_vouch_beside_a_refilling_one()
    {
        // The candidate's log reaches the index of the change, as the uncommitted tail of a deposed leader may.
        var cluster = Restarted(suspects: [2], down: [2, 3]);
        cluster[2].MissedConfigurationOnRestart = new LogIndex(2);
        cluster.Restart(2);
        RestartEmpty(cluster, 3);

        cluster.Tick(120);

        Assert.Null(cluster.Leader);
    }

    [Fact]
    public void A_refilling_vote_is_a_rejection_to_a_candidate_that_ignores_the_urgent_bit()
    {
        var cluster = Restarted(suspects: [], down: [3]);
        RestartEmpty(cluster, 3);
        cluster.ForgetLeader(3);

        cluster.Give(
            RaftTestCluster.Compose(RaftMessageKind.PreVoteRequest, from: 1, to: 3, term: 1) with
            {
                CampaignTerm = new Term(2),
            }
        );

        Assert.True(
            cluster.TakeLast(RaftMessageKind.PreVoteResponse, from: 3, to: 1).Vote
                is VoteResult.GrantedByRefilling
                    or VoteResult.GrantedByRefillingWithFloor
        );
    }

    [Fact]
    public void A_leader_keeps_its_leadership_while_no_successor_can_be_elected()
    {
        var cluster = new RaftTestCluster(3).Elect(1);
        cluster.Crash(3);
        cluster.Crash(2);
        cluster[2].IsSuspectOnRestart = true;
        cluster.Restart(2);
        cluster[2].AutoFlush = false;
        cluster.Propose(1, "a");
        cluster.Tick(30);
        Assert.True(cluster[2].Node.IsSuspect);

        Assert.Equal(ProposeResult.Accepted, cluster[1].Node.TransferLeadership(new NodeId(2)));
        cluster.Tick(60);

        Assert.Equal((true, new Term(1)), (cluster[1].Node.IsLeader, cluster[1].Node.Term));
    }

    [Fact]
    public void A_suspect_witness_does_not_become_refilling_under_a_leader_that_was_no_first_voter()
    {
        var cluster = new RaftTestCluster(voters: 3, nonMembers: 1, hasWitness: true).Elect(1);
        cluster.Crash(3);
        cluster[3].IsSuspectOnRestart = true;
        cluster.Restart(3);

        cluster.Give(
            RaftTestCluster.Compose(RaftMessageKind.Heartbeat, from: 4, to: 3, term: 2) with
            {
                ToReplica = cluster[3].Node.ReplicaUuid,
                Sequence = 1,
            }
        );

        Assert.Equal(
            (new NodeId(4), true, false),
            (cluster[3].Node.LeaderId, cluster[3].Node.IsSuspect, cluster[3].Node.IsRefilling)
        );
    }

    [Fact]
    public void A_learner_that_committed_what_suspects_lost_stops_instead_of_joining_two_histories()
    {
        var cluster = new RaftTestCluster(3);
        for (var sent = 0; sent < 2; sent++)
        {
            // The first message of a term counts as a probe.
            cluster.Append(1, 3, term: 1, prev: (0, 0), commit: 3, 1, 1, 1);
            cluster.Settle();
        }

        Assert.Equal(new LogIndex(3), cluster[3].Node.CommitIndex);

        // The leader of term 3 was elected without entry 3, and wrote another in its place.
        cluster.Append(2, 3, term: 3, prev: (2, 1), commit: 2);
        cluster.Settle();
        Assert.Throws<InvariantBrokenException>(() => cluster.Append(2, 3, term: 3, prev: (2, 1), commit: 2, 3, 3));
    }

    [Fact]
    public void A_learner_that_trimmed_what_suspects_lost_stops_before_it_acknowledges_what_it_does_not_hold()
    {
        var cluster = new RaftTestCluster(3);
        for (var sent = 0; sent < 2; sent++)
            cluster.Append(1, 3, term: 1, prev: (0, 0), commit: 5, 1, 1, 1, 1, 1);
        cluster.Settle();
        cluster[3].Log.TrimTo(new LogIndex(5));

        // The leader of term 3 was elected with entries 1 and 2 only. Its entry 3 is in this log's trimmed prefix, and
        // cannot be compared.
        cluster.Append(2, 3, term: 3, prev: (2, 1), commit: 2);
        cluster.Settle();
        Assert.Throws<InvariantBrokenException>(() => cluster.Append(2, 3, term: 3, prev: (2, 1), commit: 2, 3));
    }

    private static void RestartEmpty(RaftTestCluster cluster, int id, LogPosition? floor = null)
    {
        cluster[id].ElectionFloorOnRestart = floor;
        cluster[id].Log.LoseFrom(new LogIndex(1));
        cluster[id].IsRefillingOnRestart = true;
        cluster.Restart(id);
    }

    private static RaftTestCluster Restarted(int[] suspects, int[] down)
    {
        var cluster = new RaftTestCluster(3).Elect(1);
        cluster.Propose(1, "a", "b");
        cluster.Settle();
        foreach (var id in (int[])[1, 2, 3])
        {
            cluster.Crash(id);
            cluster[id].IsSuspectOnRestart = suspects.Contains(id);
            if (!down.Contains(id))
                cluster.Restart(id);
        }

        cluster.Network.Clear();
        return cluster;
    }

    /// <summary>Node 3 has lost acknowledged entries, and its responses show the loss.</summary>
    private static RaftTestCluster WithLostTail()
    {
        var cluster = new RaftTestCluster(3).Elect(1);
        cluster.Propose(1, "a", "b", "c");
        cluster.Settle();
        cluster.Crash(3);
        cluster[3].Log.LoseFrom(new LogIndex(2));
        cluster.Restart(3);
        cluster.Tick(2, settle: false);
        cluster.Settle(message => message.To.Value != 3 || message.Kind == RaftMessageKind.Heartbeat);
        return cluster;
    }
}
