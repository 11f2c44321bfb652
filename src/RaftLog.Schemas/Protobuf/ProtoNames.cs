using FieldType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace RaftLog.Schemas.Protobuf;

/// <summary>Protobuf's rules for names.</summary>
internal static class ProtoNames
{
    /// <summary>The scalar types, by keyword.</summary>
    internal static Dictionary<string, FieldType> Scalars { get; } =
        Enum.GetValues<FieldType>()
            .Where(static type => type is not (FieldType.Group or FieldType.Message or FieldType.Enum))
            .ToDictionary(KeywordOf);

    internal static string KeywordOf(FieldType type) => type.ToString().ToLowerInvariant();

    internal static bool IsIdentifier(string name) =>
        name.Length > 0 && !char.IsAsciiDigit(name[0]) && name.All(IsIdentifierChar);

    internal static bool IsIdentifierChar(char c) => char.IsAsciiLetterOrDigit(c) || c == '_';

    internal static string Join(string scope, string name) => scope.Length == 0 ? name : $"{scope}.{name}";

    internal static string JsonNameOf(string field) =>
        string.Concat(
            field
                .Split('_')
                .Select(
                    static (word, index) =>
                        index == 0 || word.Length == 0 ? word : char.ToUpperInvariant(word[0]) + word[1..]
                )
        );

    internal static string MapEntryOf(string field) => JsonNameOf("_" + field) + "Entry";
}
