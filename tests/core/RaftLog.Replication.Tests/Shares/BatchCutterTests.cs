using RaftLog.Records;
using RaftLog.Replication.Shares;

namespace RaftLog.Replication.Tests.Shares;

public sealed class BatchCutterTests
{
    private const int ValueBytes = 100;
    private static readonly RaftGroupId Partition = new(Guid.NewGuid(), 0);

    [Theory]
    [InlineData(CompressionCodec.None)]
    [InlineData(CompressionCodec.Gzip)]
    [InlineData(CompressionCodec.Snappy)]
    [InlineData(CompressionCodec.Lz4)]
    [InlineData(CompressionCodec.Zstd)]
    public void A_cut_batch_has_only_the_acquired_records_with_their_offsets_and_timestamps(CompressionCodec codec)
    {
        var cut = new BatchCutter().Cut(Partition, BatchAt(1000, codec), [Range(990, 1001), Range(1500, 1502)]);

        Assert.True(RecordBatch.HasValidCrc(cut.Span));
        Assert.Equal(cut.Length, new RecordBatchHeader(cut.Span).TotalBytes);
        Assert.InRange(cut.Length, 3 * ValueBytes, 4 * ValueBytes);
        using var reader = new RecordBatchReader(cut.Span, cut.Length);
        List<(long, long)> found = [];
        var records = reader.Records;
        while (records.MoveNext())
            found.Add(
                (
                    reader.Header.BaseOffset.Value + records.Current.OffsetDelta,
                    reader.Header.BaseTimestamp + records.Current.TimestampDelta
                )
            );
        Assert.Equal([(1000, 7), (1500, 507), (1501, 508)], found);
        Assert.Equal(RecordFault.None, records.Fault);
    }

    [Fact]
    public void A_batch_stays_whole_if_that_is_smaller()
    {
        var batch = BatchAt(0, CompressionCodec.Zstd, isRandom: false);

        Assert.Equal(batch, new BatchCutter().Cut(Partition, batch, [Range(0, 900)]).ToArray());
    }

    [Fact]
    public void A_batch_is_decoded_once_until_it_is_consumed_or_evicted()
    {
        var cutter = new BatchCutter(cacheBytesMax: 150_000);
        var (first, second) = (BatchAt(0, CompressionCodec.Lz4), BatchAt(1000, CompressionCodec.Lz4));
        cutter.Cut(Partition, first, [Range(0, 1)]);
        var decoded = cutter.Find(Partition, first);
        cutter.Cut(Partition, first, [Range(1, 2)]);
        Assert.NotNull(decoded);
        Assert.Same(decoded, cutter.Find(Partition, first));

        cutter.Cut(Partition, second, [Range(1000, 1001)]);
        Assert.Null(cutter.Find(Partition, first));
        cutter.Cut(Partition, second, [Range(1999, 2000)]);
        Assert.Null(cutter.Find(Partition, second));
    }

    private static ShareRange Range(long first, long end) => new(new Offset(first), new Offset(end));

    private static byte[] BatchAt(long baseOffset, CompressionCodec codec, bool isRandom = true)
    {
        var (builder, value) = (new RecordBatchBuilder(new RecordBatchOptions { Codec = codec }), new byte[ValueBytes]);
        var random = new Random(1);
        for (var i = 0; i < 1000; i++)
        {
            if (isRandom)
                random.NextBytes(value);
            builder.Append(7 + i, NullableBytes.Null, new NullableBytes(value));
        }

        var batch = builder.ToArray();
        RecordBatch.StampBaseOffset(batch, new Offset(baseOffset));
        return batch;
    }
}
