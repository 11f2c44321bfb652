using System.Buffers;
using System.Buffers.Binary;
using RaftLog.Net;
using RaftLog.PeerProtocol.Wire;
using RaftLog.Records;

namespace RaftLog.PeerProtocol.Tests.Wire;

public sealed class DerivedChecksumTests
{
    [Theory]
    [InlineData(true, false, true)]
    [InlineData(true, true, false)]
    [InlineData(false, true, true)]
    public void Only_a_validated_batch_lends_its_CRC_to_the_frame(bool isValidated, bool flipsBit, bool isAccepted)
    {
        var batch = new PayloadPool(retainedBytesMax: 0).Rent(100_003);
        new Random(1).NextBytes(batch.Span);
        BinaryPrimitives.WriteUInt32BigEndian(batch.Span[17..], Crc32C.Compute(batch.Span[21..]));
        batch.IsValidatedBatch = isValidated;
        if (flipsBit)
            batch.Span[500] ^= 1;
        using var blocks = new SocketBlockPool();
        var frame = new FrameBuffer(blocks);

        frame.Open(FrameType.Appends, counted: true);
        frame.WritePayload(batch);
        frame.WriteByte(1);
        frame.Close();

        var sent = new ReadOnlySequence<byte>([.. frame.Segments.SelectMany(static segment => segment)]);
        Assert.Equal(
            isAccepted ? FrameReadStatus.Done : FrameReadStatus.BadBody,
            FrameHeader.TryReadFrame(ref sent, 1 << 20, out _, out _)
        );
    }
}
