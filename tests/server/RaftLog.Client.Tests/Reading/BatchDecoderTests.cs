using RaftLog.Client.Reading;
using RaftLog.Primitives;
using RaftLog.Records;

namespace RaftLog.Client.Tests.Reading;

public class BatchDecoderTests
{
    [Theory]
    [InlineData(1_700_000_000_000_000, 9999)] // microseconds
    [InlineData(long.MinValue, 1)]
    public void An_out_of_range_timestamp_is_clamped_and_the_record_is_delivered(long timestamp, int year)
    {
        var builder = new RecordBatchBuilder(new RecordBatchOptions());
        builder.Append(timestamp, default, new NullableBytes("value"u8), []);
        var batch = builder.ToPayload(new PayloadPool());
        var decoder = new BatchDecoder<string, string>("orders", Serdes.String, Serdes.String);

        var records = decoder.Decode(new FetchedBatch(0, 0, long.MaxValue, batch.Memory), out var rejection);
        batch.Release();

        Assert.Null(rejection);
        Assert.Equal(("value", year), (records[0].Value, records[0].Timestamp.Year));
    }
}
