namespace RaftLog.Client.Connections.Security;

/// <summary>
/// The client aborted a SASL exchange. The message is a sentence about the broker and contains no secrets.
/// </summary>
internal sealed class SaslException(string message) : Exception(message);
