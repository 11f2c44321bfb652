namespace RaftLog.Protocol;

/// <summary>
/// An outgoing message cannot be encoded in the requested version: the version is not declared, a non-nullable field is
/// null, a string exceeds 32,767 bytes, or the version lacks a field that is set. Thrown before the first byte is
/// written.
/// </summary>
public sealed class MessageNotEncodableException(string message) : Exception(message);
