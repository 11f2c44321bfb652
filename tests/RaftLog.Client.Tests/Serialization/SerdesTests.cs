using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace RaftLog.Client.Tests.Serialization;

public class SerdesTests
{
    private static readonly SerializationContext Context = new("orders", IsKey: false);

    [Fact]
    public void Json_by_reflection_round_trips_and_rejects_other_bytes()
    {
        var serde = Serdes.Json<Order>();

        var bytes = Serialize(serde, new Order("tea", 2));

        Assert.Equal("""{"Item":"tea","Count":2}""", Encoding.UTF8.GetString(bytes));
        Assert.Equal(new Order("tea", 2), serde.Deserialize(bytes, Context));
        Assert.ThrowsAny<JsonException>(() => serde.Deserialize("tea"u8, Context));
    }

    [Fact]
    public void Json_by_reflection_applies_naming_and_escaping_options()
    {
        var serde = Serdes.Json<Order>(
            new JsonSerializerOptions(JsonSerializerDefaults.Web)
            {
                Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
            }
        );

        Assert.Equal("""{"item":"café","count":2}""", Encoding.UTF8.GetString(Serialize(serde, new Order("café", 2))));
    }

    private static byte[] Serialize<T>(ISerde<T> serde, T value)
    {
        var writer = new ArrayBufferWriter<byte>();
        serde.Serialize(value, writer, Context);
        return writer.WrittenSpan.ToArray();
    }

    private sealed record Order(string Item, int Count);
}
