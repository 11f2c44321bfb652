using System.Buffers.Text;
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
        if (Base64.IsValid(text) && !text.Contains(' '))
            text = RequireSize(
                ProtoPrinter.Print(Link(new ProtoSource(ReadDescriptor(text))), SchemaForm.Identity, keepsIndexes: true)
            );
        _file = Link(ProtoParser.Parse(text));

        ProtoFile Link(ProtoSource source) =>
            ProtoLinker.Link(
                source,
                path => dependencies.GetValueOrDefault(path)?._file ?? WellKnownFiles.Find(path),
                UnimportedFiles(source, dependencies)
            );
    }

    public override string Type => ProtobufType;

    public override string Print(SchemaForm form) =>
        form switch
        {
            SchemaForm.Serialized => Convert.ToBase64String(_file.Proto.ToByteArray()),
            SchemaForm.Identity or SchemaForm.Normalized => ProtoPrinter.Print(_file, form, keepsIndexes: false),
            _ => ProtoPrinter.Print(_file, SchemaForm.Canonical, keepsIndexes: true),
        };

    private protected override IReadOnlyList<Incompatibility> Compare(ParsedSchema writer, WorkBudget budget) =>
        ProtoCompatibility.Find(_file, ((ProtobufSchema)writer)._file, budget);

    private protected override void Decode(ReadOnlyMemory<byte> payload, Utf8JsonWriter json, WorkBudget budget)
    {
        if (!SchemaFraming.TryReadMessageIndexes(payload.Span, out var indexes, out var length))
            throw new SchemaException("the Protobuf message indexes are malformed");
        var message = Select(_file.Messages, indexes[0]);
        foreach (var index in indexes.Skip(1))
            message = Select(message.Nested, index);
        new ProtoDecoder(json, budget).WriteMessage(message, payload[length..]);
    }

    private protected override byte[] Encode(JsonElement value, string? message, WorkBudget budget)
    {
        var all = _file.Symbols.Values.OfType<ProtoMessage>().Where(static each => !each.IsMapEntry).ToList();
        var type = message is null
            ? Select(_file.Messages, 0)
            : all.Find(each => each.FullName == message)
                ?? all.Find(each => each.FullName.EndsWith("." + message, StringComparison.Ordinal))
                ?? throw new SchemaException(
                    $"the schema has no message '{message}'; it has {SchemaException.Clip(string.Join(", ", all))}"
                );
        return
        [
            .. SchemaFraming.MessageIndexes(type.Indexes),
            .. new ProtoEncoder(budget).Message(type, value, FieldPath.Root),
        ];
    }

    /// <summary>
    /// Some clients do not count map entries. A record is never a map entry, which reveals such an index.
    /// </summary>
    private static ProtoMessage Select(List<ProtoMessage> messages, int index) =>
        messages.ElementAtOrDefault(index) is { IsMapEntry: false } message
            ? message
            : messages.Where(static each => !each.IsMapEntry).ElementAtOrDefault(index)
                ?? throw new SchemaException($"the schema has no message with index {index}");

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
}
