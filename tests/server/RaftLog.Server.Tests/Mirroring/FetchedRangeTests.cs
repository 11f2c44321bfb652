using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Server.Mirroring.Copying;

namespace RaftLog.Server.Tests.Mirroring;

public sealed class FetchedRangeTests
{
    [Theory]
    [InlineData(127, null)]
    [InlineData(128, "decompressedTooLarge")]
    public void A_batch_that_compaction_could_not_decompress_is_not_copied(int records, string? problem)
    {
        var builder = new RecordBatchBuilder(new() { Codec = CompressionCodec.Lz4 });
        var value = new byte[1 << 20];
        for (var i = 0; i < records; i++)
            builder.Append(timestampMs: 0, key: value.AsSpan(0, 1), value);

        var range = FetchedRange.Read(builder.ToArray(), Offset.Zero, Offset.Zero, RecordBatch.DefaultBytesMax);

        Assert.Equal((problem, problem is null ? records : 0), (range.Problem?.Code, (int)range.End.Value));
    }
}
