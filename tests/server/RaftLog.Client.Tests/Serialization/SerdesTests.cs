using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;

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

    [Fact]
    public void Json_that_the_type_rejects_is_malformed_unless_the_program_or_a_dependency_is_at_fault()
    {
        Assert.Equal(FailureKind.Malformed, FailureOf<Shape>("{}").Kind);
        Assert.Equal(FailureKind.Malformed, FailureOf<Shape[]>("[{}]").Kind);
        Assert.Equal(FailureKind.Malformed, FailureOf<Validated>("""{"Id":"state"}""").Kind);
        var rejected = FailureOf<Validated>("""{"Id":""}""");
        Assert.Equal((FailureKind.Malformed, typeof(ArgumentException)), (rejected.Kind, rejected.Reason.GetType()));

        Assert.Equal(FailureKind.Outage, FailureOf<Validated>("""{"Id":"io"}""").Kind);
        Assert.Equal(FailureKind.Unknown, FailureOf<IDisposable>("{}").Kind);
        Assert.Equal(FailureKind.Unknown, FailureOf<Unbound>("{}").Kind);

        static Failure FailureOf<T>(string json) =>
            Failure.OfDeserializer(
                Assert.ThrowsAny<Exception>(() => Serdes.Json<T>().Deserialize(Encoding.UTF8.GetBytes(json), Context))
            );
    }

    private static byte[] Serialize<T>(ISerde<T> serde, T value)
    {
        var writer = new ArrayBufferWriter<byte>();
        serde.Serialize(value, writer, Context);
        return writer.WrittenSpan.ToArray();
    }

    private sealed record Order(string Item, int Count);

    [JsonDerivedType(typeof(Circle), "circle")]
    private abstract record Shape;

    private sealed record Circle : Shape;

    private sealed class Validated(string id)
    {
        public string Id { get; } =
            id switch
            {
                "" => throw new ArgumentException("The id is empty.", nameof(id)),
                "io" => throw new IOException(),
                _ => throw new InvalidOperationException(),
            };
    }

    /// <summary>Has a constructor parameter that matches no property.</summary>
    private sealed class Unbound(int other)
    {
        public int Count => other;
    }
}
