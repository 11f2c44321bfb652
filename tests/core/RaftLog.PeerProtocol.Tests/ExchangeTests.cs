using RaftLog.PeerProtocol.Tests.Support;

namespace RaftLog.PeerProtocol.Tests;

/// <summary>Two transports over loopback: every kind of message arrives unchanged.</summary>
public class ExchangeTests
{
    private static readonly RaftGroupId Group = new(new Guid("11111111-2222-3333-4444-555555555555"), 7);

    private static RaftConfiguration Configuration =>
        new()
        {
            Voters =
            [
                new Member(new NodeId(1), new Guid(1, 0, 0, new byte[8])),
                new Member(new NodeId(2), new Guid(2, 0, 0, new byte[8])),
            ],
        };

    [Fact]
    public async Task Every_kind_of_message_arrives_with_every_field()
    {
        await using var a = await TestPeer.StartAsync(1);
        await using var b = await TestPeer.StartAsync(2);
        await TestPeer.ConnectAsync(a, b);
        var log = new FakeLog(a.Options.Payloads, 100);

        var kinds = Enum.GetValues<RaftMessageKind>()
            .Where(static kind => kind is not (RaftMessageKind.None or RaftMessageKind.AppendEntries))
            .ToArray();
        foreach (var kind in kinds)
        {
            var chunk = kind == RaftMessageKind.InstallSnapshot ? a.Options.Payloads.Copy(new byte[20_000]) : null;
            a.Transport.Send(Group, Full(a, b, kind) with { Chunk = chunk }, log);
            chunk?.Release();
        }

        a.Transport.Send(Group, FakeLog.Append(a, b, 0, 3, sequence: 9), log);
        await b.UntilReceivedAsync(kinds.Length + 1);

        foreach (var kind in kinds)
        {
            var got = b.Received.Single(received => received.Message.Kind == kind);
            Assert.Equal(Group, got.Group);
            Assert.Equal(Full(a, b, kind), got.Message with { Snapshot = Full(a, b, kind).Snapshot });
            Assert.Equal(
                Full(a, b, kind).Snapshot!.Configuration.ToBytes(),
                got.Message.Snapshot!.Configuration.ToBytes()
            );
            Assert.Equal(kind == RaftMessageKind.InstallSnapshot ? new string('0', 40_000) : null, got.Chunk);
        }

        var append = b.Received.Single(static received => received.Message.Kind == RaftMessageKind.AppendEntries);
        Assert.Equal(FakeLog.Append(a, b, 0, 3, sequence: 9), append.Message);
        Assert.Equal([1, 2, 3], append.Entries.Select(static entry => entry.Index.Value));
        Assert.Equal(3, append.Payloads.Length);
        Assert.All(append.Payloads, static payload => Assert.Equal(200, payload.Length));
    }

    [Fact]
    public async Task Heartbeats_and_quiesce_messages_carry_the_sender_incarnation()
    {
        await using var a = await TestPeer.StartAsync(1);
        await using var b = await TestPeer.StartAsync(2);
        await TestPeer.ConnectAsync(a, b);
        var point = new QuiescePoint(Group, new Term(4), new LogIndex(99));

        a.Transport.SendHeartbeat(b.Node, new NodeHeartbeat(new QuiesceDigest(3, 0xFEDCBA9876543210)));
        a.Transport.SendQuiesce(b.Node, QuiesceStep.Offer, point);
        await b.Pulse.UntilAsync(() => b.Heartbeats.Length > 0 && b.Steps.Length > 0, "heartbeat and step");

        Assert.Equal((a.Node, a.Options.Incarnation, new QuiesceDigest(3, 0xFEDCBA9876543210)), b.Heartbeats[0]);
        Assert.Equal((a.Node, a.Options.Incarnation, QuiesceStep.Offer, point), b.Steps[0]);
    }

    [Fact]
    public async Task A_call_gets_a_response_and_its_handler_knows_the_caller()
    {
        await using var a = await TestPeer.StartAsync(1);
        await using var b = await TestPeer.StartAsync(2);
        await TestPeer.ConnectAsync(a, b);
        PeerIdentity? asker = null;
        b.OnCall = (from, kind, request, _) =>
        {
            asker = from;
            return ValueTask.FromResult<ReadOnlyMemory<byte>>(new byte[] { kind, (byte)request.Length });
        };

        var response = await a.Transport.CallAsync(b.Node, 42, new byte[17], TestContext.Current.CancellationToken);

        Assert.Equal([42, 17], response.ToArray());
        Assert.Equal(new PeerIdentity(a.Node, a.Options.NodeUuid, a.Options.Incarnation, "test"), asker);
    }

    private static RaftMessage Full(TestPeer from, TestPeer to, RaftMessageKind kind) =>
        new()
        {
            Kind = kind,
            From = from.Node,
            To = to.Node,
            FromReplica = from.Options.NodeUuid,
            ToReplica = to.Options.NodeUuid,
            Term = new Term(5),
            CampaignTerm = new Term(6),
            PrevIndex = new LogIndex(100),
            PrevTerm = new Term(4),
            LastIndex = new LogIndex(200),
            LastTerm = new Term(5),
            CommitIndex = new LogIndex(90),
            MatchIndex = new LogIndex(110),
            AckableIndex = new LogIndex(105),
            HintIndex = new LogIndex(50),
            HintTerm = new Term(3),
            Sequence = 77,
            ReadId = 88,
            Rejected = true,
            Urgent = true,
            Suspect = true,
            SuspectNonce = -5,
            Snapshot = new SnapshotDescriptor(new LogIndex(60), new Term(2), new Offset(55), Configuration, 40_000),
            SnapshotOffset = 20_000,
            SnapshotLength = 20_000,
            SnapshotDone = true,
        };
}
