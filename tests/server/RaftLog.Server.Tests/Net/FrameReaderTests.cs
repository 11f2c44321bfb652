using System.Buffers;
using System.Buffers.Binary;
using CsCheck;
using RaftLog.Net;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Net;

public sealed class FrameReaderTests
{
    [Fact]
    public void However_a_stream_is_cut_the_frames_come_out_whole_and_in_order()
    {
        var frames = Gen.Byte.Array[1, 40].List[0, 8];
        Gen.Select(frames, Gen.Int[1, 50])
            .ForAll(
                (contents, pieceBytes) =>
                {
                    var stream = contents.SelectMany(KafkaFrames.Framed).ToArray();
                    var buffer = Pieces.Of(stream.Chunk(pieceBytes));
                    var found = new List<byte[]>();
                    while (FrameReader.TryRead(ref buffer, 100, out var content, out _) == FrameStatus.Done)
                        found.Add(content.ToArray());
                    Assert.True(buffer.IsEmpty);
                    Assert.Equal(contents.Count, found.Count);
                    for (var i = 0; i < found.Count; i++)
                        Assert.Equal(contents[i], found[i]);
                },
                runs: 50
            );
    }

    [Fact]
    public void A_truncated_frame_waits_and_consumes_nothing()
    {
        var stream = KafkaFrames.Framed([1, 2, 3, 4, 5]);
        for (var length = 0; length < stream.Length; length++)
        {
            var buffer = new ReadOnlySequence<byte>(stream, 0, length);
            Assert.Equal(FrameStatus.NeedMoreData, FrameReader.TryRead(ref buffer, 100, out _, out var announced));
            Assert.Equal(length, buffer.Length);
            Assert.Equal(length < 4 ? -1 : 5, announced);
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(-1)]
    [InlineData(int.MinValue)]
    [InlineData(101)]
    [InlineData(int.MaxValue)]
    public void The_length_is_validated_before_the_content_arrives(int length)
    {
        var prefix = new byte[4];
        BinaryPrimitives.WriteInt32BigEndian(prefix, length);
        var buffer = new ReadOnlySequence<byte>(prefix);

        Assert.Equal(FrameStatus.InvalidLength, FrameReader.TryRead(ref buffer, 100, out _, out var announced));
        Assert.Equal(length, announced);
    }
}
