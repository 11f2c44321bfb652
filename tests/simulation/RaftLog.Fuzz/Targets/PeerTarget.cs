using System.Buffers;
using System.Globalization;
using RaftLog.Fuzz.Mutation;
using RaftLog.Net;
using RaftLog.PeerProtocol;
using RaftLog.PeerProtocol.Handshake;
using RaftLog.PeerProtocol.Wire;
using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Fuzz.Targets;

/// <summary>
/// Fuzzes the peer protocol with malformed frames that have valid checksums, and with unauthenticated handshake
/// messages. Each frame must be accepted or rejected without an exception, within a memory limit, and without leaking a
/// pooled buffer.
/// </summary>
internal sealed class PeerTarget : FuzzTarget
{
    private const int InputsPerType = 32;

    private readonly List<(FrameType Type, FuzzInput[] Inputs)> _types = [];
    private readonly List<byte[]> _handshakes = [];
    private long _taken;
    private long _refused;

    public override string Name => "peer";

    public override string Summary => "frames and handshakes of the peer protocol";

    public override void Prepare(ulong seed)
    {
        var random = new FuzzRandom();
        using var blocks = new SocketBlockPool();
        var pool = new PayloadPool();
        foreach (var type in Enum.GetValues<FrameType>())
        {
            if (type == FrameType.None)
                continue;
            var inputs = new FuzzInput[InputsPerType];
            for (var i = 0; i < InputsPerType; i++)
            {
                random.Begin(seed, ((int)type * InputsPerType) + i);
                var body = PeerCorpus.Body(type, random, blocks, pool);
                inputs[i] = FuzzInput.Probe(body, 0, changed => Decodes(type, changed, pool));
            }

            _types.Add((type, inputs));
        }

        random.Begin(seed, 0);
        _handshakes.AddRange(PeerCorpus.Handshakes(random));
    }

    public override FuzzWorker CreateWorker() => new Worker(_types, _handshakes);

    public override void Collect(FuzzWorker worker)
    {
        _taken += ((Worker)worker).Taken;
        _refused += ((Worker)worker).Refused;
    }

    public override string Describe() =>
        string.Create(CultureInfo.InvariantCulture, $"{_taken} taken, {_refused} refused");

    public override IEnumerable<FuzzCheck> Judge(long executions)
    {
        yield return new FuzzCheck(
            "some are taken and some refused",
            (_taken > 0 && _refused > 0) || executions < 1000,
            Describe()
        );
    }

    private static bool Decodes(FrameType type, ReadOnlyMemory<byte> body, PayloadPool pool) =>
        new FrameDecoder(PeerCorpus.From, PeerCorpus.To, pool).TryDecode(
            new FrameHeader(body.Length, type, FrameFlags.None, 0),
            new ReadOnlySequence<byte>(body),
            new Sink(messagesMax: 0)
        );

    private sealed class Worker(List<(FrameType Type, FuzzInput[] Inputs)> types, List<byte[]> handshakes) : FuzzWorker
    {
        private readonly FuzzBuffer _buffer = new();
        private readonly PayloadPool _pool = new();
        private readonly Sink _sink = new(messagesMax: 4096);
        private FrameDecoder? _decoder;
        private AllocationOracle _allocation;
        private FrameType _type;

        public long Taken { get; private set; }

        public long Refused { get; private set; }

        public override void Execute(FuzzRandom random)
        {
            if (random.OneIn(8))
                ExecuteHandshake(random);
            else
                ExecuteFrame(random);
        }

        public override string DescribeInput() => $"{_type} {Hex(_buffer.Span)}";

        private void ExecuteFrame(FuzzRandom random)
        {
            var (type, inputs) = types[random.Next(types.Count)];
            _type = type;
            var input = inputs[random.Next(inputs.Length)];
            _buffer.Load(input.Bytes);
            if (!random.OneIn(16))
                new Mutator(random, _buffer).Mutate(0, input.Structure, inputs[random.Next(inputs.Length)].Bytes);
            var header = new FrameHeader(
                _buffer.Length,
                type,
                random.OneIn(8) ? FrameFlags.Trailing : FrameFlags.None,
                0
            );
            var body = Cut(random);
            var retained = _pool.RetainedBytes;
            if (!IsWithinBound(header, body, out var isTaken, out _))
                OracleException.Require(
                    IsWithinBound(header, body, out isTaken, out var allocated),
                    $"{allocated} bytes allocated for {_buffer.Length}"
                );
            OracleException.Require(_pool.RetainedBytes >= retained, "a pooled buffer was lost");
            if (isTaken)
                Taken++;
            else
                Refused++;
            if (isTaken && random.OneIn(16))
                RequireStable(header);
        }

        /// <summary>Returns the body as one or two segments, as a pipe may deliver it.</summary>
        private ReadOnlySequence<byte> Cut(FuzzRandom random)
        {
            if (_buffer.Length < 2 || random.OneIn(2))
                return new ReadOnlySequence<byte>(_buffer.Memory);
            var at = random.Between(1, _buffer.Length - 1);
            var last = new Piece(_buffer.Memory[at..], at);
            return new ReadOnlySequence<byte>(new Piece(_buffer.Memory[..at], 0, last), 0, last, last.Memory.Length);
        }

        private bool IsWithinBound(
            in FrameHeader header,
            in ReadOnlySequence<byte> body,
            out bool isTaken,
            out long allocated
        )
        {
            _decoder ??= new FrameDecoder(PeerCorpus.From, PeerCorpus.To, _pool);
            _sink.Clear();
            _allocation.Begin();
            isTaken = _decoder.TryDecode(header, body, _sink);
            return _allocation.IsWithinBound(_buffer.Length, out allocated);
        }

        /// <summary>Checks that decoded messages survive an encode and decode round trip.</summary>
        private void RequireStable(in FrameHeader header)
        {
            if (header.Type is not (FrameType.Messages or FrameType.Beats))
                return;
            var messages = _sink.Messages.ToArray();
            var buffer = new FrameBuffer(MemoryPool<byte>.Shared);
            foreach (var (group, message) in messages)
            {
                PeerFrameEncoder.OpenMessages(buffer, FrameType.Messages);
                RaftMessageCodec.Write(buffer, group, message);
                buffer.Count++;
            }

            PeerFrameEncoder.CloseOpen(buffer);
            var frames = new ReadOnlySequence<byte>([.. buffer.Segments.SelectMany(static segment => segment)]);
            buffer.Reset();
            _sink.Clear();
            while (
                FrameHeader.TryReadFrame(ref frames, FuzzBuffer.Capacity * 8, out var again, out var body)
                == FrameReadStatus.Done
            )
                OracleException.Require(_decoder!.TryDecode(again, body, _sink), "what was written again is refused");
            OracleException.Require(
                frames.IsEmpty && _sink.Messages.Count == messages.Length,
                "messages were lost between writing and reading"
            );
            for (var i = 0; i < messages.Length; i++)
            {
                var (group, message) = _sink.Messages[i];
                OracleException.Require(
                    group == messages[i].Group
                        && message with { Snapshot = null } == messages[i].Message with { Snapshot = null },
                    "a message changed"
                );
            }
        }

        private void ExecuteHandshake(FuzzRandom random)
        {
            _type = FrameType.None;
            _buffer.Load(handshakes[random.Next(handshakes.Count)]);
            new Mutator(random, _buffer).Mutate(0, [8, 9, 16, 17, 18], handshakes[random.Next(handshakes.Count)]);
            if (_buffer.Length <= HandshakeCodec.PrefixBytes)
                return;
            var message = _buffer.Span;
            if (
                HandshakeCodec.TryReadPrefix(message, out var length)
                && length == message.Length - HandshakeCodec.PrefixBytes
            )
                _ = HandshakeCodec.IsIntact(message);
            _allocation.Begin();
            var isTaken = HandshakeCodec.TypeOf(message) switch
            {
                HandshakeCodec.HelloType => HandshakeCodec.TryReadHello(message, out _),
                HandshakeCodec.ChallengeType => HandshakeCodec.TryReadChallenge(message, out _),
                HandshakeCodec.RejectionType => HandshakeCodec.TryReadRejection(message, out _),
                _ => HandshakeCodec.ReadProofs(message).Count > 0,
            };
            OracleException.Require(
                _allocation.IsWithinBound(message.Length, out var allocated),
                $"{allocated} bytes allocated for {message.Length}"
            );
            if (isTaken)
                Taken++;
            else
                Refused++;
        }
    }

    private sealed class Piece : ReadOnlySequenceSegment<byte>
    {
        internal Piece(ReadOnlyMemory<byte> memory, long at, Piece? next = null)
        {
            Memory = memory;
            RunningIndex = at;
            Next = next;
        }
    }

    /// <summary>Collects the messages and returns their buffers to the pool.</summary>
    private sealed class Sink(int messagesMax) : IFrameSink
    {
        internal List<(RaftGroupId Group, RaftMessage Message)> Messages { get; } = new(messagesMax);

        internal void Clear() => Messages.Clear();

        public void OnMessage(RaftGroupId group, in RaftMessage message, LogEntry[] entries)
        {
            if (Messages.Count < messagesMax)
                Messages.Add((group, message with { Chunk = null }));
            EntryCodec.Release(entries);
            message.Chunk?.Release();
        }

        public void OnNodeHeartbeat(NodeHeartbeat heartbeat) { }

        public void OnQuiesce(QuiesceStep step, in QuiescePoint point) { }

        public void OnPing(ulong number) { }

        public void OnPong(ulong number) { }

        public void OnCallRequest(ulong id, byte kind, in ReadOnlySequence<byte> request) { }

        public void OnCallResponse(ulong id, bool failed, in ReadOnlySequence<byte> response) { }

        public void OnGoAway() { }
    }
}
