using System.Buffers;
using System.Buffers.Text;
using System.Text;
using System.Text.Json;

namespace RaftLog.Schemas;

/// <summary>A valid schema in one of the three formats, with its references resolved. Immutable.</summary>
public abstract class ParsedSchema
{
    /// <summary>The <c>schemaType</c> of Avro, which is the default.</summary>
    public const string AvroType = "AVRO";

    /// <summary>The <c>schemaType</c> of JSON Schema.</summary>
    public const string JsonType = "JSON";

    /// <summary>The <c>schemaType</c> of Protobuf.</summary>
    public const string ProtobufType = "PROTOBUF";

    /// <summary>The <c>schemaType</c>.</summary>
    public abstract string Type { get; }

    /// <summary>The length of this schema's text and the texts of all schemas that it references.</summary>
    public int TotalChars => Chars + Dependencies.Sum(static each => each.Schema.Chars);

    /// <summary>Null except for Protobuf.</summary>
    public virtual MessageLayout? Layout => null;

    /// <summary>
    /// Describes a name that has two definitions in the schema and its references; null if there is none. Clients
    /// disagree on the data of such a schema. It is parsed nevertheless, because registries have stored such schemas.
    /// </summary>
    public string? Conflict { get; private set; }

    /// <summary>False if almost any bytes are valid data, as for an Avro primitive.</summary>
    internal virtual bool HasStructure => true;

    /// <summary>The direct references, followed by the indirect references.</summary>
    internal IReadOnlyList<(string Name, ParsedSchema Schema)> Dependencies { get; private set; } = [];

    internal int Chars { get; private set; }

    /// <summary>True if the text of a Protobuf schema is a Base64-encoded file descriptor.</summary>
    public static bool IsDescriptor(string text) => Base64.IsValid(text) && !text.Contains(' ');

    /// <summary>Returns the text, after checking that it is small enough to be parsed.</summary>
    /// <exception cref="SchemaException">The text is too large.</exception>
    public static string RequireSize(string text) =>
        Encoding.UTF8.GetByteCount(text) is var bytes and > SchemaLimits.BytesMax
            ? throw new SchemaException(
                $"the schema has {bytes} bytes, and the limit is {SchemaLimits.BytesMax}; split it with references"
            )
            : text;

    /// <summary>Prints the schema.</summary>
    /// <exception cref="SchemaException">The schema is too complex.</exception>
    public abstract string Print(SchemaForm form);

    /// <summary>
    /// Runs the checks that apply only with <c>normalize</c>, because many existing schemas fail them.
    /// </summary>
    /// <exception cref="SchemaException">A check failed.</exception>
    public virtual void ValidateStrictly()
    {
        // Only Avro has such checks.
    }

    /// <summary>Returns the reasons that this schema cannot read all data of the writer's schema.</summary>
    public IReadOnlyList<Incompatibility> FindIncompatibilities(ParsedSchema writer)
    {
        if (writer.Type != Type)
            return [new("SCHEMA_TYPE_CHANGED", "$", $"the reader is {Type} and the writer is {writer.Type}")];
        try
        {
            return Compare(writer, new WorkBudget());
        }
        catch (SchemaException e)
        {
            return [new("UNDECIDABLE", "$", $"the schemas cannot be compared: {e.Message}")];
        }
    }

    /// <summary>True if the schemas and their references differ at most in what does not affect the data.</summary>
    /// <exception cref="SchemaException">The schemas are too complex.</exception>
    public bool IsEquivalentTo(ParsedSchema other) =>
        HasSameData(other)
        && Layout?.Order == other.Layout?.Order
        && Dependencies.All(own => other.Dependencies.Any(each => own.Schema.HasSameData(each.Schema)));

    /// <summary>Converts the bytes that follow a record's schema id to JSON.</summary>
    /// <param name="withDefaults">True to add the fields that Protobuf omits because they have their default.</param>
    /// <returns>The JSON, and the reason that it may differ from the producer's data; null if there is none.</returns>
    /// <exception cref="SchemaException">The bytes do not match the schema.</exception>
    public (byte[] Json, string? Warning) Decode(ReadOnlyMemory<byte> payload, bool withDefaults = false)
    {
        string? warning = null;
        var json = JsonText.Write(writer => warning = Decode(payload, withDefaults, writer, new WorkBudget()));
        return (JsonEscapes.Reduce(json), Conflict ?? warning);
    }

    /// <summary>Converts JSON to the bytes that follow a record's schema id.</summary>
    /// <param name="output">Receives the bytes.</param>
    /// <param name="message">The name of the Protobuf message; null for the first message.</param>
    /// <exception cref="SchemaException">The JSON is invalid or does not match the schema.</exception>
    public void Encode(ReadOnlyMemory<byte> json, IBufferWriter<byte> output, string? message = null)
    {
        if (message is not null && Type != ProtobufType)
            throw new SchemaException($"a message name applies only to Protobuf, and the schema is {Type}");
        if (Conflict is not null)
            throw new SchemaException(Conflict);
        output.Write(Encode(new JsonText(json).Root, message, new WorkBudget()));
    }

    /// <summary>Completes a new schema with its references, and looks for a <see cref="Conflict"/>.</summary>
    internal void Link(
        int chars,
        IReadOnlyList<(string Name, ParsedSchema Schema)> references,
        ILookup<string, ParsedSchema> byName,
        IReadOnlyList<(string Name, ParsedSchema Schema)> dependencies
    )
    {
        (Dependencies, Chars) = (dependencies, chars);
        Conflict = references
            .Select(static each => each.Schema.Conflict)
            .FirstOrDefault(static each => each is not null)
            ?? DescribeConflict("reference name", byName.FirstOrDefault(Differ)?.Key)
            ?? DescribeConflict("name", FindConflictingType())
            ?? DescribeConflict("field number", FindConflictingFieldNumber());
    }

    private protected abstract IReadOnlyList<Incompatibility> Compare(ParsedSchema writer, WorkBudget budget);

    /// <summary>Returns a name that the schema and its references define in different ways, or null.</summary>
    private protected abstract string? FindConflictingType();

    /// <summary>Returns a message and a number that two of its fields or extensions have, or null.</summary>
    private protected virtual string? FindConflictingFieldNumber() => null;

    /// <summary>True if the schemas differ at most in what does not affect the data, such as documentation.</summary>
    private protected abstract bool HasSameData(ParsedSchema other);

    /// <summary>Returns a warning, or null.</summary>
    private protected abstract string? Decode(
        ReadOnlyMemory<byte> payload,
        bool withDefaults,
        Utf8JsonWriter json,
        WorkBudget budget
    );

    private protected abstract byte[] Encode(JsonElement value, string? message, WorkBudget budget);

    private static bool Differ(IEnumerable<ParsedSchema> schemas) => !schemas.Skip(1).All(schemas.First().HasSameData);

    private static string? DescribeConflict(string kind, string? name) =>
        name is null
            ? null
            : $"the {kind} '{SchemaException.Clip(name)}' has two different definitions in the schema and its direct and indirect references; keep one definition, and one version of each subject";
}

/// <summary>The ways to print a schema.</summary>
public enum SchemaForm
{
    /// <summary>The stored text: uniform white space, and no comments.</summary>
    Canonical,

    /// <summary>The stored text with <c>normalize</c>: sorted wherever the order has no meaning.</summary>
    Normalized,

    /// <summary>
    /// The text of the fingerprint. Fingerprints are stored, so this form must never change. It qualifies Protobuf's
    /// type names, and does not keep the <see cref="MessageLayout"/>, so it must not be returned to a client.
    /// </summary>
    Identity,

    /// <summary>Like <see cref="Identity"/>, but sorted.</summary>
    NormalizedIdentity,

    /// <summary>Protobuf's Base64-encoded file descriptor; the canonical text for the other formats.</summary>
    Serialized,

    /// <summary>Avro with its references inlined; the canonical text for the other formats.</summary>
    Resolved,
}
