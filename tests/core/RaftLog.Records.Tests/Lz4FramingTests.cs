using System.Buffers.Binary;
using K4os.Compression.LZ4.Streams;
using K4os.Hash.xxHash;
using RaftLog.Records.Compression;
using static RaftLog.Records.Tests.Samples;

namespace RaftLog.Records.Tests;

/// <summary>
/// The subset of the LZ4 frame format that Kafka's Java client reads. Each case was checked against Apache Kafka.
/// </summary>
public class Lz4FramingTests
{
    private const byte Independent = 0x60;

    [Theory]
    [InlineData(Independent, 0x40, true)]
    [InlineData(Independent, 0x50, true)]
    [InlineData(Independent, 0x70, true)]
    [InlineData(Independent | 0x04, 0x40, true)]
    [InlineData(Independent | 0x08, 0x40, true)]
    [InlineData(Independent | 0x10, 0x40, true)]
    [InlineData(Independent | 0x1C, 0x40, true)]
    [InlineData(0x40, 0x40, false)]
    [InlineData(0x20, 0x40, false)]
    [InlineData(0xA0, 0x40, false)]
    [InlineData(Independent | 0x02, 0x40, false)]
    [InlineData(Independent | 0x01, 0x40, false)]
    [InlineData(Independent, 0x41, false)]
    [InlineData(Independent, 0xC0, false)]
    [InlineData(Independent, 0x30, false)]
    public void Flags_and_block_sizes_are_those_Java_knows(byte flags, byte blockSize, bool isRead) =>
        Assert.Equal(isRead, Lz4Framing.IsJavaCompatible(Frame(flags, blockSize, [1, 2, 3])));

    [Fact]
    public void Another_magic_or_a_wrong_header_checksum_is_not_read()
    {
        var frame = Frame(Independent, 0x40, [1, 2, 3]);
        foreach (var at in (int[])[0, 3, 6])
        {
            var other = (byte[])[.. frame];
            other[at] ^= 1;
            Assert.False(Lz4Framing.IsJavaCompatible(other));
        }
    }

    [Fact]
    public void A_frame_that_is_cut_anywhere_or_followed_by_anything_is_not_read()
    {
        var frame = Frame(Independent | 0x1C, 0x40, [1, 2, 3], [4]);

        Assert.True(Lz4Framing.IsJavaCompatible(frame));
        for (var cut = 0; cut < frame.Length; cut++)
            Assert.False(Lz4Framing.IsJavaCompatible(frame.AsSpan(0, cut)));
        Assert.False(Lz4Framing.IsJavaCompatible([.. frame, 0]));
        Assert.False(Lz4Framing.IsJavaCompatible([.. frame, .. frame]));
    }

    [Fact]
    public void A_block_larger_than_the_frame_says_or_an_empty_one_is_not_read()
    {
        Assert.True(Lz4Framing.IsJavaCompatible(Frame(Independent, 0x40, new byte[65_536])));
        Assert.False(Lz4Framing.IsJavaCompatible(Frame(Independent, 0x40, new byte[65_537])));
        Assert.False(Lz4Framing.IsJavaCompatible(Frame(Independent, 0x40, Array.Empty<byte>())));
    }

    [Fact]
    public void Compressed_output_is_readable_by_all_decoders_at_every_level_and_size()
    {
        var random = new Random(7);
        foreach (var size in (int[])[1, 1000, 65_536, 300_000])
        {
            var noise = new byte[size];
            random.NextBytes(noise);
            for (var level = 1; level <= 17; level += 4)
            {
                foreach (var source in (byte[][])[noise, new byte[size]])
                {
                    var output = new System.Buffers.ArrayBufferWriter<byte>();
                    RecordCompression.Compress(CompressionCodec.Lz4, source, output, level);
                    Assert.True(Lz4Framing.IsJavaCompatible(output.WrittenSpan), $"{size} bytes at level {level}");
                }
            }
        }
    }

    /// <summary>Earlier releases accepted such batches, so existing logs contain them.</summary>
    [Fact]
    public void A_produced_batch_with_linked_blocks_is_refused_and_a_stored_one_is_read()
    {
        var plain = Three();
        var settings = new LZ4EncoderSettings { ChainBlocks = true };
        var frame = LZ4Frame
            .Encode(plain.AsSpan(RecordBatchHeader.Bytes), new System.Buffers.ArrayBufferWriter<byte>(), settings)
            .WrittenSpan;
        byte[] batch = [.. plain.AsSpan(0, RecordBatchHeader.Bytes), .. frame];
        BinaryPrimitives.WriteInt16BigEndian(batch.AsSpan(21), (short)CompressionCodec.Lz4);
        RecordBatch.Seal(batch);

        Assert.Equal(BatchValidationResult.CompressionInvalid, BatchValidator.Validate(batch, Rules, out _));
        using var reader = new RecordBatchReader(batch, 1 << 20);
        Assert.Equal(RecordFault.None, reader.Fault);
        Assert.Equal(plain.AsSpan(RecordBatchHeader.Bytes), reader.Block);
    }

    private static byte[] Frame(byte flags, byte blockSize, params byte[][] blocks)
    {
        var frame = new List<byte> { 0x04, 0x22, 0x4D, 0x18, flags, blockSize };
        if ((flags & 0x08) != 0)
            frame.AddRange(new byte[8]);
        if ((flags & 0x01) != 0)
            frame.AddRange(new byte[4]);
        frame.Add((byte)(XXH32.DigestOf(frame.ToArray().AsSpan(4)) >> 8));
        foreach (var block in blocks)
        {
            frame.AddRange(BitConverter.GetBytes(0x8000_0000 | (uint)block.Length));
            frame.AddRange(block);
            if ((flags & 0x10) != 0)
                frame.AddRange(new byte[4]);
        }

        frame.AddRange(new byte[4]);
        if ((flags & 0x04) != 0)
            frame.AddRange(new byte[4]);
        return [.. frame];
    }
}
