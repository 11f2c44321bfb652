using System.Text;
using System.Text.Json;

namespace RaftLog.Schemas.Avro;

/// <summary>An Avro schema, by version 1.12 of the specification.</summary>
internal sealed class AvroSchema : ParsedSchema
{
    private readonly JsonText _source;
    private readonly AvroNode _root;
    private readonly Dictionary<string, AvroNode> _defined;

    internal AvroSchema(string text, Dictionary<string, AvroSchema> dependencies)
    {
        var imported = dependencies
            .Values.SelectMany(static each => each._defined)
            .DistinctBy(static each => each.Key)
            .ToDictionary();
        _source = new JsonText(text);
        var parser = new AvroParser(_source, imported);
        (_root, _defined) = (parser.Parse(_source.Root, ""), parser.Defined);
    }

    public override string Type => AvroType;

    public override string Print(SchemaForm form)
    {
        var own = form == SchemaForm.Resolved ? null : _defined.Values.ToHashSet();
        return Encoding.UTF8.GetString(
            JsonText.Write(json => new AvroPrinter(json, own, form == SchemaForm.Normalized).Print(_root, ""))
        );
    }

    public override void ValidateStrictly()
    {
        var budget = new WorkBudget();
        foreach (var (name, field) in _defined.Values.SelectMany(static type => type.Fields))
        {
            if (field.Default is { } value && !AvroEncoder.IsValidDefault(field.Type, value, budget))
                throw _source.Error(value, $"the default of field '{name}' is not a valid {field.Type}");
        }
    }

    private protected override IReadOnlyList<Incompatibility> Compare(ParsedSchema writer, WorkBudget budget) =>
        AvroCompatibility.Find(_root, ((AvroSchema)writer)._root, budget);

    private protected override void Decode(ReadOnlyMemory<byte> payload, Utf8JsonWriter json, WorkBudget budget) =>
        AvroDecoder.Decode(_root, payload, json, budget);

    private protected override byte[] Encode(JsonElement value, string? message, WorkBudget budget) =>
        AvroEncoder.Encode(_root, value, budget);
}
