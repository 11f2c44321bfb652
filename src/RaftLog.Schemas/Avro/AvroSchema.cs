using System.Text;
using System.Text.Json;

namespace RaftLog.Schemas.Avro;

/// <summary>An Avro schema, by version 1.12 of the specification.</summary>
internal sealed class AvroSchema : ParsedSchema
{
    private readonly JsonText _source;
    private readonly AvroNode _root;
    private readonly Dictionary<string, AvroNode> _defined;
    private readonly AvroSchema[] _dependencies;

    internal AvroSchema(string text, Dictionary<string, AvroSchema> dependencies)
    {
        var imported = dependencies
            .Values.SelectMany(static each => each._defined)
            .DistinctBy(static each => each.Key)
            .ToDictionary();
        (_source, _dependencies) = (new JsonText(text), [.. dependencies.Values]);
        var parser = new AvroParser(_source, imported);
        (_root, _defined) = (parser.Parse(_source.Root, ""), parser.Defined);
    }

    public override string Type => AvroType;

    internal override bool HasStructure =>
        (_root.Kind == AvroKind.Union ? _root.Children : [_root]).All(static type =>
            type.Kind is AvroKind.Record or AvroKind.Null
        );

    public override string Print(SchemaForm form)
    {
        var own = form == SchemaForm.Resolved ? null : _defined.Values.ToHashSet();
        var sorts = form is SchemaForm.Normalized or SchemaForm.NormalizedIdentity;
        return Encoding.UTF8.GetString(JsonText.Write(json => new AvroPrinter(json, own, sorts).Print(_root, "")));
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

    private protected override string? FindConflictingType() =>
        _dependencies
            .Append(this)
            .SelectMany(static each => each._defined.Values)
            .GroupBy(static type => type.FullName)
            .FirstOrDefault(static types =>
                types.Skip(1).Any() && types.DistinctBy(static type => Shape(type)).Skip(1).Any()
            )
            ?.Key;

    private protected override bool HasSameData(ParsedSchema other) =>
        other is AvroSchema avro && Shapes().ToHashSet().SetEquals(avro.Shapes());

    private protected override string? Decode(
        ReadOnlyMemory<byte> payload,
        bool withDefaults,
        Utf8JsonWriter json,
        WorkBudget budget
    )
    {
        AvroDecoder.Decode(_root, payload, json, budget);
        return null;
    }

    private protected override byte[] Encode(JsonElement value, string? message, WorkBudget budget) =>
        AvroEncoder.Encode(_root, value, budget);

    /// <summary>Describes the parts of a type that affect the data. Other named types appear only by name.</summary>
    private static string Shape(AvroNode type, bool isDefinition = true)
    {
        if (type.IsNamed && !isDefinition)
            return type.FullName;
        var members = type
            .Children.Select(static child => Shape(child, isDefinition: false))
            .Concat(type.Fields.Select(static field => $"{field.Key}:{Shape(field.Value.Type, isDefinition: false)}"))
            .Concat(type.Symbols.Keys);
        return $"{type.Kind} {type.FullName} {type.Size} {type.Decimal} {type.Time} ({string.Join(',', members)})";
    }

    private IEnumerable<string> Shapes() => _defined.Values.Append(_root).Select(static type => Shape(type));
}
