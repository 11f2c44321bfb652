using RaftLog.Client;
using RaftLog.Client.SchemaRegistry;
using RaftLog.Protocol;

namespace RaftLog.Server.Tests.SchemaRegistry;

public class ValidationTests : BrokerTest
{
    internal static Dictionary<string, string> Validated => new() { ["raftlog.value.schema.validation"] = "true" };

    [Fact]
    public async Task Only_ids_of_the_topics_subject_are_accepted()
    {
        await Broker.CreateTopicAsync("t", 1, Validated, Cancel);
        await Broker.CreateTopicAsync(
            "keyed",
            1,
            new Dictionary<string, string> { ["raftlog.key.schema.validation"] = "true" },
            Cancel
        );
        await Api.RegisterAsync("other-value", Quoted("'int'"), "id 1 v1");

        await AssertRejectedAsync("t", [7], "value has no schema id");
        await AssertRejectedAsync("t", [0, 0, 0, 0, 1, 2], "value has schema id 1");
        await AssertRejectedAsync("keyed", [7], "key has no schema id");
        await ProduceAsync("t", new AvroSerde<int>(Registry), 1);
        await ProduceAsync("t", new AvroSerde<long>(Registry), 2);
        var guid = (await Api.SendAsync("GET /schemas/ids/2")).GetProperty("guid").GetGuid();
        await ProduceAsync(
            "t",
            Serdes.ByteArray,
            [6],
            new() { Headers = [new("__value_schema_id", [1, .. guid.ToByteArray(bigEndian: true)])] }
        );

        Assert.Equal(3, await LastAsync("t", new AvroSerde<long>(Registry)));
    }

    private async Task AssertRejectedAsync(string topic, byte[] value, string reason)
    {
        var failure = await Assert.ThrowsAsync<RaftLogException>(() => ProduceAsync(topic, Serdes.ByteArray, value));
        Assert.Equal(ErrorCode.InvalidRecord, failure.ErrorCode);
        Assert.Contains(reason, failure.Message, StringComparison.Ordinal);
    }
}
