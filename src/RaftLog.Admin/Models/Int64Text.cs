using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace RaftLog.Admin.Models;

/// <summary>
/// A 64-bit integer, serialized as a string because JavaScript rounds numbers beyond 53 bits. A JSON number is also
/// accepted as input.
/// </summary>
[JsonConverter(typeof(Converter))]
internal readonly record struct Int64Text(long Value)
{
    public static implicit operator Int64Text(long value) => new(value);

    internal sealed class Converter : JsonConverter<Int64Text>
    {
        public override Int64Text Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader.TokenType switch
            {
                JsonTokenType.Number when reader.TryGetInt64(out var number) => number,
                JsonTokenType.String
                    when long.TryParse(
                        reader.GetString(),
                        NumberStyles.AllowLeadingSign,
                        CultureInfo.InvariantCulture,
                        out var number
                    ) => number,
                _ => throw new JsonException(),
            };

        public override void Write(Utf8JsonWriter writer, Int64Text value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.Value.ToString(CultureInfo.InvariantCulture));
    }
}
