using RaftLog.Net;
using RaftLog.PeerProtocol.Connections;
using RaftLog.PeerProtocol.Tests.Support;
using RaftLog.PeerProtocol.Wire;

namespace RaftLog.PeerProtocol.Tests.Connections;

/// <summary>
/// Messages queued during a write are sent in the next write, small messages first. The queue stays within its budget.
/// </summary>
public sealed class FrameSenderTests : IDisposable
{
    private readonly SocketBlockPool _blocks = new();
    private readonly GatedOutput _output = new();
    private readonly PeerCounters _counters = new();
    private readonly PayloadPool _payloads = new(poisonOnReturn: true);
    private readonly Owner _owner = new();

    [Fact]
    public async Task Heartbeats_of_a_thousand_groups_leave_in_one_write()
    {
        var sender = New();
        sender.TrySend(Frames.Group, Heartbeat(1));
        await UntilAsync(() => _output.Begun == 1);
        for (var round = 2; round < 5; round++)
        {
            for (var partition = 0; partition < 1000; partition++)
                sender.TrySend(Frames.Group with { Partition = partition }, Heartbeat(round));
        }

        _output.Let(2);
        await UntilAsync(() => _output.Count == 2);

        var sink = Decode(_output.Writes[1]);
        Assert.Equal(1000, sink.Messages.Count);
        Assert.All(sink.Messages, static received => Assert.Equal(4, received.Message.Sequence));
        Assert.Equal(2000, _counters.Superseded);
        Assert.Equal([FrameType.Beats], GatedOutput.TypesOf(_output.Writes[1]));
    }

    [Fact]
    public async Task A_flood_of_votes_includes_pings()
    {
        var sender = New();
        _output.Let(1);
        using (SendBatch.Begin())
        {
            for (var i = 0; i < 5000; i++)
                sender.TrySend(Frames.Group, Vote);
        }

        await UntilAsync(() => _output.Count == 1);

        Assert.Equal(
            [FrameType.Messages, FrameType.Ping, FrameType.Messages, FrameType.Ping, FrameType.Messages],
            GatedOutput.TypesOf(_output.Writes[0])
        );
    }

    [Fact]
    public async Task Votes_and_heartbeats_overtake_entries()
    {
        var sender = New();
        sender.TrySend(Frames.Group, Heartbeat(1));
        await UntilAsync(() => _output.Begun == 1);
        for (var i = 0; i < 40; i++)
            Assert.True(Append(sender, i, 100_000));
        sender.TrySend(Frames.Group, Vote);
        sender.TrySendHeartbeat(new NodeHeartbeat(new QuiesceDigest(1, 2)));
        _output.Let(2);
        await UntilAsync(() => _output.Begun == 3);
        sender.TrySend(Frames.Group, Vote);
        _output.Let(1000);
        await UntilAsync(() => sender.QueueBytes == 0 && AppendsWritten() == 40);

        var second = GatedOutput.TypesOf(_output.Writes[1]);
        Assert.Equal([FrameType.Messages, FrameType.NodeHeartbeat], second.Take(2));
        Assert.Contains(FrameType.Messages, GatedOutput.TypesOf(_output.Writes[3])[..1]);
        var appends = _output
            .Writes.SelectMany(write => Decode(write).Messages)
            .Where(static received => received.Message.Kind == RaftMessageKind.AppendEntries);
        Assert.Equal(
            Enumerable.Range(0, 40).Select(static i => (long)i),
            appends.Select(static received => received.Message.PrevIndex.Value)
        );
        Assert.All(_output.Writes, static write => Assert.InRange(write.Length, 1, 3 * FrameSender.FrameBytesTarget));
    }

    [Fact]
    public async Task Appends_of_many_groups_share_a_frame()
    {
        var sender = New();
        sender.TrySend(Frames.Group, Heartbeat(1));
        await UntilAsync(() => _output.Begun == 1);
        for (var i = 0; i < 100; i++)
            Append(sender, i, 100);
        _output.Let(2);
        await UntilAsync(() => _output.Count == 2);

        Assert.Equal([FrameType.Appends], GatedOutput.TypesOf(_output.Writes[1]));
        Assert.Equal(100, Decode(_output.Writes[1]).Messages.Count);
    }

    [Fact]
    public async Task A_full_data_queue_reports_when_half_of_it_is_free()
    {
        var sender = New(new SenderLimits(1 << 20, 1_000_000, 1 << 24));
        sender.TrySend(Frames.Group, Heartbeat(1));
        await UntilAsync(() => _output.Begun == 1);
        var taken = 0;
        while (sender.HasDataCapacity)
            Append(sender, taken++, 100_000);

        Assert.Equal(10, taken);
        Assert.False(sender.TrySendData(Frames.Group, Vote));
        Assert.True(sender.TrySend(Frames.Group, Vote));
        Assert.Equal(0, _owner.Rooms);
        _output.Let(1000);
        await UntilAsync(() => _owner.Rooms > 0 && sender.QueueBytes == 0);
        Assert.Equal(1, _owner.Rooms);
        Assert.True(Append(sender, 0, 100));
    }

    [Fact]
    public async Task Closing_releases_every_payload()
    {
        var sender = New();
        sender.TrySend(Frames.Group, Heartbeat(1));
        await UntilAsync(() => _output.Begun == 1);
        var payload = _payloads.Rent(20_000);
        payload.AddReference();
        Assert.True(sender.TryAppend(Frames.Group, AppendMessage(0), [Entry(1, payload)]));

        sender.Close();
        payload.Release();

        Assert.False(payload.TryAddReference());
        Assert.False(sender.TrySend(Frames.Group, Vote));
        Assert.Equal(0, sender.QueueBytes);
        _output.Let(1000);
    }

    [Fact]
    public async Task Sending_allocates_nothing_once_it_is_warm()
    {
        var sender = New(limits: new SenderLimits(1L << 30, 1L << 30, 1 << 24));
        sender.TrySend(Frames.Group, Heartbeat(0));
        await UntilAsync(() => _output.Begun == 1);
        var vote = Vote;
        for (var i = 0; i < 200; i++)
        {
            sender.TrySend(Frames.Group, Heartbeat(i));
            sender.TrySend(Frames.Group, vote);
        }

        var beat = 200;
        var allocated = Allocations.Of(() =>
        {
            for (var i = 0; i < 200; i++)
            {
                sender.TrySend(Frames.Group, Heartbeat(beat++));
                sender.TrySend(Frames.Group, vote);
            }
        });

        Assert.Equal(0, allocated);
        _output.Let(1000);
        await UntilAsync(() => sender.QueueBytes == 0);
    }

    public void Dispose()
    {
        _blocks.Dispose();
        _output.Dispose();
    }

    private static RaftMessage Vote => Frames.Message(RaftMessageKind.VoteRequest, term: 3);

    private static RaftMessage Heartbeat(long sequence) =>
        Vote with
        {
            Kind = RaftMessageKind.Heartbeat,
            Sequence = sequence,
        };

    private static RaftMessage AppendMessage(long prev) =>
        Vote with
        {
            Kind = RaftMessageKind.AppendEntries,
            PrevIndex = new LogIndex(prev),
            LastIndex = new LogIndex(prev + 1),
        };

    private static LogEntry Entry(long index, Payload payload) =>
        new()
        {
            Kind = EntryKind.Data,
            Index = new LogIndex(index),
            Term = new Term(3),
            BaseOffset = new Offset(index),
            RecordSpan = 1,
            Payload = payload,
        };

    private static RecordingSink Decode(byte[] write)
    {
        var sink = new RecordingSink();
        var buffer = new System.Buffers.ReadOnlySequence<byte>(write);
        var decoder = new FrameDecoder(Frames.From, Frames.To, new PayloadPool());
        while (FrameHeader.TryReadFrame(ref buffer, 1 << 24, out var header, out var body) == FrameReadStatus.Done)
            Assert.True(decoder.TryDecode(header, body, sink));
        return sink;
    }

    private byte[][] Written()
    {
        lock (_output.Writes)
            return [.. _output.Writes];
    }

    private int AppendsWritten() =>
        Written()
            .Sum(static write =>
                Decode(write).Messages.Count(static received => received.Message.Kind == RaftMessageKind.AppendEntries)
            );

    private bool Append(FrameSender sender, long prev, int bytes) =>
        sender.TryAppend(Frames.Group, AppendMessage(prev), [Entry(prev + 1, _payloads.Rent(bytes))]);

    private FrameSender New(SenderLimits? limits = null) =>
        new(
            limits ?? new SenderLimits(1 << 20, 64 << 20, 1 << 24),
            new FrameBufferPool(_blocks),
            _output,
            _owner,
            _counters
        );

    private Task UntilAsync(Func<bool> condition) => _output.Pulse.UntilAsync(condition, "the sender");

    private sealed class Owner : IFrameSenderOwner
    {
        internal int Rooms;

        public void OnSendFailed(Exception exception) => throw exception;

        public void OnCapacityAvailable() => Interlocked.Increment(ref Rooms);
    }
}
