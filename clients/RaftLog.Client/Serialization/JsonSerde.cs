using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace RaftLog.Client.Serialization;

/// <summary>A JSON serde. Caches one writer; concurrent callers create their own.</summary>
internal sealed class JsonSerde<T>(JsonTypeInfo<T> type, JsonWriterOptions writerOptions = default) : ISerde<T>
{
    private Utf8JsonWriter? _idle;

    public void Serialize(T value, IBufferWriter<byte> writer, in SerializationContext context)
    {
        var json = Interlocked.Exchange(ref _idle, null);
        if (json is null)
            json = new Utf8JsonWriter(writer, writerOptions);
        else
            json.Reset(writer);
        JsonSerializer.Serialize(json, value, type);
        json.Flush();
        _idle = json;
    }

    // The result may be null: a JSON null is returned as null.
    /// <exception cref="JsonException">The bytes are not JSON of this type.</exception>
    public T Deserialize(ReadOnlySpan<byte> data, in SerializationContext context) =>
        JsonSerializer.Deserialize(data, type)!;
}
