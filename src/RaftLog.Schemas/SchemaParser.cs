using RaftLog.Schemas.Avro;
using RaftLog.Schemas.Json;
using RaftLog.Schemas.Protobuf;

namespace RaftLog.Schemas;

/// <summary>The entry point for all formats.</summary>
public static class SchemaParser
{
    /// <summary>Parses a schema. Never reads from the network or the disk.</summary>
    /// <param name="type">The <c>schemaType</c>.</param>
    /// <param name="text">The schema. A Protobuf schema may also be a Base64-encoded file descriptor.</param>
    /// <param name="references">The referenced schemas, by type name, import path or URI.</param>
    /// <exception cref="SchemaException">The schema is invalid.</exception>
    public static ParsedSchema Parse(
        string type,
        string text,
        params IReadOnlyList<(string Name, ParsedSchema Schema)> references
    )
    {
        text = text.TrimStart('\uFEFF');
        if (string.IsNullOrWhiteSpace(text))
            throw new SchemaException("the schema is empty");
        ParsedSchema.RequireSize(text);
        var byName = references
            .Concat(references.SelectMany(static each => each.Schema.Dependencies))
            .Distinct()
            .ToLookup(static each => each.Name, static each => each.Schema);
        var all = byName.Select(static each => (Name: each.Key, Schema: each.First())).ToList();
        if (all.Count > SchemaLimits.ReferencesMax)
            throw new SchemaException(
                $"the schema references {all.Count} schemas, and the limit is {SchemaLimits.ReferencesMax}"
            );
        if (text.Length + all.Sum(static each => each.Schema.Chars) > SchemaLimits.TotalCharsMax)
            throw new SchemaException(
                $"the schema and its references have more than {SchemaLimits.TotalCharsMax} characters"
            );
        ParsedSchema parsed = type switch
        {
            ParsedSchema.AvroType => new AvroSchema(text, Dependencies<AvroSchema>()),
            ParsedSchema.JsonType => new JsonSchema(text, Dependencies<JsonSchema>()),
            ParsedSchema.ProtobufType => new ProtobufSchema(text, Dependencies<ProtobufSchema>()),
            _ => throw new SchemaException(
                $"unknown schemaType '{SchemaException.Clip(type)}'; use AVRO, JSON or PROTOBUF"
            ),
        };
        parsed.Link(text.Length, references, byName, all);
        return parsed;

        Dictionary<string, T> Dependencies<T>()
            where T : ParsedSchema =>
            all.ToDictionary(
                static each => each.Name,
                each =>
                    each.Schema as T
                    ?? throw new SchemaException($"the reference '{each.Name}' is {each.Schema.Type}, not {type}")
            );
    }
}
