using System.IO.Pipelines;
using RaftLog.PeerProtocol.Connections;
using RaftLog.PeerProtocol.Tests.Support;
using RaftLog.PeerProtocol.Wire;

namespace RaftLog.PeerProtocol.Tests.Connections;

public class FrameLoopTests
{
    [Fact]
    public async Task A_peer_that_never_pauses_does_not_monopolize_the_reader_thread()
    {
        // A gigabyte that is always available, like a socket that never drains: far more work than one scheduling turn.
        const int FramesMax = 10_000;
        var frame = Frames.Write(static buffer =>
            FrameEncoder.WriteCallRequest(buffer, 1, 0, new PayloadPool().Rent(100_000))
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
        var frames = new FrameReceiver(new FrameDecoder(Frames.From, Frames.To, pool), sink, 1 << 20, pool);

        var reading = FrameLoop.RunAsync(pipe.Reader, frames, new Liveness(), new PeerCounters());

        Assert.InRange(Volatile.Read(ref sink.Taken), 1, FramesMax - 1);
        await reading;
        Assert.Equal(FramesMax, sink.Taken);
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

        public void OnNodeHeartbeat(SleepDigest digest) => throw new NotSupportedException();

        public void OnQuiesce(QuiesceStep step, in SleepTie tie) => throw new NotSupportedException();

        public void OnPing(ulong number) => throw new NotSupportedException();

        public void OnPong(ulong number) => throw new NotSupportedException();

        public void OnCallResponse(ulong id, bool failed, in System.Buffers.ReadOnlySequence<byte> response) =>
            throw new NotSupportedException();

        public void OnGoAway() => throw new NotSupportedException();
    }
}
