using System.Collections.Immutable;
using Microsoft.Extensions.Time.Testing;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Raft;
using RaftLog.Server.Cluster.Controller;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Integration;

/// <summary>The controller's automatic decisions, and the encoding of broker-to-controller requests.</summary>
public sealed class ControlTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(6);

    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void A_new_controller_gives_every_broker_a_full_session_timeout()
    {
        var sessions = Sessions();
        _time.Advance(Timeout - TimeSpan.FromMilliseconds(1));
        Assert.Null(sessions.PendingFenceChange(Broker(1)));

        _time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.True(sessions.PendingFenceChange(Broker(1)));
        Assert.Null(sessions.PendingFenceChange(Broker(1) with { IsFenced = true }));

        sessions.BeginTerm(new Term(2), new LogIndex(10));
        Assert.Null(sessions.PendingFenceChange(Broker(1)));
    }

    [Fact]
    public void A_broker_is_unfenced_when_it_heartbeats_and_has_caught_up()
    {
        var sessions = Sessions();
        var fenced = Broker(1) with { IsFenced = true };
        Assert.Null(sessions.PendingFenceChange(fenced));

        Assert.True(sessions.RecordHeartbeat(new(1), Beat(applied: 9)));
        Assert.Null(sessions.PendingFenceChange(fenced));
        Assert.True(sessions.RecordHeartbeat(new(1), Beat(applied: 10)));
        Assert.False(sessions.PendingFenceChange(fenced));

        sessions.Registered(new(1), Uuid(1), new LogIndex(20));
        Assert.True(sessions.RecordHeartbeat(new(1), Beat(applied: 19)));
        Assert.Null(sessions.PendingFenceChange(fenced));
        Assert.True(sessions.RecordHeartbeat(new(1), Beat(applied: 20)));
        Assert.False(sessions.PendingFenceChange(fenced));
    }

    [Fact]
    public void A_stopping_broker_is_fenced_at_once_and_may_rejoin_at_once()
    {
        var sessions = Sessions();
        sessions.Registered(new(1), Uuid(1), new LogIndex(10));
        Assert.False(sessions.MayRegister(new(1), Uuid(2)));

        Assert.True(sessions.RecordHeartbeat(new(1), Beat(applied: 10) with { IsStopping = true }));
        Assert.True(sessions.PendingFenceChange(Broker(1)));
        Assert.True(sessions.MayRegister(new(1), Uuid(2)));
    }

    [Fact]
    public void A_late_heartbeat_does_not_unfence_a_stopping_broker()
    {
        var sessions = Sessions();
        var fenced = Broker(1) with { IsFenced = true };

        Assert.True(sessions.RecordHeartbeat(new(1), Beat(applied: 10) with { IsStopping = true }));
        Assert.True(sessions.RecordHeartbeat(new(1), Beat(applied: 10)));
        Assert.Null(sessions.PendingFenceChange(fenced));

        sessions.Registered(new(1), Uuid(2), new LogIndex(10));
        Assert.True(sessions.RecordHeartbeat(new(1), Beat(applied: 10) with { Incarnation = Uuid(2) }));
        Assert.False(sessions.PendingFenceChange(fenced));
    }

    [Fact]
    public void Only_one_process_at_a_time_can_use_a_broker_id()
    {
        var sessions = Sessions();
        sessions.Registered(new(1), Uuid(1), new LogIndex(10));

        Assert.False(sessions.MayRegister(new(1), Uuid(2)));
        Assert.True(sessions.MayRegister(new(1), Uuid(1)));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(sessions.MayRegister(new(1), Uuid(2)));

        sessions.Registered(new(1), Uuid(2), new LogIndex(11));
        Assert.False(sessions.RecordHeartbeat(new(1), Beat(applied: 10)));
    }

    [Fact]
    public void A_registered_broker_becomes_a_learner_and_a_voter_if_it_is_meant_to_vote_and_keeps_up()
    {
        var current = RaftConfiguration.Create([Member(1), Member(2)]);
        var image = Image([1, 2, 3], voters: [1, 2, 3]);

        var learn = Assert.IsType<RaftConfigurationChange>(Next(current, image));
        Assert.Equal([Member(3)], learn.AddLearners);

        current = learn.TargetFrom(current)!;
        Assert.Null(Next(current, image, Progress(3, isInSync: false)));
        var vote = Assert.IsType<RaftConfigurationChange>(Next(current, image, Progress(3, isInSync: true)));
        Assert.Equal([Member(3)], vote.AddVoters);
        Assert.Null(Next(vote.TargetFrom(current)!, image));
    }

    [Fact]
    public void A_single_voter_grows_directly_to_three_voters_and_never_to_two()
    {
        var current = RaftConfiguration.Create([Member(1)], learners: [Member(2), Member(3), Member(4)]);
        var image = Image([1, 2, 3, 4], voters: [1, 2, 3]);

        Assert.Null(
            Next(current, image, Progress(2, isInSync: true), Progress(3, isInSync: false), Progress(4, isInSync: true))
        );
        var vote = Next(
            current,
            image,
            Progress(2, isInSync: true),
            Progress(3, isInSync: true),
            Progress(4, isInSync: true)
        )!;
        Assert.Equal([Member(2), Member(3)], vote.AddVoters);
        Assert.Equal(
            [Member(2)],
            Next(current, Image([1, 2, 3, 4], voters: [1, 2]), Progress(2, isInSync: true))!.AddVoters
        );
    }

    [Fact]
    public void A_wiped_broker_is_removed_before_it_rejoins()
    {
        var current = RaftConfiguration.Create([Member(1), Member(2), new Member(new(3), Uuid(33))]);
        var image = Image([1, 2, 3], voters: [1, 2, 3]);

        var change = Assert.IsType<RaftConfigurationChange>(Next(current, image));

        Assert.Equal([new NodeId(3)], change.Remove);
        Assert.Empty(change.AddLearners);
        Assert.Equal([Member(3)], Next(change.TargetFrom(current)!, image)!.AddLearners);
    }

    [Fact]
    public void An_unregistered_broker_leaves_and_a_joining_voter_does_not()
    {
        Assert.Equal(
            [new NodeId(4)],
            Next(RaftConfiguration.Create([Member(1)], learners: [Member(4)]), Image([1], voters: [1]))!.Remove
        );
        Assert.Null(Next(RaftConfiguration.Create([Member(1), Member(2)]), Image([1], voters: [1, 2])));
    }

    [Fact]
    public void The_last_other_voter_is_demoted_if_the_leader_is_the_only_intended_voter()
    {
        var demote = Next(RaftConfiguration.Create([Member(1), Member(2)]), Image([1, 2], voters: [1]));

        Assert.Equal([new NodeId(2)], demote?.Remove);
    }

    [Fact]
    public void An_unwanted_voter_is_demoted_unless_no_other_broker_can_vote()
    {
        var demote = Next(RaftConfiguration.Create([Member(1), Member(2)]), Image([1, 2], voters: [2]))!;
        Assert.Equal([new NodeId(1)], demote.Remove);
        Assert.Equal([Member(1)], demote.AddLearners);
        Assert.Null(
            Next(
                RaftConfiguration.Create([Member(1)], learners: [Member(2)]),
                Image([1, 2], voters: [2]),
                Progress(2, isInSync: false)
            )
        );
    }

    [Fact]
    public void A_voter_stays_while_the_others_have_no_majority_and_new_brokers_still_join()
    {
        var current = RaftConfiguration.Create([Member(1), Member(2), Member(3)]);
        var down = Progress(3, isInSync: false) with { IsActive = false };

        Assert.Null(Next(current, Image([1, 2, 3], voters: [1, 3]), down));
        Assert.Equal([Member(4)], Next(current, Image([1, 3, 4], voters: [1, 3]), down)!.AddLearners);
        Assert.Equal([new NodeId(2)], Next(current, Image([1, 2, 3], voters: [1, 3]))!.Remove);
        Assert.Equal([new NodeId(3)], Next(current, Image([1, 2, 3], voters: [2]), down)!.Remove);
    }

    [Fact]
    public void A_voter_stays_until_the_remaining_voters_have_acknowledged_the_decision()
    {
        var current = RaftConfiguration.Create([Member(1), Member(2), Member(3)]);
        var justDied = Progress(3, isInSync: true) with { MatchIndex = new LogIndex(4) };

        Assert.Null(Next(current, Image([1, 2, 3], voters: [1, 3]), justDied));
    }

    [Fact]
    public void Nothing_is_changed_while_a_change_is_under_way() =>
        Assert.Null(
            Next(
                RaftConfiguration.Create([Member(1), Member(2)], outgoing: [Member(1)]),
                Image([1, 2, 3], voters: [1, 2, 3])
            )
        );

    [Fact]
    public void Broker_requests_round_trip_and_every_truncation_is_rejected()
    {
        ImmutableArray<PartitionReportRow> rows =
        [
            new(
                new RaftGroupId(Uuid(9), 3),
                new Term(7),
                [new(1), new(2)],
                [new(new(1), Uuid(1))],
                [new(new(4), Uuid(4))],
                new LogIndex(99),
                Number: 5
            ),
            new(new RaftGroupId(Uuid(8), 0), new Term(1), [], [], [], LogIndex.Zero, Number: 1),
        ];
        RoundTrip(PartitionReportsCodec.Encode(rows), b =>
            PartitionReportsCodec.Encode(PartitionReportsCodec.Decode(b))
        );
        RoundTrip(Beat(applied: 5).Encode(), b => BrokerHeartbeatMessage.Decode(b).Encode());
        RoundTrip(ResultCodec.Encode(new(ErrorCode.InvalidRegistration, "why")), b =>
            ResultCodec.Encode(ResultCodec.Decode(b))
        );
        RoundTrip(ProducerIdBlockCodec.Encode(new(ErrorCode.None, 1000, 1000)), b =>
            ProducerIdBlockCodec.Encode(ProducerIdBlockCodec.Decode(b))
        );
        RoundTrip(TopicNamesCodec.Encode(["a", "b"]), b => TopicNamesCodec.Encode(TopicNamesCodec.Decode(b)));
        RoundTrip(TopicIdsCodec.Encode([Uuid(1), Uuid(2)]), b => TopicIdsCodec.Encode(TopicIdsCodec.Decode(b)));
        RoundTrip(
            CreatedTopicsCodec.Encode([
                new CreateTopicResult
                {
                    Name = "t",
                    TopicId = Uuid(3),
                    Partitions = 3,
                    ReplicationFactor = 2,
                    Message = "m",
                },
            ]),
            b => CreatedTopicsCodec.Encode(CreatedTopicsCodec.Decode(b))
        );
        var registration = new RegistrationRequest(Uuid(5), Broker(1));
        Assert.Equivalent(registration, RegistrationRequest.Decode(registration.Encode()), strict: true);
    }

    [Fact]
    public void A_heartbeat_carries_its_time_and_its_hold()
    {
        var beat = Beat(applied: 5);
        var bytes = (
            beat with
            {
                Clock = DateTimeOffset.UnixEpoch.AddMilliseconds(77),
                HoldsFormatLevel = true,
            }
        ).Encode();

        Assert.Equal(77, BrokerHeartbeatMessage.Decode(bytes).Clock.ToUnixTimeMilliseconds());
        Assert.True(BrokerHeartbeatMessage.Decode(bytes).HoldsFormatLevel);
    }

    [Fact]
    public void Clock_skew_above_a_minute_is_logged_once_per_occurrence()
    {
        using var log = new RecordedLog();
        var clocks = new BrokerClocks(_time, Timeout, log.CreateLogger("test"));
        int Said() =>
            log.Lines.Count(line =>
                line.Contains("the clocks of brokers 2 and 3 differ by 80 s", StringComparison.Ordinal)
            );

        Beat(seconds: 20, ahead: 40, behind: -40);
        Assert.Equal((1, TimeSpan.FromSeconds(80)), (Said(), clocks.Skew));
        Beat(seconds: 20, ahead: 0, behind: 0);
        Assert.Equal((1, TimeSpan.Zero), (Said(), clocks.Skew));
        Beat(seconds: 20, ahead: 40, behind: -40);
        Assert.Equal(2, Said());

        // A broker that is no longer the controller receives no heartbeats.
        _time.Advance(Timeout * 2);
        Assert.Equal(TimeSpan.Zero, clocks.Skew);

        void Beat(int seconds, int ahead, int behind)
        {
            for (var i = 0; i < seconds; i++)
            {
                clocks.RecordClock(new(1), _time.GetUtcNow());
                clocks.RecordClock(new(2), _time.GetUtcNow().AddSeconds(ahead));
                clocks.RecordClock(new(3), _time.GetUtcNow().AddSeconds(behind));
                _time.Advance(TimeSpan.FromSeconds(1));
            }
        }
    }

    [Fact]
    public void A_delayed_heartbeat_is_not_clock_skew()
    {
        using var log = new RecordedLog();
        var clocks = new BrokerClocks(_time, Timeout, log.CreateLogger("test"));
        clocks.RecordClock(new(1), _time.GetUtcNow());

        clocks.RecordClock(new(2), _time.GetUtcNow().AddMinutes(-5));
        _time.Advance(TimeSpan.FromMilliseconds(500));
        clocks.RecordClock(new(2), _time.GetUtcNow());
        _time.Advance(Timeout);
        clocks.RecordClock(new(2), _time.GetUtcNow());

        Assert.Empty(log.Lines);
    }

    [Fact]
    public void A_list_count_beyond_the_message_size_is_rejected_before_allocation() =>
        Assert.Throws<MalformedMessageException>(() =>
            TopicIdsCodec.Decode(new byte[] { 0xFF, 0xFF, 0xFF, 0xFF, 0x0F })
        );

    private static void RoundTrip(ReadOnlyMemory<byte> bytes, Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> again)
    {
        Assert.Equal(bytes.ToArray(), again(bytes).ToArray());
        for (var length = 0; length < bytes.Length; length++)
        {
            var cut = bytes[..length];
            Assert.Throws<MalformedMessageException>(() => again(cut));
        }
    }

    private BrokerSessions Sessions()
    {
        var sessions = new BrokerSessions(_time, Timeout);
        sessions.BeginTerm(new Term(1), new LogIndex(10));
        return sessions;
    }

    /// <summary>Voters that are not among <paramref name="members"/> are healthy.</summary>
    private static RaftConfigurationChange? Next(
        RaftConfiguration current,
        MetadataImage image,
        params PeerProgress[] members
    ) =>
        MetadataMembership.NextChange(
            current,
            image,
            [
                .. members.UnionBy(
                    current.Voters.Select(static voter => Progress(voter.Node.Value, isInSync: true)),
                    static m => m.Member
                ),
            ],
            new NodeId(1)
        );

    private static PeerProgress Progress(int node, bool isInSync) =>
        new(
            Member(node),
            IsVoter: false,
            new LogIndex(5),
            new LogIndex(5),
            IsActive: true,
            isInSync,
            IsReceivingSnapshot: false,
            LostAcknowledgedTail: false,
            LagTicks: 0
        );

    private static MetadataImage Image(int[] brokers, int[] voters)
    {
        var machine = new MetadataMachine(
            new ConfigLookup(new NodeId(1), StaticConfigs.Create(new Dictionary<string, string>(), out _))
        );
        machine.Replay(machine.DecideForm([.. voters]).Records);
        foreach (var id in brokers)
            machine.Replay(machine.DecideRegisterBroker(Broker(id)).Records);
        return machine.Image;
    }

    private static BrokerHeartbeatMessage Beat(long applied) =>
        new(Uuid(1), Uuid(1), new LogIndex(applied), IsStopping: false);

    private static BrokerImage Broker(int id) =>
        new()
        {
            Id = new NodeId(id),
            NodeUuid = Uuid(id),
            Endpoints = [new BrokerEndpoint("external", "localhost", 9092, "PLAINTEXT")],
            FormatLevelMin = ClusterFeatures.FormatLevelMin,
            FormatLevelMax = ClusterFeatures.FormatLevelMax,
        };

    private static Member Member(int id) => new(new NodeId(id), Uuid(id));

    private static Guid Uuid(int number) => new(number, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0);
}
