using RaftLog.Primitives;

namespace RaftLog.Records.Tests;

public sealed class BatchFilterTests
{
    private const int BytesMax = 1 << 20;
    private static readonly long[] TimestampsMs = [5000, 4000, 9000, 4500, 7000];

    public static TheoryData<CompressionCodec> Codecs => new(Enum.GetValues<CompressionCodec>());

    [Theory]
    [MemberData(nameof(Codecs))]
    public void Any_retained_subset_of_records_is_unchanged(CompressionCodec codec)
    {
        var batch = Batch(codec);
        for (var choice = 0; choice < 0b11111; choice++)
        {
            var filtered = Filter(batch, choice);

            var expected = RecordsOf(batch).Where((_, i) => ((choice >> i) & 1) == 1).ToList();
            var header = new RecordBatchHeader(filtered);
            Assert.Equal(expected, RecordsOf(filtered));
            Assert.True(RecordBatch.HasValidCrc(filtered));
            Assert.Equal(filtered.Length, header.TotalBytes);
            Assert.Equal(
                (100, 104, 3),
                (header.BaseOffset.Value, header.LastOffset.Value, header.PartitionLeaderEpoch)
            );
            Assert.Equal((7, 24, true), (header.ProducerId, header.LastSequence, header.IsTransactional));
            Assert.Equal(expected.Select(r => r.TimestampMs).DefaultIfEmpty(-1).Max(), header.MaxTimestamp);
            Assert.Equal(choice == 0 ? CompressionCodec.None : codec, header.Codec);
        }
    }

    [Theory]
    [MemberData(nameof(Codecs))]
    public void Filtering_twice_gives_the_bytes_of_filtering_once(CompressionCodec codec)
    {
        var batch = Batch(codec);

        Assert.Equal(Filter(batch, 0b01010), Filter(Filter(batch, 0b01110), 0b01010));
        Assert.Equal(new BatchFilter(BytesMax).Empty(batch).ToArray(), Filter(Filter(batch, 0b01010), 0));
    }

    [Theory]
    [MemberData(nameof(Codecs))]
    public void A_fully_retained_or_unreadable_batch_is_unchanged(CompressionCodec codec)
    {
        var batch = Batch(codec);

        Assert.False(new BatchFilter(BytesMax).TryFilter(batch, new Choice(0b11111), out _));
        Assert.False(new BatchFilter(BytesMax).TryFilter(batch.AsSpan(0, batch.Length - 20), new Choice(0), out _));
    }

    [Fact]
    public void Log_append_time_is_preserved_in_the_header()
    {
        var batch = Batch(CompressionCodec.None);
        RecordBatch.StampLogAppendTime(batch, 123_456);

        Assert.Equal(123_456, new RecordBatchHeader(Filter(batch, 1)).MaxTimestamp);
        Assert.Equal(123_456, new RecordBatchHeader(Filter(batch, 0)).MaxTimestamp);
    }

    private static byte[] Batch(CompressionCodec codec)
    {
        var builder = new RecordBatchBuilder(
            new()
            {
                Codec = codec,
                BaseOffset = new(100),
                LeaderEpoch = new(3),
                ProducerId = 7,
                ProducerEpoch = 1,
                BaseSequence = 20,
                IsTransactional = true,
            }
        );
        for (var i = 0; i < TimestampsMs.Length; i++)
            builder.Append(TimestampsMs[i], new[] { (byte)i }, i == 3 ? null : new byte[i * 50]);
        return builder.ToArray();
    }

    private static byte[] Filter(byte[] batch, int choice)
    {
        Assert.True(new BatchFilter(BytesMax).TryFilter(batch, new Choice(choice), out var filtered));
        return filtered.ToArray();
    }

    private static List<(int OffsetDelta, long TimestampMs, byte Key, int ValueLength)> RecordsOf(byte[] batch)
    {
        using var reader = new RecordBatchReader(batch, BytesMax);
        var found = new List<(int, long, byte, int)>();
        var records = reader.Records;
        while (records.MoveNext())
        {
            var record = records.Current;
            found.Add(
                (
                    record.OffsetDelta,
                    reader.Header.BaseTimestamp + record.TimestampDelta,
                    record.Key.Span[0],
                    record.Value.Length
                )
            );
        }

        Assert.Equal((RecordFault.None, RecordFault.None), (reader.Fault, records.Fault));
        return found;
    }

    private sealed class Choice(int bits) : IRecordSelector
    {
        public bool Keeps(Offset offset, scoped in RecordView record) => ((bits >> (int)(offset.Value - 100)) & 1) == 1;
    }
}
