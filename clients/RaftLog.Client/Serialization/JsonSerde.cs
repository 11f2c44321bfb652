using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace RaftLog.Client.Serialization;

/// <summary>A JSON serde. Caches one writer; concurrent callers create their own.</summary>
internal sealed class JsonSerde<T>(JsonTypeInfo<T> type, JsonWriterOptions writerOptions = default)
    : ISerde<T>,
        ICheckedSerde
{
    private Utf8JsonWriter? _idle;

    public IReadOnlyList<SerdeProblem> FindProblems(bool isWriting) => JsonContracts.FindProblems(type, isWriting);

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
    public T Deserialize(ReadOnlySpan<byte> data, in SerializationContext context)
    {
        try
        {
            return JsonSerializer.Deserialize(data, type)!;
        }
        catch (NotSupportedException e) when (LacksDiscriminator(e))
        {
            throw new JsonException(e.Message, e);
        }
        catch (Exception e) when (!IsProgramError(e))
        {
            // A constructor, setter or converter has rejected the data. Retry rules may name the exception's type.
            Failure.Mark(e, FailureKind.Malformed);
            throw;
        }
    }

    /// <summary>
    /// Finds a property that is ignored because of its case. A producer uses one naming policy, so the search ends at
    /// the first known property.
    /// </summary>
    /// <param name="data">JSON that this serde has read.</param>
    internal (string Written, string Declared)? FindCaseMismatch(ReadOnlySpan<byte> data)
    {
        if (type is not { Kind: JsonTypeInfoKind.Object, Options.PropertyNameCaseInsensitive: false })
            return null;
        var reader = new Utf8JsonReader(
            data,
            new()
            {
                AllowTrailingCommas = true,
                CommentHandling = JsonCommentHandling.Skip,
                MaxDepth = type.Options.MaxDepth,
            }
        );
        if (!reader.Read() || reader.TokenType != JsonTokenType.StartObject)
            return null;
        for (; reader.Read() && reader.TokenType == JsonTokenType.PropertyName; reader.Skip())
        {
            for (var i = 0; i < type.Properties.Count; i++)
            {
                if (reader.ValueTextEquals(type.Properties[i].Name))
                    return null;
            }

            // GetString would throw for invalid UTF-8, which the deserializer ignores in an unknown name.
            var written = Encoding.UTF8.GetString(reader.ValueSpan);
            foreach (var property in type.Properties)
            {
                if (property.Name.Equals(written, StringComparison.OrdinalIgnoreCase))
                    return (written, property.Name);
            }
        }

        return null;
    }

    /// <summary>Returns whether the contract or the deployment is wrong, which fails valid records too.</summary>
    private static bool IsProgramError(Exception e) =>
        e
            is NotSupportedException
                or InvalidOperationException { Source: "System.Text.Json" }
                or ObjectDisposedException
                or TypeInitializationException
                or TypeLoadException
                or MemberAccessException
                or OutOfMemoryException;

    /// <summary>Tells a missing discriminator from an unsupported type, which throws the same exception.</summary>
    private static bool LacksDiscriminator(NotSupportedException e) =>
        e.Message.Contains("discriminator", StringComparison.OrdinalIgnoreCase);
}
