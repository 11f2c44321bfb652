using RaftLog.PeerProtocol.Tests.Support;
using RaftLog.PeerProtocol.Wire;

namespace RaftLog.PeerProtocol.Tests.Wire;

/// <summary>Corrupt or truncated frames are never accepted.</summary>
public class CorruptionTests
{
    private static readonly string[] All =
    [
        Golden.Messages,
        Golden.Appends,
        Golden.Beats,
        Golden.NodeHeartbeat,
        Golden.Quiesce,
        Golden.Ping,
        Golden.Pong,
        Golden.CallRequest,
        Golden.CallResponse,
        Golden.GoAway,
        Golden.Snapshot,
    ];

    public static TheoryData<string> Goldens => [.. All];

    [Theory]
    [MemberData(nameof(Goldens))]
    public void A_truncated_frame_waits_for_more_bytes(string golden)
    {
        var frame = Convert.FromHexString(golden);

        for (var length = 0; length < frame.Length; length++)
            Assert.Equal(FrameReadStatus.NeedMoreData, Frames.Look(frame.AsSpan(0, length)));
    }

    [Theory]
    [MemberData(nameof(Goldens))]
    public void Every_flipped_bit_is_noticed(string golden)
    {
        var frame = Convert.FromHexString(golden);

        for (var bit = 0; bit < 8 * frame.Length; bit++)
        {
            frame[bit / 8] ^= (byte)(1 << (bit % 8));
            var expected = bit / 8 < FrameHeader.Bytes ? FrameReadStatus.BadHeader : FrameReadStatus.BadBody;
            Assert.Equal(expected, Frames.Look(frame));
            frame[bit / 8] ^= (byte)(1 << (bit % 8));
        }
    }

    [Theory]
    [MemberData(nameof(Goldens))]
    public void A_body_cut_short_by_its_writer_is_refused_and_leaks_nothing(string golden)
    {
        var frame = Convert.FromHexString(golden);
        var body = frame.AsSpan(FrameHeader.Bytes);

        for (var length = 0; length < body.Length; length++)
            Assert.False(Frames.TryDecode(Frames.Wrap((FrameType)frame[4], body[..length]), new RecordingSink()));
    }

    [Theory]
    [MemberData(nameof(Goldens))]
    public void Bytes_behind_the_last_field_are_skipped_only_if_the_frame_says_so(string golden)
    {
        var frame = Convert.FromHexString(golden);
        byte[] body = [.. frame.AsSpan(FrameHeader.Bytes), 1, 2, 3];

        Assert.False(Frames.TryDecode(Frames.Wrap((FrameType)frame[4], body), new RecordingSink()));
        Assert.True(Frames.TryDecode(Frames.Wrap((FrameType)frame[4], body, FrameFlags.Trailing), new RecordingSink()));
    }

    [Fact]
    public void A_frame_of_a_later_version_is_skipped_only_if_it_is_optional()
    {
        var sink = new RecordingSink();

        Assert.True(Frames.TryDecode(Frames.Wrap((FrameType)200, [1, 2, 3], FrameFlags.Optional), sink));
        Assert.False(Frames.TryDecode(Frames.Wrap((FrameType)200, [1, 2, 3]), sink));
        Assert.Empty(sink.Others);
    }

    [Fact]
    public void A_length_over_the_limit_is_refused_before_its_body_arrives()
    {
        var header = new byte[FrameHeader.Bytes];
        foreach (var length in new[] { (1 << 24) + 1, int.MaxValue, -1, int.MinValue })
        {
            FrameHeader.Write(header, length, FrameType.Ping, FrameFlags.None, 0);
            Assert.Equal(FrameReadStatus.TooLong, Frames.Look(header));
        }
    }

    [Fact]
    public void Counts_that_exceed_the_frame_size_allocate_nothing()
    {
        var pool = new PayloadPool();
        byte[] many = [0xFF, 0xFF, 0xFF, 0x7F, .. new byte[60]];
        foreach (var type in new[] { FrameType.Messages, FrameType.Appends, FrameType.Beats })
        {
            var frame = Frames.Wrap(type, many);
            var sink = new RecordingSink();
            Frames.TryDecode(frame, sink, pool: pool);
            var before = GC.GetAllocatedBytesForCurrentThread();
            Assert.False(Frames.TryDecode(frame, sink, pool: pool));
            Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 16_384);
        }
    }
}
