namespace RaftLog.Client.Connections.Security;

/// <summary>
/// A certificate file or other certificate source is unusable. The message names the source and the reason.
/// </summary>
internal sealed class TlsFileException(string message, Exception cause) : Exception(message, cause);
