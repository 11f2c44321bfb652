using System.Text.Json;
using System.Text.Json.Serialization;

namespace RaftLog.Admin.Models;

/// <summary>
/// Reads exactly one enum name, and writes it in camel case. The standard converter combines a list of names bitwise,
/// so it would read the ACL operation "read, write" (3 and 4) as Alter (7).
/// </summary>
internal sealed class ExactEnumConverter<TEnum> : JsonConverter<TEnum>
    where TEnum : struct, Enum
{
    public override TEnum Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        reader.GetString() is { } name
        && name.All(char.IsAsciiLetter)
        && Enum.TryParse<TEnum>(name, ignoreCase: true, out var value)
            ? value
            : throw new JsonException();

    public override void Write(Utf8JsonWriter writer, TEnum value, JsonSerializerOptions options) =>
        writer.WriteStringValue(JsonNamingPolicy.CamelCase.ConvertName(value.ToString()));
}
