using RaftLog.Records;

namespace RaftLog.Client.Tests.Serialization;

public class RecordHeadersTests
{
    private static readonly RecordHeader[] Headers =
    [
        RecordHeaders.Text("via", "Köln"),
        RecordHeaders.Text("null", null),
        RecordHeaders.Text("via", "Bonn"),
        RecordHeaders.Text("empty", ""),
    ];

    [Fact]
    public void A_repeated_name_gives_the_last_header_or_all_in_order()
    {
        Assert.Equal("Köln"u8.ToArray(), Headers[0].Value);
        Assert.Equal("Bonn", Headers.GetText("via"));
        Assert.Equal(["Köln", "Bonn"], Headers.GetAll("via").Select(static h => h.GetText()));
    }

    [Fact]
    public void A_missing_header_differs_from_a_null_value_and_an_empty_value()
    {
        Assert.Null(Headers.GetLast("VIA"));
        Assert.Empty(Headers.GetAll("VIA"));
        Assert.Equal(new RecordHeader("null", null), Headers.GetLast("null"));
        Assert.Equal((null, null, ""), (Headers.GetText("VIA"), Headers.GetText("null"), Headers.GetText("empty")));
    }
}
