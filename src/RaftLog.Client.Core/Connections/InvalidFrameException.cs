namespace RaftLog.Client.Connections;

/// <summary>The peer is not a Kafka broker, or expects a different security protocol.</summary>
/// <param name="message">The reason, worded to follow "The connection was lost:".</param>
/// <param name="remedy">The suggested fix; null if the error may be transient.</param>
internal sealed class InvalidFrameException(string message, string? remedy = null) : IOException(message)
{
    internal string? Remedy => remedy;
}
