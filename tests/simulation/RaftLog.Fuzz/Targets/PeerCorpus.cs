using System.Buffers;
using RaftLog.PeerProtocol;
using RaftLog.PeerProtocol.Handshake;
using RaftLog.PeerProtocol.Wire;
using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Fuzz.Targets;

/// <summary>Generates valid peer frames and handshake messages, deterministically from the seed.</summary>
internal static class PeerCorpus
{
    internal static readonly NodeId From = new(1);
    internal static readonly NodeId To = new(2);

    /// <summary>A body of the given type.</summary>
    internal static byte[] Body(FrameType type, FuzzRandom random, MemoryPool<byte> blocks, PayloadPool pool)
    {
        var buffer = new FrameBuffer(blocks);
        switch (type)
        {
            case FrameType.Messages:
            case FrameType.Appends:
                PeerFrameEncoder.OpenMessages(buffer, type);
                for (var count = random.Between(1, 4); count > 0; count--)
                    WriteMessage(buffer, type, random, pool);
                buffer.Close();
                break;
            case FrameType.Beats:
                var rows = new Beat[random.Between(1, 40)];
                foreach (ref var row in rows.AsSpan())
                    row = Row(random);
                new BeatCodec().Write(buffer, rows);
                break;
            case FrameType.NodeHeartbeat:
                PeerFrameEncoder.WriteNodeHeartbeat(
                    buffer,
                    new NodeHeartbeat(new QuiesceDigest(random.Next(100), random.NextUInt64()))
                );
                break;
            case FrameType.Quiesce:
                PeerFrameEncoder.WriteQuiesce(
                    buffer,
                    QuiesceStep.Offer,
                    new QuiescePoint(Group(random), new Term(random.Next(9)), new LogIndex(random.Next(999)))
                );
                break;
            case FrameType.Ping:
                PeerFrameEncoder.WritePing(buffer, random.NextUInt64());
                break;
            case FrameType.Pong:
                PeerFrameEncoder.WritePong(buffer, random.NextUInt64());
                break;
            case FrameType.CallRequest:
                PeerFrameEncoder.WriteCallRequest(buffer, random.NextUInt64(), 3, Bytes(random, pool));
                break;
            case FrameType.CallResponse:
                PeerFrameEncoder.WriteCallResponse(buffer, random.NextUInt64(), random.OneIn(2), Bytes(random, pool));
                break;
            default:
                PeerFrameEncoder.WriteGoAway(buffer);
                break;
        }

        byte[] frame = [.. buffer.Segments.SelectMany(static segment => segment)];
        buffer.Reset();
        return frame[FrameHeader.Bytes..];
    }

    /// <summary>One of each handshake message.</summary>
    internal static IEnumerable<byte[]> Handshakes(FuzzRandom random)
    {
        var identity = new HandshakeIdentity(From, Uuid(random), Uuid(random), "a cluster");
        var nonce = new byte[HandshakeCodec.NonceBytes];
        random.Fill(nonce);
        yield return HandshakeCodec.Encode(
            new Hello(new PeerVersionRange(1, 2), PeerLane.Bulk, true, identity, To, nonce)
        );
        yield return HandshakeCodec.Encode(new Challenge(1, true, identity with { ClusterId = null }, nonce));
        yield return HandshakeCodec.EncodeProofs([nonce]);
        yield return HandshakeCodec.EncodeWelcome(nonce);
        yield return HandshakeCodec.Encode(
            new HandshakeRejection(HandshakeRejectionCode.Cluster, new PeerVersionRange(1, 1), "another cluster")
        );
    }

    private static void WriteMessage(FrameBuffer buffer, FrameType type, FuzzRandom random, PayloadPool pool)
    {
        var isAppend = type == FrameType.Appends;
        var kind = isAppend
            ? RaftMessageKind.AppendEntries
            : (RaftMessageKind)random.Between(1, (int)RaftMessageKind.CleanedResponse);
        var chunk = kind == RaftMessageKind.InstallSnapshot ? Bytes(random, pool) : null;
        var message = Row(random).ToMessage(From, To) with
        {
            Kind = kind,
            PrevIndex = new LogIndex(random.Next(1000)),
            PrevTerm = new Term(random.Next(4)),
            HintIndex = new LogIndex(random.Next(9)),
            ReadId = random.Next(3),
            Rejected = random.OneIn(3),
            Urgent = random.OneIn(3),
            Snapshot = kind == RaftMessageKind.InstallSnapshot ? Snapshot(random) : null,
            SnapshotLength = chunk?.Length ?? 0,
            Chunk = chunk,
        };
        RaftMessageCodec.Write(buffer, Group(random), message);
        chunk?.Release();
        buffer.Count++;
        if (!isAppend)
            return;
        var entries = new List<LogEntry>();
        for (var count = random.Next(6); count > 0; count--)
        {
            entries.Add(
                new LogEntry
                {
                    Kind = (EntryKind)random.Between(1, 5),
                    Index = message.PrevIndex + entries.Count + 1,
                    Term = message.Term,
                    BaseOffset = new Offset(random.Next(1000)),
                    RecordSpan = random.Next(50),
                    AppendTimeMs = random.Next(100_000),
                    Payload = random.OneIn(4) ? null : Bytes(random, pool),
                }
            );
        }

        EntryCodec.Write(buffer, message, entries);
    }

    private static Beat Row(FuzzRandom random) =>
        new()
        {
            Kind = (BeatKind)random.Between(1, 3),
            Group = Group(random),
            FromReplica = Uuid(random),
            ToReplica = Uuid(random),
            Term = random.Next(9),
            LastIndex = random.Next(10_000),
            MatchIndex = random.Next(10_000),
            AckableIndex = random.Next(10_000),
            CommitIndex = random.Next(10_000),
            Sequence = random.Next(1000),
            IsSuspect = random.OneIn(8),
            SuspectNonce = random.OneIn(8) ? (long)random.NextUInt64() : 0,
        };

    private static SnapshotDescriptor Snapshot(FuzzRandom random)
    {
        var voters = new Member[random.Between(1, 5)];
        for (var i = 0; i < voters.Length; i++)
            voters[i] = new Member(new NodeId(i), new Guid(i, 1, 0, new byte[8]));
        return new SnapshotDescriptor(
            new LogIndex(random.Next(99)),
            new Term(2),
            new Offset(random.Next(99)),
            new RaftConfiguration { Voters = voters },
            random.Next(9999)
        );
    }

    private static RaftGroupId Group(FuzzRandom random) => new(Uuid(random), random.Next(20));

    private static Guid Uuid(FuzzRandom random) => new(random.Next(3), 0, 0, new byte[8]);

    private static Payload Bytes(FuzzRandom random, PayloadPool pool)
    {
        var payload = pool.Rent(random.Between(1, 60));
        random.Fill(payload.Span);
        return payload;
    }
}
