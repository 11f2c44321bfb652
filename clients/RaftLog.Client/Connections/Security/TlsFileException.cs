namespace RaftLog.Client.Connections.Security;

/// <summary>A file or another source of certificates cannot be used. The message says which, and why.</summary>
internal sealed class TlsFileException(string message, Exception cause) : Exception(message, cause);
