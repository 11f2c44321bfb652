using RaftLog.PeerProtocol.Tests.Support;
using RaftLog.PeerProtocol.Wire;

namespace RaftLog.PeerProtocol.Tests.Wire;

/// <summary>Every frame is written and read as docs/internals/replication-protocol.md says, bit by bit.</summary>
public class GoldenFrameTests
{
    private static RaftMessage Vote =>
        new()
        {
            Kind = RaftMessageKind.VoteRequest,
            From = Frames.From,
            To = Frames.To,
            FromReplica = Frames.ReplicaA,
            ToReplica = Frames.ReplicaB,
            Term = new Term(5),
            CampaignTerm = new Term(6),
            LastIndex = new LogIndex(200),
            LastTerm = new Term(5),
            Urgent = true,
        };

    private static RaftMessage Append =>
        new()
        {
            Kind = RaftMessageKind.AppendEntries,
            From = Frames.From,
            To = Frames.To,
            FromReplica = Frames.ReplicaA,
            ToReplica = Frames.ReplicaB,
            Term = new Term(5),
            PrevIndex = new LogIndex(100),
            PrevTerm = new Term(4),
            LastIndex = new LogIndex(102),
            CommitIndex = new LogIndex(90),
            Sequence = 77,
        };

    private static RaftMessage Chunk =>
        new()
        {
            Kind = RaftMessageKind.InstallSnapshot,
            From = Frames.From,
            To = Frames.To,
            FromReplica = Frames.ReplicaA,
            ToReplica = Frames.ReplicaB,
            Term = new Term(5),
            LastIndex = new LogIndex(200),
            Sequence = 78,
            Snapshot = new SnapshotDescriptor(
                new LogIndex(60),
                new Term(2),
                new Offset(55),
                new RaftConfiguration { Voters = [new Member(Frames.From, Frames.ReplicaA)] },
                1003
            ),
            SnapshotOffset = 1000,
            SnapshotLength = 3,
            SnapshotDone = true,
        };

    [Fact]
    public void Messages()
    {
        Assert.Equal(Golden.Messages, Hex(Frames.OfMessage(Frames.Group, Vote)));

        var got = Assert.Single(Decode(Golden.Messages).Messages);
        Assert.Equal(Frames.Group, got.Group);
        Assert.Equal(Vote, got.Message);
    }

    [Fact]
    public void Appends()
    {
        var pool = new PayloadPool();
        var batch = new LogEntry
        {
            Kind = EntryKind.Data,
            Index = new LogIndex(101),
            Term = new Term(4),
            BaseOffset = new Offset(55),
            RecordSpan = 2,
            AppendTimeMs = 1_700_000_000_000,
        };
        var noOp = new LogEntry
        {
            Kind = EntryKind.NoOp,
            Index = new LogIndex(102),
            Term = new Term(5),
            BaseOffset = new Offset(57),
            AppendTimeMs = 1_700_000_000_001,
        };

        Assert.Equal(
            Golden.Appends,
            Hex(Frames.OfAppend(Frames.Group, Append, [batch with { Payload = pool.Copy("abc"u8) }, noOp]))
        );

        var got = Assert.Single(Decode(Golden.Appends).Messages);
        Assert.Equal(Append, got.Message);
        Assert.Equal([batch, noOp], got.Entries);
        Assert.Equal(["616263", ""], got.Payloads);
    }

    [Fact]
    public void Beats()
    {
        var acknowledgement = new RaftMessage
        {
            Kind = RaftMessageKind.AppendEntriesResponse,
            From = Frames.From,
            To = Frames.To,
            FromReplica = Frames.ReplicaA,
            ToReplica = Frames.ReplicaB,
            Term = new Term(5),
            LastIndex = new LogIndex(200),
            MatchIndex = new LogIndex(200),
            AckableIndex = new LogIndex(198),
            Sequence = 77,
        };
        var response = acknowledgement with
        {
            Kind = RaftMessageKind.HeartbeatResponse,
            LastIndex = new LogIndex(210),
            MatchIndex = new LogIndex(209),
            AckableIndex = new LogIndex(209),
            Sequence = 80,
            Suspect = true,
            SuspectNonce = -5,
        };
        var next = Frames.Group with { Partition = 8 };
        Assert.True(Beat.TryFrom(Frames.Group, acknowledgement, out var first));
        Assert.True(Beat.TryFrom(next, response, out var second));

        Assert.Equal(Golden.Beats, Hex(Frames.Write(buffer => new BeatCodec().Write(buffer, [first, second]))));

        var got = Decode(Golden.Beats).Messages;
        Assert.Equal(
            [(Frames.Group, acknowledgement), (next, response)],
            got.Select(static received => (received.Group, received.Message))
        );
    }

    [Fact]
    public void Snapshot_chunk()
    {
        var pool = new PayloadPool();

        Assert.Equal(Golden.Snapshot, Hex(Frames.OfMessage(Frames.Group, Chunk with { Chunk = pool.Copy("xyz"u8) })));

        var got = Assert.Single(Decode(Golden.Snapshot).Messages);
        Assert.Equal(Chunk, got.Message with { Snapshot = Chunk.Snapshot });
        Assert.Equal(Chunk.Snapshot!.Configuration.ToBytes(), got.Message.Snapshot!.Configuration.ToBytes());
        Assert.Equal(
            (60L, 2, 55L, 1003L),
            (
                got.Message.Snapshot.LastIndex.Value,
                got.Message.Snapshot.LastTerm.Value,
                got.Message.Snapshot.EndOffset.Value,
                got.Message.Snapshot.Length
            )
        );
        Assert.Equal("78797A", got.Chunk);
    }

    [Fact]
    public void Small_frames()
    {
        var pool = new PayloadPool();
        var point = new QuiescePoint(Frames.Group, new Term(4), new LogIndex(99));

        Check(
            Golden.NodeHeartbeat,
            buffer =>
                PeerFrameEncoder.WriteNodeHeartbeat(
                    buffer,
                    new NodeHeartbeat(
                        new QuiesceDigest(3, 0xFEDCBA9876543210),
                        new DiskReport(DiskState.Failed, TimeSpan.FromMilliseconds(5250)),
                        new SpaceReport(SpaceLevel.Full, 258)
                    )
                ),
            "heartbeat 3 fedcba9876543210 Failed 00:00:05.2500000 Full 258"
        );
        Check(
            Golden.Quiesce,
            buffer => PeerFrameEncoder.WriteQuiesce(buffer, QuiesceStep.Offer, point),
            "sleep Offer 11111111-2222-3333-4444-555555555555 7 4 99"
        );
        Check(Golden.Ping, buffer => PeerFrameEncoder.WritePing(buffer, 258), "ping 258");
        Check(Golden.Pong, buffer => PeerFrameEncoder.WritePong(buffer, 258), "pong 258");
        Check(
            Golden.CallRequest,
            buffer => PeerFrameEncoder.WriteCallRequest(buffer, 9, 42, pool.Copy("hello"u8)),
            "call 9 42 68656C6C6F"
        );
        Check(
            Golden.CallResponse,
            buffer => PeerFrameEncoder.WriteCallResponse(buffer, 9, false, pool.Copy("ok"u8)),
            "answer 9 False 6F6B"
        );
        Check(Golden.GoAway, PeerFrameEncoder.WriteGoAway, "go away");
    }

    private static void Check(string golden, Action<FrameBuffer> write, string meaning)
    {
        Assert.Equal(golden, Hex(Frames.Write(write)));
        Assert.Equal([meaning], Decode(golden).Others);
    }

    private static RecordingSink Decode(string hex)
    {
        var sink = new RecordingSink();
        Assert.True(Frames.TryDecode(Convert.FromHexString(hex), sink));
        return sink;
    }

    private static string Hex(byte[] bytes) => Convert.ToHexStringLower(bytes);
}
