using System.IO.Pipelines;
using CsCheck;
using RaftLog.PeerProtocol.Connections;
using RaftLog.PeerProtocol.Tests.Support;
using RaftLog.PeerProtocol.Wire;

namespace RaftLog.PeerProtocol.Tests.Connections;

public class FrameLoopTests
{
    private const int PipeBlockBytes = 4096;

    [Fact]
    public async Task A_peer_that_never_pauses_does_not_monopolize_the_reader_thread()
    {
        // A gigabyte that is always available, like a socket that never drains: far more work than one scheduling turn.
        const int FramesMax = 10_000;
        var frame = Frames.Write(static buffer =>
            PeerFrameEncoder.WriteCallRequest(buffer, 1, 0, new PayloadPool().Rent(100_000))
        );
        var pipe = new Pipe(
            new PipeOptions(
                readerScheduler: PipeScheduler.Inline,
                writerScheduler: PipeScheduler.Inline,
                pauseWriterThreshold: 0,
                useSynchronizationContext: false
            )
        );
        var sink = new EndlessSink(pipe.Writer, frame, FramesMax);
        await pipe.Writer.WriteAsync(frame, TestContext.Current.CancellationToken);
        var pool = new PayloadPool();
        var frames = new PeerFrameReceiver(new FrameDecoder(Frames.From, Frames.To, pool), sink, 1 << 20, pool);

        var reading = new FrameLoop(new(pipe.Reader, null), frames, new Liveness(), new PeerCounters()).RunAsync();

        Assert.InRange(Volatile.Read(ref sink.Taken), 1, FramesMax - 1);
        await reading;
        Assert.Equal(FramesMax, sink.Taken);
    }

    [Fact]
    public void Entries_are_the_same_however_the_reads_split_between_the_pipe_and_the_payloads()
    {
        var payloadBytes = Gen.OneOf(Gen.Int[1, 200], Gen.Int[65_000, 83_000], Gen.Int[100_000, 300_000]);
        Gen.Select(payloadBytes.Array[1, 3].Array[1, 4], Gen.Int[1000, 400_000])
            .ForAll(
                (frames, readBytesMax) =>
                {
                    var (pool, sink, counters) = (new PayloadPool(), new RecordingSink(), new PeerCounters());
                    using var socket = new FakeSocket(
                        [.. frames.SelectMany(f => Frames.OfEntries(pool, f))],
                        readBytesMax
                    );

                    ReadAsync(socket, pool, sink, counters).Wait(TestContext.Current.CancellationToken);

                    var sent = frames.SelectMany(static frame => frame).Select(Frames.Content);
                    var received = sink.Messages.SelectMany(static message => message.Payloads);
                    Assert.True(sent.Select(Convert.ToHexString).SequenceEqual(received));
                    Assert.Equal(socket.Length, counters.BytesReceived);
                    Assert.Equal(pool.AllocatedBytes, pool.RetainedBytes);
                },
                runs: 50
            );
    }

    [Fact]
    public async Task Only_the_start_of_a_large_frame_passes_through_the_pipe()
    {
        var pool = new PayloadPool();
        using var socket = new FakeSocket(Frames.OfEntries(pool, [900_000]), readBytesMax: int.MaxValue);

        await ReadAsync(socket, pool, new RecordingSink(), new PeerCounters());

        Assert.Equal(PipeBlockBytes, socket.BytesIntoPipe);
    }

    [Theory]
    [InlineData(false, typeof(PeerProtocolException))]
    [InlineData(true, typeof(IOException))]
    public async Task A_frame_that_is_corrupt_or_truncated_in_its_payload_delivers_and_leaks_nothing(
        bool isTruncated,
        Type error
    )
    {
        var (pool, sink) = (new PayloadPool(), new RecordingSink());
        var frame = Frames.OfEntries(pool, [200_000]);
        frame[100_000] ^= 1;
        using var socket = new FakeSocket(isTruncated ? frame[..100_000] : frame, readBytesMax: int.MaxValue);

        await Assert.ThrowsAsync(error, () => ReadAsync(socket, pool, sink, new PeerCounters()));

        Assert.Empty(sink.Messages);
        Assert.Equal(pool.AllocatedBytes, pool.RetainedBytes);
    }

    private static Task ReadAsync(Stream socket, PayloadPool pool, IFrameSink sink, PeerCounters counters)
    {
        var pipe = PipeReader.Create(socket, new StreamPipeReaderOptions(bufferSize: PipeBlockBytes));
        var frames = new PeerFrameReceiver(new FrameDecoder(Frames.From, Frames.To, pool), sink, 1 << 20, pool);
        return new FrameLoop(new PeerInput(pipe, socket), frames, new Liveness(), counters).RunAsync();
    }

    private sealed class FakeSocket(byte[] bytes, int readBytesMax) : MemoryStream(bytes)
    {
        internal int BytesIntoPipe { get; private set; }

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var count = Read(buffer.Span[..Math.Min(buffer.Length, readBytesMax)]);
            BytesIntoPipe += buffer.Length <= PipeBlockBytes ? count : 0;
            return new(count);
        }
    }

    private sealed class EndlessSink(PipeWriter source, byte[] frame, int framesMax) : IFrameSink
    {
        internal int Taken;

        public void OnCallRequest(ulong id, byte kind, in System.Buffers.ReadOnlySequence<byte> request)
        {
            if (Interlocked.Increment(ref Taken) == framesMax)
            {
                source.Complete();
                return;
            }

            _ = source.WriteAsync(frame).AsTask();
        }

        public void OnMessage(RaftGroupId group, in RaftMessage message, LogEntry[] entries) =>
            throw new NotSupportedException();

        public void OnNodeHeartbeat(NodeHeartbeat heartbeat) => throw new NotSupportedException();

        public void OnQuiesce(QuiesceStep step, in QuiescePoint point) => throw new NotSupportedException();

        public void OnPing(ulong number) => throw new NotSupportedException();

        public void OnPong(ulong number) => throw new NotSupportedException();

        public void OnCallResponse(ulong id, bool failed, in System.Buffers.ReadOnlySequence<byte> response) =>
            throw new NotSupportedException();

        public void OnGoAway() => throw new NotSupportedException();
    }
}
