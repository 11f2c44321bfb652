namespace RaftLog.Protocol;

/// <summary>
/// Describes a field on the wire. Every partial property of a message is a field, and needs this attribute only if it
/// is not a plain field of all versions. The order of declaration is the order on the wire. The wire type
/// follows the property's type: <c>sbyte, short, ushort, int, uint, long, double, bool, string, Guid</c> (uuid),
/// <c>ReadOnlyMemory&lt;byte&gt;</c> (bytes), <see cref="WireRecords"/> (records), a 16-bit enum, a partial class
/// nested in the message (a row), or a <c>List&lt;T&gt;</c> of one of them.
/// </summary>
/// <param name="versions">The message versions that carry the field: <c>"3+"</c>, <c>"0-12"</c> or <c>"1"</c>.</param>
[AttributeUsage(AttributeTargets.Property, Inherited = false)]
public sealed class FieldAttribute(string versions) : Attribute
{
    /// <summary>The first tag of fields that only RaftLog knows. Kafka numbers its tags from 0.</summary>
    public const int FirstExtensionTag = 10_000;

    /// <summary>The message versions that carry the field.</summary>
    public string Versions { get; } = versions;

    /// <summary>
    /// The versions in which the field is nullable. A field that is nullable in all its versions defaults to null
    /// unless <see cref="Default"/> is set; other fields default to empty.
    /// </summary>
    public string? Nullable { get; init; }

    /// <summary>
    /// The initial value, also used when the version lacks the field. Zero, false or empty if not set.
    /// </summary>
    public object? Default { get; init; }

    /// <summary>
    /// The field's tag, or -1 for an untagged field. A tagged field with its default value is omitted.
    /// </summary>
    public int Tag { get; init; } = -1;

    /// <summary>
    /// Allows the field to be dropped when writing a version that lacks it. Otherwise a non-default value throws
    /// <see cref="MessageNotEncodableException"/>. Response fields are always dropped, because the client chose the
    /// version.
    /// </summary>
    public bool Ignorable { get; init; }

    /// <summary>The field keeps the old 16-bit length even in flexible versions (only the request header's client
    /// id).</summary>
    public bool NeverFlexible { get; init; }
}
