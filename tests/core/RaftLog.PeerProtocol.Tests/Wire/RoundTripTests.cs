using CsCheck;
using RaftLog.PeerProtocol.Tests.Support;
using RaftLog.PeerProtocol.Wire;

namespace RaftLog.PeerProtocol.Tests.Wire;

/// <summary>Messages and entries round-trip unchanged, also when fragmented.</summary>
public class RoundTripTests
{
    private static readonly Gen<long> Number = Gen.OneOf(
        Gen.Long[-2, 300],
        Gen.Long,
        OneOfThese(0L, long.MaxValue, long.MinValue)
    );
    private static readonly Gen<int> SmallNumber = Gen.OneOf(
        Gen.Int[-1, 300],
        Gen.Int,
        OneOfThese(0, int.MaxValue, int.MinValue)
    );
    private static readonly Gen<Guid> Uuid = Gen.OneOf(
        Gen.Guid,
        OneOfThese(Guid.Empty, Frames.ReplicaA, Frames.ReplicaB)
    );
    private static readonly Gen<RaftGroupId> Group = Gen.Select(Uuid, SmallNumber, static (topic, partition) =>
        new RaftGroupId(topic, partition)
    );

    private static readonly Gen<SnapshotDescriptor?> Snapshot = Gen.OneOf(
        Gen.Const(() => (SnapshotDescriptor?)null),
        Gen.Select(Number, SmallNumber, Number, Number, static (last, term, end, length) =>
            (SnapshotDescriptor?)
                new SnapshotDescriptor(new LogIndex(last), new Term(term), new Offset(end), Configuration, length)
        )
    );

    private static readonly Gen<RaftMessage> Message =
        from kind in Gen.Int[1, 13]
        from uuids in Gen.Select(Uuid, Uuid)
        from terms in SmallNumber.Array[5]
        from numbers in Number.Array[9]
        from flags in Gen.Int[0, 15]
        from nonce in Number
        from snapshot in Snapshot
        from length in SmallNumber
        select new RaftMessage
        {
            Kind = (RaftMessageKind)kind,
            From = Frames.From,
            To = Frames.To,
            FromReplica = uuids.Item1,
            ToReplica = uuids.Item2,
            Term = new Term(terms[0]),
            CampaignTerm = new Term(terms[1]),
            PrevTerm = new Term(terms[2]),
            LastTerm = new Term(terms[3]),
            HintTerm = new Term(terms[4]),
            PrevIndex = new LogIndex(numbers[0]),
            LastIndex = new LogIndex(numbers[1]),
            CommitIndex = new LogIndex(numbers[2]),
            MatchIndex = new LogIndex(numbers[3]),
            AckableIndex = new LogIndex(numbers[4]),
            HintIndex = new LogIndex(numbers[5]),
            Sequence = numbers[6],
            ReadId = numbers[7],
            SnapshotOffset = numbers[8],
            Rejected = (flags & 1) != 0,
            Urgent = (flags & 2) != 0,
            Suspect = (flags & 4) != 0,
            SnapshotDone = (flags & 8) != 0,
            SuspectNonce = nonce,
            Snapshot = snapshot,
            SnapshotLength = length,
        };

    private static readonly Gen<(LogEntry Entry, byte[] Payload)> Entry =
        from kind in Gen.Int[0, 255]
        from numbers in Number.Array[4]
        from term in SmallNumber
        from span in Gen.Int[0, int.MaxValue]
        from payload in Gen.OneOf(Gen.Byte.Array[0, 40], Gen.Byte.Array[8190, 8200])
        select (
            new LogEntry
            {
                Kind = (EntryKind)kind,
                Index = new LogIndex(numbers[0]),
                Term = new Term(term),
                BaseOffset = new Offset(numbers[1]),
                IndexSpan = span,
                RecordSpan = numbers[2],
                AppendTimeMs = numbers[3],
            },
            payload
        );

    private static readonly Gen<RaftMessage> BeatMessage =
        from kind in OneOfThese(
            RaftMessageKind.AppendEntriesResponse,
            RaftMessageKind.Heartbeat,
            RaftMessageKind.HeartbeatResponse
        )
        from message in Message
        select new RaftMessage
        {
            Kind = kind,
            From = Frames.From,
            To = Frames.To,
            FromReplica = message.FromReplica,
            ToReplica = message.ToReplica,
            Term = message.Term,
            LastIndex = message.LastIndex,
            MatchIndex = message.MatchIndex,
            AckableIndex = message.AckableIndex,
            CommitIndex = message.CommitIndex,
            Sequence = message.Sequence,
            Suspect = message.Suspect,
            SuspectNonce = message.SuspectNonce,
        };

    private static RaftConfiguration Configuration =>
        new()
        {
            Voters =
            [
                new Member(new NodeId(1), new Guid(1, 0, 0, new byte[8])),
                new Member(new NodeId(2), new Guid(2, 0, 0, new byte[8])),
            ],
            Learners = [new Member(new NodeId(3), new Guid(3, 0, 0, new byte[8]))],
        };

    [Fact]
    public void Messages_keep_every_field() =>
        Gen.Select(Group, Message, Gen.Byte.Array[0, 300], Gen.Int[1, 99])
            .ForAll(
                (group, message, chunk, cut) =>
                {
                    var pool = new PayloadPool();
                    var bytes = Frames.OfMessage(
                        group,
                        message with
                        {
                            Chunk = chunk.Length == 0 ? null : pool.Copy(chunk),
                        }
                    );
                    var sink = new RecordingSink();
                    Assert.True(Frames.TryDecode(bytes, sink, cut));

                    var got = Assert.Single(sink.Messages);
                    Assert.Equal(group, got.Group);
                    Assert.Equal(message, got.Message with { Snapshot = message.Snapshot });
                    Assert.Equal(Describe(message.Snapshot), Describe(got.Message.Snapshot));
                    Assert.Equal(chunk.Length == 0 ? null : Convert.ToHexString(chunk), got.Chunk);
                }
            );

    [Fact]
    public void Entries_keep_every_field() =>
        Gen.Select(Message, Entry.Array[0, 12], Gen.Int[1, 5000])
            .ForAll(
                (message, entries, cut) =>
                {
                    var pool = new PayloadPool();
                    message = message with { Kind = RaftMessageKind.AppendEntries, Snapshot = null };
                    var sent = entries
                        .Select(item =>
                            item.Payload.Length == 0
                                ? item.Entry
                                : item.Entry with
                                {
                                    Payload = pool.Copy(item.Payload),
                                }
                        )
                        .ToList();
                    var sink = new RecordingSink();
                    Assert.True(Frames.TryDecode(Frames.OfAppend(Frames.Group, message, sent), sink, cut));

                    var got = Assert.Single(sink.Messages);
                    Assert.Equal(message, got.Message);
                    Assert.Equal(entries.Select(static item => item.Entry), got.Entries);
                    Assert.Equal(entries.Select(static item => Convert.ToHexString(item.Payload)), got.Payloads);
                }
            );

    [Fact]
    public void Beats_keep_every_field() =>
        Gen.Select(Gen.Select(Group, BeatMessage).Array[0, 60], Gen.Int[1, 200])
            .ForAll(
                (rows, cut) =>
                {
                    var beats = rows.Select(static row =>
                        {
                            Assert.True(Beat.TryFrom(row.Item1, row.Item2, out var beat));
                            return beat;
                        })
                        .ToArray();
                    var sink = new RecordingSink();
                    if (rows.Length == 0)
                        return;
                    Assert.True(
                        Frames.TryDecode(Frames.Write(buffer => new BeatCodec().Write(buffer, beats)), sink, cut)
                    );

                    Assert.Equal(rows, sink.Messages.Select(static received => (received.Group, received.Message)));
                }
            );

    [Fact]
    public void A_message_is_encoded_as_a_beat_only_if_no_field_is_lost() =>
        Gen.Select(Group, Message)
            .ForAll(
                (group, message) =>
                {
                    if (Beat.TryFrom(group, message, out var beat))
                        Assert.Equal(message, beat.ToMessage(Frames.From, Frames.To));
                }
            );

    [Fact]
    public void Large_payloads_are_sent_without_copying()
    {
        var pool = new PayloadPool();
        var payload = pool.Copy(new byte[FrameBuffer.GatherBytesMin]);
        using var blocks = new Net.SocketBlockPool();
        var buffer = new FrameBuffer(blocks);

        buffer.Open(FrameType.Appends, counted: true);
        buffer.WritePayload(payload);
        buffer.WriteByte(1);
        buffer.Close();

        Assert.True(System.Runtime.InteropServices.MemoryMarshal.TryGetArray<byte>(payload.Memory, out var own));
        Assert.Equal(3, buffer.Segments.Count);
        Assert.Same(own.Array, buffer.Segments[1].Array);
        buffer.Reset();
        Assert.Throws<InvariantBrokenException>(() => payload.Span.Length);
    }

    private static Gen<T> OneOfThese<T>(params T[] values) => Gen.Int[0, values.Length - 1].Select(i => values[i]);

    private static string Describe(SnapshotDescriptor? snapshot) =>
        snapshot is null
            ? "none"
            : $"{snapshot.LastIndex} {snapshot.LastTerm} {snapshot.EndOffset} {snapshot.Length} {Convert.ToHexString(snapshot.Configuration.ToBytes())}";
}
