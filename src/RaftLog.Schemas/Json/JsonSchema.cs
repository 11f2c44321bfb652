using System.Text;
using System.Text.Json;

namespace RaftLog.Schemas.Json;

/// <summary>A JSON Schema of draft 4, 6, 7, 2019-09 or 2020-12. Without <c>$schema</c> it is draft 7.</summary>
internal sealed class JsonSchema : ParsedSchema
{
    private readonly JsonText _source;
    private readonly Subschema _root;
    private readonly string? _ambiguousUri;

    internal JsonSchema(string text, Dictionary<string, JsonSchema> dependencies)
    {
        _source = new JsonText(text);
        (_root, _ambiguousUri) = JsonSchemaCompiler.Compile(
            _source,
            dependencies.ToDictionary(static each => each.Key, static each => each.Value._source)
        );
    }

    public override string Type => JsonType;

    public override string Print(SchemaForm form) =>
        Encoding.UTF8.GetString(
            JsonText.Write(json =>
                JsonText.Copy(_source.Root, json, sorts: form is SchemaForm.Normalized or SchemaForm.NormalizedIdentity)
            )
        );

    private protected override IReadOnlyList<Incompatibility> Compare(ParsedSchema writer, WorkBudget budget) =>
        HasSameData(writer) ? [] : JsonCompatibility.Find(_root, ((JsonSchema)writer)._root, budget);

    private protected override bool HasSameData(ParsedSchema other) =>
        other is JsonSchema { _root: var root }
        && new SubschemaEquality(new WorkBudget(), comparesRoots: true).AreEqual(_root, root);

    private protected override string? FindConflictingType() => _ambiguousUri;

    private protected override string? Decode(
        ReadOnlyMemory<byte> payload,
        bool withDefaults,
        Utf8JsonWriter json,
        WorkBudget budget
    )
    {
        new JsonText(payload).Root.WriteTo(json);
        return null;
    }

    private protected override byte[] Encode(JsonElement value, string? message, WorkBudget budget) =>
        new JsonValidator(budget, startsAtRoot: true).Validate(_root, value, FieldPath.Root) is { } violation
            ? throw new SchemaException($"{violation.Path}: {violation.Reason}")
            : JsonText.Write(json => JsonText.Copy(value, json, sorts: false));
}
