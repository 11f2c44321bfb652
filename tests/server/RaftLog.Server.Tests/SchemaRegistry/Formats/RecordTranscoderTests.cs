using System.Buffers.Binary;
using System.Text.Json;
using RaftLog.Schemas;

namespace RaftLog.Server.Tests.SchemaRegistry.Formats;

public class RecordTranscoderTests
{
    [Theory]
    [InlineData("numbers")]
    [InlineData("orders")]
    public async Task Plain_numbers_cause_few_requests_and_do_not_stop_the_decoding_of_other_records(string topic)
    {
        var requests = 0;
        var transcoder = new RecordTranscoder(path =>
        {
            requests++;
            return Task.FromResult<JsonElement?>(
                path == "schemas/ids/1" ? JsonSerializer.SerializeToElement(new { schema = "\"int\"" }) : null
            );
        });
        var number = new byte[sizeof(long)];

        for (var id = 2L; id < 1000; id++)
        {
            BinaryPrimitives.WriteInt64BigEndian(number, id << 24);
            Assert.Null(await transcoder.DecodeAsync("numbers", isKey: false, number, idHeader: null));
        }

        Assert.Equal(100, requests);
        var decoded = await transcoder.DecodeAsync(topic, isKey: false, (byte[])[0, 0, 0, 0, 1, 14], idHeader: null);
        Assert.Equal("7"u8.ToArray(), decoded?.Json);
    }
}
