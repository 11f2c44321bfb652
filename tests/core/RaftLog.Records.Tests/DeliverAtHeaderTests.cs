using System.Text;

namespace RaftLog.Records.Tests;

public sealed class DeliverAtHeaderTests
{
    [Theory]
    [InlineData("61500", 61_500L)]
    [InlineData("1970-01-01T00:01Z", 60_000L)]
    [InlineData("1970-01-01T02:01+02:00", 60_000L)]
    [InlineData("1970-01-01T00:01:05Z", 65_000L)]
    [InlineData("1970-01-01T00:01:05.123456789Z", 65_123L)]
    [InlineData("1970-01-01T02:01:05.123456789+02:00", 65_123L)]
    [InlineData("1970-01-01T00:01:05.123456789", null)]
    [InlineData("1970-01-01T00:01", null)]
    [InlineData(".123456789Z", null)]
    public void A_time_needs_an_offset_and_may_have_any_precision(string value, long? expectedMs)
    {
        var batch = new RecordBatchBuilder()
            .Append(
                0,
                NullableBytes.Null,
                NullableBytes.Null,
                [new RecordHeader(DeliverAtHeader.Key, Encoding.UTF8.GetBytes(value))]
            )
            .ToArray();
        using var reader = new RecordBatchReader(batch, batch.Length);
        var records = reader.Records;
        Assert.True(records.MoveNext());

        Assert.Equal(expectedMs, DeliverAtHeader.TryRead(records.Current, out var dueMs) ? dueMs : null);
    }
}
