using System.Buffers;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;

namespace RaftLog.Schemas;

/// <summary>
/// A parsed JSON text that knows the line and column of each value. All its strings are valid Unicode.
/// </summary>
internal sealed class JsonText
{
    private readonly ReadOnlyMemory<byte> _utf8;

    internal JsonText(string text)
        : this(Encoding.UTF8.GetBytes(text)) { }

    /// <exception cref="SchemaException">The text is not JSON.</exception>
    internal JsonText(ReadOnlyMemory<byte> utf8)
    {
        _utf8 = utf8;
        if (!Utf8.IsValid(utf8.Span))
            throw new SchemaException("the JSON is not valid UTF-8");

        // Avro's Java parser accepts comments, so many schema files start with a licence header.
        var reader = new Utf8JsonReader(
            utf8.Span,
            new() { CommentHandling = JsonCommentHandling.Skip, MaxDepth = SchemaLimits.DepthMax }
        );
        try
        {
            while (reader.Read())
            {
                if (reader.ValueIsEscaped)
                    reader.GetString();
            }
        }
        catch (JsonException e)
        {
            var problem = e.Message.Split(
                [" LineNumber:", " which is not supported in this mode"],
                StringSplitOptions.None
            )[0];
            throw ErrorAt(OffsetOf(e), $"invalid JSON: {SchemaException.Clip(problem.TrimEnd('.'))}");
        }
        catch (InvalidOperationException)
        {
            throw ErrorAt((int)reader.TokenStartIndex, "the string contains half of a surrogate pair");
        }

        // The document is never disposed, because its elements live as long as the schema.
        Root = JsonDocument
            .Parse(utf8, new() { CommentHandling = JsonCommentHandling.Skip, MaxDepth = SchemaLimits.DepthMax })
            .RootElement;
    }

    internal JsonElement Root { get; }

    /// <summary>Returns an object's members. The last value of a repeated name wins, as in most JSON parsers.</summary>
    internal static OrderedDictionary<string, JsonElement> MembersOf(JsonElement value)
    {
        var members = new OrderedDictionary<string, JsonElement>();
        foreach (var member in value.EnumerateObject())
            members[member.Name] = member.Value;
        return members;
    }

    internal static int SizeOf(JsonElement value) => JsonMarshal.GetRawUtf8Value(value).Length;

    internal static string Describe(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Object => "an object",
            JsonValueKind.Array => "an array",
            _ => SchemaException.Clip(value.GetRawText()),
        };

    internal static byte[] Write(Action<Utf8JsonWriter> write)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer, new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
            write(json);
        return buffer.WrittenSpan.ToArray();
    }

    /// <summary>Copies a value without its white space, and optionally sorts the members of objects.</summary>
    internal static void Copy(JsonElement value, Utf8JsonWriter json, bool sorts)
    {
        if (value.ValueKind == JsonValueKind.Object)
        {
            json.WriteStartObject();
            CopyMembers(MembersOf(value), json, sorts);
            json.WriteEndObject();
        }
        else if (value.ValueKind == JsonValueKind.Array)
        {
            json.WriteStartArray();
            foreach (var item in value.EnumerateArray())
                Copy(item, json, sorts);
            json.WriteEndArray();
        }
        else
        {
            value.WriteTo(json);
        }
    }

    internal static void CopyMembers(
        IEnumerable<KeyValuePair<string, JsonElement>> members,
        Utf8JsonWriter json,
        bool sorts
    )
    {
        foreach (
            var (name, value) in sorts ? members.OrderBy(static each => each.Key, StringComparer.Ordinal) : members
        )
        {
            json.WritePropertyName(name);
            Copy(value, json, sorts);
        }
    }

    /// <summary>Writes a number. JSON has no NaN and no infinity, so those become strings.</summary>
    internal static void WriteFloat(Utf8JsonWriter json, double value, bool isSingle)
    {
        if (!double.IsFinite(value))
            json.WriteStringValue(value.ToString(CultureInfo.InvariantCulture));
        else if (isSingle)
            json.WriteNumberValue((float)value);
        else
            json.WriteNumberValue(value);
    }

    /// <summary>
    /// True if a floating-point type would turn a finite number into infinity, or a nonzero one into 0.
    /// </summary>
    internal static bool IsOutOfRange(string number, bool isSingle)
    {
        if (!double.TryParse(number, NumberStyles.Float, CultureInfo.InvariantCulture, out var value))
            return false;
        var stored = isSingle ? (float)value : value;
        return (stored == 0 || double.IsInfinity(stored))
            && number.Split('e', 'E')[0].AsSpan().ContainsAnyInRange('1', '9');
    }

    /// <exception cref="SchemaException">The output is already nested as deeply as allowed.</exception>
    internal static void RequireDepth(Utf8JsonWriter json)
    {
        if (json.CurrentDepth >= SchemaLimits.DepthMax - 1)
            throw new SchemaException($"nested more than {SchemaLimits.DepthMax} levels deep");
    }

    /// <summary>Returns the value's byte offset, which identifies it within this text.</summary>
    internal int OffsetOf(JsonElement value) =>
        _utf8.Span.Overlaps(JsonMarshal.GetRawUtf8Value(value), out var offset) ? offset : 0;

    internal SchemaException Error(JsonElement at, string problem) => ErrorAt(OffsetOf(at), problem);

    internal string String(JsonElement value, string name) =>
        Require(value, JsonValueKind.String, name, "a string").ToString();

    internal JsonElement.ArrayEnumerator Array(JsonElement value, string name) =>
        Require(value, JsonValueKind.Array, name, "an array").EnumerateArray();

    internal OrderedDictionary<string, JsonElement> Object(JsonElement value, string name) =>
        MembersOf(Require(value, JsonValueKind.Object, name, "an object"));

    internal JsonElement Require(JsonElement value, JsonValueKind kind, string name, string expected) =>
        value.ValueKind == kind ? value : throw Error(value, $"{name} must be {expected}, but is {Describe(value)}");

    private int OffsetOf(JsonException error)
    {
        var lineStart = 0;
        for (var line = 0; line < error.LineNumber; line++)
            lineStart += _utf8.Span[lineStart..].IndexOf((byte)'\n') + 1;
        return (int)Math.Min(_utf8.Length, lineStart + (error.BytePositionInLine ?? 0));
    }

    private SchemaException ErrorAt(int offset, string problem) =>
        SchemaException.At(Encoding.UTF8.GetString(_utf8.Span[..offset]), problem);
}
