namespace RaftLog.Protocol;

/// <summary>
/// Declares a partial class as a Kafka API request or response. The generator emits its properties, reader and writer,
/// and an entry in <see cref="MessageTable"/>.
/// </summary>
/// <param name="api">The API this message belongs to.</param>
/// <param name="kind">Request or response. Both must declare the same versions.</param>
/// <param name="versions">
/// The versions this code reads and writes: <c>"4-16"</c> or <c>"0"</c>, both ends inclusive.
/// </param>
[AttributeUsage(AttributeTargets.Class, Inherited = false)]
public sealed class KafkaMessageAttribute(ApiKey api, MessageKind kind, string versions) : Attribute
{
    /// <summary>The API this message belongs to.</summary>
    public ApiKey Api { get; } = api;

    /// <summary>Request or response.</summary>
    public MessageKind Kind { get; } = kind;

    /// <summary>The versions read and written.</summary>
    public string Versions { get; } = versions;

    /// <summary>
    /// The flexible versions (compact encoding, tagged fields), such as <c>"9+"</c>; null if there are none.
    /// </summary>
    public string? Flexible { get; init; }
}
