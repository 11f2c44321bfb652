namespace RaftLog.Protocol;

/// <summary>
/// Declares a partial class as a versioned binary record in Kafka's encoding that belongs to no API: headers,
/// coordinator log records, our own metadata records. Usable from any project that references the generator.
/// </summary>
/// <param name="versions">
/// The versions this code reads and writes: <c>"0-4"</c> or <c>"0"</c>, both ends inclusive.
/// </param>
[AttributeUsage(AttributeTargets.Class, Inherited = false)]
public sealed class WireRecordAttribute(string versions) : Attribute
{
    /// <summary>The versions read and written.</summary>
    public string Versions { get; } = versions;

    /// <summary>
    /// The flexible versions (compact encoding, tagged fields), such as <c>"4+"</c>; null if there are none.
    /// </summary>
    public string? Flexible { get; init; }

    /// <summary>
    /// The record's type id in its log (the int16 prefix of a coordinator key), or -1 for none. The generator emits it
    /// as a <c>RecordType</c> constant.
    /// </summary>
    public int RecordType { get; init; } = -1;
}
