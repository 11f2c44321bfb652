using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Schemas;

/// <summary>
/// Records of <c>__raftlog_schemas</c>: a text key and a JSON value (docs/internals/log-format.md). The property names
/// of the stored types are part of the format.
/// </summary>
public static class SchemaRecordCodec
{
    private static readonly SchemaRecordJson Json = new(
        new JsonSerializerOptions
        {
            PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
            DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
            Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
            RespectNullableAnnotations = true,
            RespectRequiredConstructorParameters = true,
        }
    );

    /// <summary>Returns a record's key and value.</summary>
    public static (byte[] Key, byte[]? Value) Write(SchemaRecord record) =>
        record switch
        {
            HighestIdRecord it => Write("highest-id", it, Json.HighestIdRecord),
            SchemaContentRecord it => Write($"schema/{it.Id}", it.Schema, Json.StoredSchema),
            SchemaVersionRecord it => Write(
                $"version/{it.Key.Version}/{it.Key.Subject}",
                it.Version,
                Json.StoredVersion
            ),
            SubjectSettingsRecord it => Write($"settings/{it.Subject}", it.Settings, Json.SubjectSettings),
        };

    /// <summary>Returns null for a kind of key that this release does not know.</summary>
    /// <exception cref="MalformedMessageException">The record is malformed.</exception>
    public static SchemaRecord? Read(byte[] key, byte[]? value)
    {
        try
        {
            return Encoding.UTF8.GetString(key).Split('/') switch
            {
                ["highest-id"] => Value(Json.HighestIdRecord),
                ["schema", var id] => new SchemaContentRecord(Number(id), Value(Json.StoredSchema)),
                ["version", var version, .. var subject] => new SchemaVersionRecord(
                    new(string.Join('/', subject), Number(version)),
                    Value(Json.StoredVersion)
                ),
                ["settings", .. var subject] => new SubjectSettingsRecord(
                    string.Join('/', subject),
                    Value(Json.SubjectSettings)
                ),
                _ => null,
            };
        }
        catch (Exception e) when (e is JsonException or FormatException or OverflowException)
        {
            throw new MalformedMessageException($"A schema record is malformed: {e.Message}");
        }

        T? Value<T>(JsonTypeInfo<T> type) => value is null ? default : JsonSerializer.Deserialize(value, type);
        static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);
    }

    private static (byte[], byte[]?) Write<T>(string key, T? value, JsonTypeInfo<T> type) =>
        (Encoding.UTF8.GetBytes(key), value is null ? null : JsonSerializer.SerializeToUtf8Bytes(value, type));
}

[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(HighestIdRecord))]
[JsonSerializable(typeof(StoredSchema))]
[JsonSerializable(typeof(StoredVersion))]
[JsonSerializable(typeof(SubjectSettings))]
internal sealed partial class SchemaRecordJson : JsonSerializerContext;
