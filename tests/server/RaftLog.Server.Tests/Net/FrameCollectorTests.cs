using System.Buffers;
using CsCheck;
using RaftLog.Net;
using RaftLog.Primitives;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Net;

public sealed class FrameCollectorTests
{
    private const int Large = 8 * FrameCollector.CollectedBytesMin;

    [Fact]
    public void However_large_and_small_frames_arrive_they_come_out_whole_and_in_order()
    {
        var bytes = Gen.OneOf(
            Gen.Int[1, 100],
            Gen.Int[FrameCollector.CollectedBytesMin - 10, FrameCollector.CollectedBytesMin + 10],
            Gen.Int[1, Large]
        );
        Gen.Select(bytes.Array[1, 6], Gen.Int[1, 200_000].Array[1, 8])
            .ForAll(
                (lengths, arrivals) =>
                {
                    var contents = lengths.Select(static (length, i) => Content(length, i)).ToList();
                    var pool = new PayloadPool();
                    var frames = new FrameCollector(pool, Large);

                    var found = Receive(frames, [.. contents.SelectMany(KafkaFrames.Framed)], [.. arrivals, 100_000]);

                    Assert.Equal(contents.Count, found.Count);
                    Assert.All(contents.Zip(found), static pair =>
                        Assert.True(pair.First.AsSpan().SequenceEqual(pair.Second))
                    );
                    Assert.Equal(pool.AllocatedBytes, pool.RetainedBytes);
                },
                runs: 100
            );
    }

    [Fact]
    public void Memory_for_all_of_a_frame_is_taken_once_a_sixteenth_has_arrived()
    {
        var pool = new PayloadPool();
        var frames = new FrameCollector(pool, Large);
        var stream = KafkaFrames.Framed(Content(Large, 0));

        Offer((Large / 16) - 1);
        Assert.Equal(((Large / 16) - 1, 0L), (frames.WantedBytes, pool.AllocatedBytes));

        Offer(Large / 16);
        Assert.Equal(Large, frames.WantedBytes);
        Assert.True(pool.AllocatedBytes >= Large);

        frames.Abandon();
        Assert.Equal(pool.AllocatedBytes, pool.RetainedBytes);

        void Offer(int arrived)
        {
            var buffer = new ReadOnlySequence<byte>(stream, 0, arrived);
            Assert.Equal(FrameStatus.NeedMoreData, frames.TryRead(ref buffer, out _, out var announced));
            Assert.Equal((Large, arrived), (announced, (int)buffer.Length));
            frames.Prepare();
        }
    }

    /// <summary>Feeds a stream like a pipe: unconsumed bytes are offered again, followed by new bytes.</summary>
    private static List<byte[]> Receive(FrameCollector frames, byte[] stream, int[] arrivals)
    {
        List<byte[]> found = [];
        var (taken, arrived) = (0, 0);
        for (var i = 0; arrived < stream.Length; i++)
        {
            arrived = Math.Min(arrived + arrivals[i % arrivals.Length], stream.Length);
            var buffer = Pieces.Of(stream[taken..arrived].Chunk(50_000));
            while (frames.TryRead(ref buffer, out var frame, out _) == FrameStatus.Done)
            {
                found.Add(frame.Memory.ToArray());
                frame.Dispose();
            }

            taken = arrived - (int)buffer.Length;
            frames.Prepare();
        }

        Assert.Equal(stream.Length, taken);
        return found;
    }

    private static byte[] Content(int length, int seed)
    {
        var content = new byte[length];
        for (var i = 0; i < length; i++)
            content[i] = (byte)((i * 31) + (i >> 8) + seed);
        return content;
    }
}
