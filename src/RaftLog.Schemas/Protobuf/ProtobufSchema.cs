using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using RaftLog.Records;

namespace RaftLog.Schemas.Protobuf;

/// <summary>A Protobuf file in proto2, proto3 or an edition.</summary>
internal sealed class ProtobufSchema : ParsedSchema
{
    private readonly ProtoFile _file;

    internal ProtobufSchema(string text, Dictionary<string, ProtobufSchema> dependencies)
    {
        // A descriptor is converted to text first, so that both forms pass the same checks and get the same id.
        var descriptor = IsDescriptor(text) ? Link(new ProtoSource(ReadDescriptor(text))) : null;
        _file = Link(
            ProtoParser.Parse(
                descriptor is null ? text : RequireSize(ProtoPrinter.Print(descriptor, new(KeepsLayout: true)))
            )
        );
        Layout = _file.Layout;
        if (descriptor is not null && descriptor.Layout.Order != Layout.Order)
            throw new SchemaException("no .proto file can declare the descriptor's messages in that order");

        ProtoFile Link(ProtoSource source) =>
            ProtoLinker.Link(
                source,
                path => dependencies.GetValueOrDefault(path)?._file ?? WellKnownFiles.Find(path),
                UnimportedFiles(source, dependencies)
            );
    }

    public override string Type => ProtobufType;

    public override MessageLayout Layout { get; }

    private IEnumerable<KeyValuePair<string, object>> AllDeclarations =>
        _file
            .VisibleFiles.Union(Dependencies.Select(static each => ((ProtobufSchema)each.Schema)._file))
            .SelectMany(static each => each.Declarations);

    public override string Print(SchemaForm form) =>
        form switch
        {
            SchemaForm.Serialized => Convert.ToBase64String(_file.Proto.ToByteArray()),
            SchemaForm.Identity => ProtoPrinter.Print(_file, new(KeepsLayout: false)),
            SchemaForm.NormalizedIdentity => ProtoPrinter.Print(_file, new(Sorts: true, KeepsLayout: false)),
            SchemaForm.Normalized => ProtoPrinter.Print(_file, new(Sorts: true)),
            _ => ProtoPrinter.Print(_file, new(IsAsWritten: true)),
        };

    /// <summary>Two files may define the same name, such as the two paths of Confluent's decimal.</summary>
    private protected override string? FindConflictingType() =>
        AllDeclarations
            .GroupBy(static each => each.Key, static each => each.Value)
            .FirstOrDefault(static same => same.Skip(1).Any(other => !Shape(other).SequenceEqual(Shape(same.First()))))
            ?.Key;

    private protected override string? FindConflictingFieldNumber() =>
        AllDeclarations
            .Select(static each => each.Value)
            .OfType<ProtoField>()
            .Where(static each => each.IsDataExtension)
            .GroupBy(static each => (each.Proto.Extendee, each.Proto.Number))
            .Where(same =>
                same.DistinctBy(static each => each.FullName).Skip(1).Any()
                || _file.FindField(same.Key.Extendee, same.Key.Number) is { Owner: not null }
            )
            .Select(static same => $"{same.Key.Extendee[1..]}.{same.Key.Number}")
            .FirstOrDefault();

    private protected override bool HasSameData(ParsedSchema other) =>
        other is ProtobufSchema { _file: var file } && Shapes(_file).SetEquals(Shapes(file));

    private protected override IReadOnlyList<Incompatibility> Compare(ParsedSchema writer, WorkBudget budget) =>
        ProtoCompatibility.Find(_file, ((ProtobufSchema)writer)._file, budget);

    private protected override string? Decode(
        ReadOnlyMemory<byte> payload,
        bool withDefaults,
        Utf8JsonWriter json,
        WorkBudget budget
    )
    {
        if (!SchemaFraming.TryReadMessageIndexes(payload.Span, out var indexes, out var length))
            throw new SchemaException("the Protobuf message indexes are malformed");
        var withoutEntries = Find(indexes, countsEntries: false);
        var message = Find(indexes, countsEntries: true)
            ?? withoutEntries
            ?? throw new SchemaException($"the schema has no message with the indexes [{string.Join(", ", indexes)}]");
        var decoder = new ProtoDecoder(_file, withDefaults, json, budget);
        decoder.WriteMessage(message, payload[length..]);
        return withoutEntries is null || withoutEntries == message
            ? decoder.Warning
            : $"it is shown as {message}, but is a {withoutEntries} if its serializer does not count map entries, as in JavaScript";
    }

    private protected override byte[] Encode(JsonElement value, string? message, WorkBudget budget)
    {
        var all = _file.AllMessages.Where(static each => !each.IsMapEntry).ToList();
        var type = message is null
            ? _file.Messages.FirstOrDefault() ?? throw new SchemaException("the schema has no message")
            : all.Find(each => each.FullName == message)
                ?? all.Find(each => each.FullName.EndsWith("." + message, StringComparison.Ordinal))
                ?? throw new SchemaException(
                    $"the schema has no message '{message}'; it has {SchemaException.Clip(string.Join(", ", all))}"
                );
        return
        [
            .. SchemaFraming.MessageIndexes(type.Indexes),
            .. new ProtoEncoder(_file, budget).Message(type, value, FieldPath.Root),
        ];
    }

    private static HashSet<string> Shapes(ProtoFile file) =>
        [.. file.Declarations.Select(static each => $"{each.Key} {string.Join(' ', Shape(each.Value))}")];

    /// <summary>Lists the parts of a declaration that affect the data.</summary>
    private static IEnumerable<string> Shape(object symbol) =>
        symbol switch
        {
            ProtoMessage message => message.Fields.Values.OrderBy(static each => each.Proto.Number).SelectMany(Shape),
            ProtoField field => [$"{field.IsRepeated} {field.Proto.Name} {field.Proto.Number} {field.TypeName}"],
            _ => ((ProtoEnum)symbol).Numbers.Select(static each => $"{each}").Order(StringComparer.Ordinal),
        };

    /// <summary>
    /// Returns the exports of the references that no import names; null if there are none. Some clients name a
    /// reference after its message instead of its path.
    /// </summary>
    private static HashSet<ProtoFile>? UnimportedFiles(
        ProtoSource source,
        Dictionary<string, ProtobufSchema> dependencies
    )
    {
        var imports = dependencies
            .Values.SelectMany(static each => each._file.Proto.Dependency)
            .Concat(source.Proto.Dependency);
        var files = dependencies.Keys.Except(imports).SelectMany(name => dependencies[name]._file.Exports).ToHashSet();
        return files.Count > 0 ? files : null;
    }

    private static FileDescriptorProto ReadDescriptor(string base64)
    {
        try
        {
            var file = FileDescriptorProto.Parser.ParseFrom(Convert.FromBase64String(base64));
            if (file.HasName || file.MessageType.Count + file.EnumType.Count > 0)
                return file;
        }
        catch (Exception e) when (e is InvalidProtocolBufferException or InvalidOperationException)
        {
            // Reported below.
        }

        throw SchemaException.At("", "the schema is neither a .proto file nor a Base64-encoded FileDescriptorProto");
    }

    /// <summary>Returns the message at the indexes; null if there is none, or if it is a map entry.</summary>
    private ProtoMessage? Find(int[] indexes, bool countsEntries)
    {
        ProtoMessage? message = null;
        foreach (var index in indexes)
        {
            message = (message?.Nested ?? _file.Messages)
                .Where(each => countsEntries || !each.IsMapEntry)
                .ElementAtOrDefault(index);
            if (message is not { IsMapEntry: false })
                return null;
        }

        return message;
    }
}
