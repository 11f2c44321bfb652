using RaftLog.Primitives;
using RaftLog.Raft.Tests.Harness;

namespace RaftLog.Raft.Tests;

/// <summary>Two full replicas, n1 and n2, and a witness, n3 (ADR 0012).</summary>
public class WitnessTests
{
    [Fact]
    public void A_witness_never_campaigns()
    {
        var cluster = new RaftTestCluster(3, hasWitness: true);
        cluster.Crash(1);
        cluster.Crash(2);

        cluster.Tick(200);
        cluster[3].Node.Campaign();
        cluster.Settle();

        Assert.Equal((RaftRole.Follower, Term.Zero), (cluster[3].Node.Role, cluster[3].Node.Term));
        Assert.False(cluster.Sent.ContainsKey(RaftMessageKind.PreVoteRequest));
    }

    [Fact]
    public void A_witness_is_handed_no_leadership_and_declines_it()
    {
        var cluster = Ready();

        Assert.Equal(ProposeResult.ConfigurationChangeRefused, cluster[1].Node.TransferLeadership(new NodeId(3)));
        cluster.Give(cluster.From(1, RaftMessageKind.TimeoutNow, to: 3));

        Assert.True(cluster.TakeLast(RaftMessageKind.AppendEntriesResponse, 3, 1).IsFollowerRequest);
        Assert.Equal(RaftRole.Follower, cluster[3].Node.Role);
    }

    [Fact]
    public void While_copies_commit_by_themselves_a_witness_is_sent_nothing_new()
    {
        var cluster = Ready();
        var before = cluster[3].Node.LastIndex;

        for (var i = 0; i < 50; i++)
        {
            cluster.Propose(1, "a");
            cluster.Tick();
        }

        Assert.Equal(cluster[1].Node.LastIndex, cluster[1].Node.CommitIndex);
        Assert.Equal(before, cluster[3].Node.LastIndex);
    }

    [Fact]
    public void An_idle_group_sends_the_commit_index_to_its_witness_and_may_quiesce()
    {
        var cluster = Ready();
        cluster.Propose(1, "a", "b");

        cluster.Tick(20);

        Assert.Equal(cluster[1].Node.LastIndex, cluster[3].Node.CommitIndex);
        Assert.True(cluster[1].Node.MayQuiesce);
        Assert.True(cluster[3].Node.TryQuiesce(new NodeId(1), cluster[1].Node.Term, cluster[1].Node.LastIndex));
    }

    [Fact]
    public void A_busy_group_updates_its_witness_periodically()
    {
        var cluster = Ready(options => options with { InSyncTicks = 30 });
        for (var i = 0; i < 35; i++)
        {
            cluster.Propose(1, "a");
            cluster.Tick();
        }

        Assert.InRange(cluster[1].Node.LastIndex - cluster[3].Node.LastIndex, 1, 30);
    }

    [Fact]
    public void A_replica_is_out_of_sync_until_it_has_the_entries_that_the_witness_acknowledged()
    {
        var cluster = Ready();
        cluster[2].AutoFlush = false;
        cluster.Propose(1, "a");
        cluster.Tick(20);

        Assert.Equal(cluster[1].Node.LastIndex, cluster[1].Node.CommitIndex);
        Assert.True(cluster[1].Node.TryGetProgress(new NodeId(2), out var behind));
        Assert.False(behind.IsInSync);
        cluster[2].AutoFlush = true;
        cluster[2].Flush();
        cluster.Tick(8);

        Assert.True(cluster[1].Node.TryGetProgress(new NodeId(2), out var whole));
        Assert.True(whole.IsInSync);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Entries_commit_without_any_one_of_the_three(int lost)
    {
        var cluster = Ready();
        cluster.Crash(lost);
        cluster.Tick(60);
        var leader = cluster.Leader!.Id.Value;

        cluster.Propose(leader, "a");
        cluster.Tick(10);

        Assert.Equal(cluster[leader].Node.LastIndex, cluster[leader].Node.CommitIndex);
        Assert.Equal("a", cluster[leader].AppliedTexts().Last());
    }

    [Fact]
    public void A_witness_immediately_stands_in_for_a_replica_known_to_be_down()
    {
        var cluster = Ready();
        cluster.Crash(2);
        cluster[1].Node.BrokerLost(new NodeId(2));

        cluster.Propose(1, "a");
        cluster.Settle();

        Assert.Equal(cluster[1].Node.LastIndex, cluster[1].Node.CommitIndex);
    }

    [Fact]
    public void A_witness_receives_only_entries_that_a_full_replica_has_on_disk()
    {
        var cluster = Ready();
        cluster.Crash(2);
        var before = cluster[3].Node.LastIndex;
        cluster[1].AutoFlush = false;

        cluster.Propose(1, "a");
        cluster.Tick(20);
        Assert.Equal(before, cluster[3].Node.LastIndex);

        // The leader starts again without the entry, and still leads with the witness's vote.
        cluster.Crash(1, loseUnflushed: true);
        cluster.Restart(1);
        cluster[1].AutoFlush = true;
        cluster.Tick(60);
        Assert.True(cluster[1].Node.HasCommittedOwnTerm);
    }

    [Fact]
    public void A_witness_counts_towards_commits_only_until_the_replicas_catch_up()
    {
        var cluster = Ready();
        cluster.Isolate(2);
        cluster.Propose(1, "a");
        cluster.Tick(10);
        Assert.Equal(cluster[1].Node.LastIndex, cluster[3].Node.LastIndex);

        cluster.Heal();
        cluster.Tick(10);
        var before = cluster[3].Node.LastIndex;
        for (var i = 0; i < 20; i++)
        {
            cluster.Propose(1, "b");
            cluster.Tick();
        }

        Assert.Equal(before, cluster[3].Node.LastIndex);
        Assert.Equal(cluster[1].Node.LastIndex, cluster[1].Node.CommitIndex);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(5)]
    [InlineData(9)]
    [InlineData(30)]
    public void A_leader_that_dies_after_an_acknowledgement_leaves_a_copy_that_can_lead(int ticks)
    {
        var cluster = Ready();
        cluster.Tick(ticks);
        cluster.Propose(1, "a");
        while (cluster[1].Node.CommitIndex < cluster[1].Node.LastIndex)
            cluster.Deliver(cluster.Network[0]);
        cluster.Crash(1, loseUnflushed: true);

        cluster.Tick(60);

        Assert.True(cluster[2].Node.HasCommittedOwnTerm);
        Assert.Contains("a", cluster[2].AppliedTexts());
    }

    [Fact]
    public void Entries_known_only_to_the_lost_leader_and_the_witness_keep_the_other_replica_from_leading()
    {
        var cluster = Ready();
        cluster.Isolate(2);
        cluster.Propose(1, "a");
        cluster.Tick(10);
        Assert.Equal(cluster[1].Node.LastIndex, cluster[1].Node.CommitIndex);
        cluster.Crash(1);
        cluster.Heal();

        cluster.Tick(100);
        Assert.Null(cluster.Leader);

        cluster.Restart(1);
        cluster.Tick(60);
        Assert.Contains("a", cluster.Leader!.AppliedTexts());
    }

    [Fact]
    public void Entries_that_only_the_witness_still_knows_of_do_not_keep_the_copies_from_leading()
    {
        var cluster = Ready();
        cluster.Isolate(2);
        cluster.Propose(1, "a");
        cluster.Tick(10);
        cluster.Crash(1);
        cluster[1].Log.LoseFrom(cluster[1].Log.LastIndex);
        cluster[1].IsSuspectOnRestart = true;
        cluster.Heal();
        cluster.Restart(1);

        for (var i = 0; i < 100 && cluster.Leader is null; i++)
        {
            cluster.Tick(settle: false);
            cluster.Settle(message => message.Kind != RaftMessageKind.AppendEntries);
        }

        Assert.True(cluster.Leader!.Node.ElectedBySuspects);
        Assert.Throws<WitnessOvertakenException>(() => cluster.Settle());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    public void A_witness_that_committed_lost_entries_is_overtaken_and_acknowledges_no_others_in_their_place(
        int proposals
    )
    {
        var cluster = Ready();
        var kept = cluster[1].Node.LastIndex;
        cluster.Propose(1, "a", "b", "c");
        cluster.Tick(30);
        Assert.Equal(kept + 3, cluster[3].Node.CommitIndex);
        cluster.Network.Clear();
        foreach (var id in (int[])[1, 2])
        {
            cluster.Crash(id);
            cluster[id].Log.LoseFrom(kept + 1);
            cluster[id].IsSuspectOnRestart = true;
            cluster.Restart(id);
        }

        for (var i = 0; i < 200 && cluster.Leader is null; i++)
        {
            cluster.Tick(settle: false);
            cluster.Settle(message => message.Kind != RaftMessageKind.AppendEntries);
        }

        var leader = cluster.Leader!.Node;
        cluster.Isolate(3 - leader.SelfId.Value);
        cluster.Network.Clear();
        cluster.Propose(leader.SelfId.Value, [.. Enumerable.Repeat("x", proposals)]);

        Assert.Throws<WitnessOvertakenException>(() => cluster.Tick(8));
        Assert.True(leader.CommitIndex <= kept, $"{leader.CommitIndex} is committed");
    }

    [Fact]
    public void A_witness_is_never_counted_as_a_full_replica()
    {
        var cluster = Ready();
        cluster.Tick(20);

        Assert.Equal(cluster[1].Node.LastIndex, cluster[3].Node.AckableIndex);
        Assert.Equal(2, cluster[1].Node.CountVotersHolding(cluster[1].Node.LastIndex));
        Assert.Equal(2, cluster[1].Node.Configuration.SmallestVoterSet);
        Assert.True(cluster[1].Node.TryGetProgress(new NodeId(3), out var witness));
        Assert.True(witness is { IsWitness: true, IsVoter: true });
    }

    [Fact]
    public void A_witness_keeps_terms_and_no_records_whatever_it_is_sent()
    {
        var cluster = new RaftTestCluster(3, hasWitness: true);
        var message = cluster.From(1, RaftMessageKind.Heartbeat, to: 3) with { Term = new Term(2) };
        cluster.Give(message);
        cluster.Give(
            message with
            {
                Kind = RaftMessageKind.AppendEntries,
                LastIndex = new LogIndex(4),
                Sequence = 2,
            },
            Record(1, term: 1),
            Record(2, term: 1),
            Record(3, term: 1),
            Record(4, term: 2)
        );

        Assert.All(cluster[3].Log.Entries, entry =>
            Assert.Equal((EntryKind.Gap, 0, 0), (entry.Kind, entry.RecordSpan, entry.PayloadLength))
        );
        Assert.Equal("1@1 4@2", cluster[3].LogText());
        Assert.Equal(new LogIndex(4), cluster[3].Node.LastIndex);
    }

    [Fact]
    public void A_group_cannot_consist_of_witnesses_only()
    {
        var cluster = Ready();

        var change = new RaftConfigurationChange { Remove = [new NodeId(1), new NodeId(2)] };

        Assert.Equal(ProposeResult.ConfigurationChangeRefused, cluster[1].Node.ProposeConfiguration(change, 0));
    }

    private static RaftTestCluster Ready(Func<RaftOptions, RaftOptions>? configure = null)
    {
        var cluster = new RaftTestCluster(3, configure: configure, hasWitness: true).Elect(1);
        cluster.Tick(20);
        return cluster;
    }

    private static LogEntry Record(int index, int term) =>
        new()
        {
            Kind = EntryKind.Data,
            Index = new LogIndex(index),
            Term = new Term(term),
            BaseOffset = new Offset((index - 1) * 10),
            RecordSpan = 10,
            Payload = new PayloadPool(0).Copy([1, 2, 3]),
        };
}
