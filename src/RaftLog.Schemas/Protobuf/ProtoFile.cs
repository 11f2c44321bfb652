using Google.Protobuf;
using Google.Protobuf.Reflection;
using static Google.Protobuf.Reflection.FeatureSet.Types;
using FieldType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;
using Label = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Label;

namespace RaftLog.Schemas.Protobuf;

/// <summary>A linked Protobuf file. Immutable once <see cref="ProtoLinker"/> has returned it.</summary>
internal sealed class ProtoFile(ProtoSource source)
{
    private ILookup<(string Extendee, int Number), ProtoField>? _extensions;

    internal ProtoSource Source => source;

    internal FileDescriptorProto Proto => source.Proto;

    internal bool IsProto2 => Proto.Syntax is "" or "proto2";

    internal bool IsProto3 => Proto.Syntax == "proto3";

    internal List<ProtoMessage> Messages { get; set; } = [];

    internal List<ProtoField> Extensions { get; set; } = [];

    /// <summary>This file's declarations, by full name.</summary>
    internal OrderedDictionary<string, object> Symbols { get; } = [];

    /// <summary>The files that an import of this file makes visible: itself and its public imports.</summary>
    internal HashSet<ProtoFile> Exports { get; } = [];

    /// <summary>The types and extensions that this file can use, by full name.</summary>
    internal Dictionary<string, object> Visible { get; } = [];

    /// <summary>The files that <see cref="Visible"/> comes from: this file, and the exports of its imports.</summary>
    internal HashSet<ProtoFile> VisibleFiles { get; } = [];

    /// <summary>The types and extensions that this file declares.</summary>
    internal IEnumerable<KeyValuePair<string, object>> Declarations =>
        Symbols.Where(static each => each.Value is ProtoMessage or ProtoEnum or ProtoField { Owner: null });

    /// <summary>The scope in which the names in each declaration's options are resolved.</summary>
    internal List<(IMessage Declaration, string Scope)> OptionScopes { get; } = [];

    /// <summary>The map entries that the text declares as a message, as Java's serializer does.</summary>
    internal IEnumerable<ProtoMessage> DeclaredEntries =>
        AllMessages.Where(message => message.IsMapEntry && source.Options.ContainsKey(message.Proto));

    internal MessageLayout Layout =>
        new(OrderOf(Messages), string.Join(' ', CountedEntries.Intersect(DeclaredEntries)));

    internal IEnumerable<ProtoMessage> AllMessages => Symbols.Values.OfType<ProtoMessage>();

    /// <summary>The map entries that precede a message that can be a record.</summary>
    private IEnumerable<ProtoMessage> CountedEntries =>
        AllMessages.SelectMany(static message =>
            message
                .Nested.Take(message.Nested.FindLastIndex(static each => !each.IsMapEntry))
                .Where(static each => each.IsMapEntry)
        );

    /// <summary>Returns the visible extension of a message with a field number, or null.</summary>
    internal ProtoField? FindExtension(ProtoMessage type, int number) =>
        (
            _extensions ??= Visible
                .Values.OfType<ProtoField>()
                .ToLookup(static each => (each.Proto.Extendee, each.Proto.Number))
        )[($".{type}", number)]
            .FirstOrDefault();

    /// <summary>Returns a message's field or visible extension with a number, or null.</summary>
    internal ProtoField? FindField(ProtoMessage type, int number) =>
        type.Fields.GetValueOrDefault(number) ?? FindExtension(type, number);

    /// <inheritdoc cref="FindField(ProtoMessage, int)"/>
    internal ProtoField? FindField(string extendee, int number) =>
        Visible.GetValueOrDefault(extendee[1..]) is ProtoMessage type ? FindField(type, number) : null;

    /// <summary>Resolves a name, starting in the innermost scope.</summary>
    internal object? Resolve(string name, string scope, WorkBudget budget)
    {
        for (; scope.Length > 0 && !name.StartsWith('.'); scope = scope[..Math.Max(0, scope.LastIndexOf('.'))])
        {
            if (Visible.TryGetValue(budget.SpendOn($"{scope}.{name}"), out var found))
                return found;
        }

        return Visible.GetValueOrDefault(name.TrimStart('.'));
    }

    private static string OrderOf(List<ProtoMessage> messages) =>
        string.Concat(messages.Select(static message => $"{message.Proto.Name}({OrderOf(message.Nested)})"));
}

internal sealed class ProtoMessage(DescriptorProto proto, string fullName, int[] indexes)
{
    internal DescriptorProto Proto => proto;

    internal string FullName => fullName;

    /// <summary>The position among the file's messages, and then among each level of nested messages.</summary>
    internal int[] Indexes => indexes;

    internal bool IsMapEntry => proto.Options?.MapEntry == true;

    /// <summary>The fields by number, in declaration order.</summary>
    internal OrderedDictionary<int, ProtoField> Fields { get; } = [];

    /// <summary>The fields by name and by JSON name.</summary>
    internal Dictionary<string, ProtoField> FieldsByName { get; } = [];

    internal List<ProtoMessage> Nested { get; set; } = [];

    internal List<ProtoField> Extensions { get; set; } = [];

    public override string ToString() => fullName;
}

internal sealed class ProtoEnum(EnumDescriptorProto proto, string fullName)
{
    internal EnumDescriptorProto Proto => proto;

    internal Dictionary<int, string> Names { get; } = [];

    internal Dictionary<string, int> Numbers { get; } = [];

    public override string ToString() => fullName;
}

/// <summary>A field or an extension.</summary>
internal sealed class ProtoField(FieldDescriptorProto proto, string scope, ProtoFile file)
{
    internal const int NumberMax = (1 << 29) - 1;

    internal FieldDescriptorProto Proto => proto;

    internal string Scope => scope;

    internal string FullName => ProtoNames.Join(scope, proto.Name);

    internal string WrittenTypeName { get; } = proto.TypeName;

    internal string WrittenExtendee { get; } = proto.Extendee;

    internal ProtoMessage? Owner { get; set; }

    internal ProtoMessage? Message { get; set; }

    internal ProtoEnum? Enum { get; set; }

    /// <summary>The oneof's name. Null outside a oneof, and for proto3's <c>optional</c>.</summary>
    internal string? Oneof =>
        proto.HasOneofIndex && !proto.Proto3Optional ? Owner?.Proto.OneofDecl[proto.OneofIndex].Name : null;

    /// <summary>True for an extension that a record can hold, which is any but a custom option.</summary>
    internal bool IsDataExtension =>
        Owner is null && !proto.Extendee.StartsWith(".google.protobuf.", StringComparison.Ordinal);

    internal bool IsRepeated => proto.Label == Label.Repeated;

    /// <summary>The key and value of a map field; null for other fields.</summary>
    internal (ProtoField Key, ProtoField Value)? Map =>
        IsRepeated && Message is { IsMapEntry: true } entry ? (entry.Fields[1], entry.Fields[2]) : null;

    internal bool IsRequired =>
        proto.Label == Label.Required || proto.Options?.Features?.FieldPresence == FieldPresence.LegacyRequired;

    /// <summary>True for implicit presence: a zero or an empty string is not written.</summary>
    internal bool OmitsDefault =>
        Message is null
        && Owner is not null
        && !proto.HasOneofIndex
        && (
            file.IsProto3
            || (
                proto.Options?.Features is { HasFieldPresence: true } own ? own : file.Proto.Options?.Features
            )?.FieldPresence == FieldPresence.Implicit
        );

    internal bool IsPacked =>
        IsRepeated && IsNumeric && (proto.Options is { HasPacked: true } options ? options.Packed : !file.IsProto2);

    internal bool IsNullValue => TypeName == "google.protobuf.NullValue";

    internal bool IsNumeric => WireType is not (WireFormat.WireType.LengthDelimited or WireFormat.WireType.StartGroup);

    internal WireFormat.WireType WireType =>
        proto.Type switch
        {
            FieldType.Double or FieldType.Fixed64 or FieldType.Sfixed64 => WireFormat.WireType.Fixed64,
            FieldType.Float or FieldType.Fixed32 or FieldType.Sfixed32 => WireFormat.WireType.Fixed32,
            FieldType.Group => WireFormat.WireType.StartGroup,
            FieldType.Message when IsDelimited => WireFormat.WireType.StartGroup,
            FieldType.Message or FieldType.String or FieldType.Bytes => WireFormat.WireType.LengthDelimited,
            _ => WireFormat.WireType.Varint,
        };

    internal string TypeName => proto.HasTypeName ? proto.TypeName[1..] : ProtoNames.KeywordOf(proto.Type);

    private bool IsDelimited =>
        Message?.IsMapEntry != true
        && Owner?.IsMapEntry != true
        && (
            proto.Options?.Features is { HasMessageEncoding: true } own ? own : file.Proto.Options?.Features
        )?.MessageEncoding == MessageEncoding.Delimited;
}
