using System.Buffers;
using CsCheck;
using RaftLog.PeerProtocol.Connections;
using RaftLog.PeerProtocol.Tests.Support;
using RaftLog.PeerProtocol.Wire;

namespace RaftLog.PeerProtocol.Tests.Connections;

public class FrameReceiverTests
{
    private const int BodyBytesMax = 1 << 20;

    [Fact]
    public void However_frames_arrive_their_entries_come_out_whole_and_in_order()
    {
        var payloadBytes = Gen.OneOf(Gen.Int[1, 200], Gen.Int[65_000, 66_000], Gen.Int[100_000, 300_000]);
        Gen.Select(payloadBytes.Array[1, 3].Array[1, 4], Gen.Int[1, 200_000].Array[1, 6])
            .ForAll(
                (frames, arrivals) =>
                {
                    var pool = new PayloadPool();
                    var sent = frames.SelectMany(static frame => frame).Select(Frames.Content).ToList();
                    var stream = frames.SelectMany(frame => Frames.OfEntries(pool, frame)).ToArray();
                    var sink = new RecordingSink();

                    Assert.Equal(
                        stream.Length,
                        Receive(
                            new PeerFrameReceiver(
                                new FrameDecoder(Frames.From, Frames.To, pool),
                                sink,
                                BodyBytesMax,
                                pool
                            ),
                            stream,
                            arrivals
                        )
                    );

                    Assert.True(
                        sent.Select(Convert.ToHexString)
                            .SequenceEqual(sink.Messages.SelectMany(static message => message.Payloads))
                    );
                    Assert.Equal(pool.AllocatedBytes, pool.RetainedBytes);
                },
                runs: 50
            );
    }

    [Fact]
    public void A_large_frame_that_was_corrupt_is_rejected_and_leaves_nothing_behind()
    {
        var pool = new PayloadPool();
        var stream = Frames.OfEntries(pool, [200_000]);
        stream[^1000] ^= 1;
        var sink = new RecordingSink();
        var receiver = new PeerFrameReceiver(new FrameDecoder(Frames.From, Frames.To, pool), sink, BodyBytesMax, pool);

        Assert.Throws<PeerProtocolException>(() => Receive(receiver, stream, [50_000]));
        Assert.True(receiver.IsWithinFrame);
        receiver.Abandon();

        Assert.False(receiver.IsWithinFrame);
        Assert.Empty(sink.Messages);
        Assert.Equal(pool.AllocatedBytes, pool.RetainedBytes);
    }

    /// <summary>Feeds a stream like a pipe: unconsumed bytes are offered again, followed by new bytes.</summary>
    private static int Receive(PeerFrameReceiver receiver, byte[] stream, int[] arrivals)
    {
        var (taken, arrived) = (0, 0);
        for (var i = 0; arrived < stream.Length; i++)
        {
            arrived = Math.Min(arrived + arrivals[i % arrivals.Length] + 1000, stream.Length);
            var buffer = Segments.Of(stream[taken..arrived], 14_000);
            receiver.Take(ref buffer);
            taken = arrived - (int)buffer.Length;
        }

        Assert.False(receiver.IsWithinFrame);
        return taken;
    }
}
