namespace RaftLog.PeerProtocol.Connections;

/// <summary>A peer violated the protocol. Only this connection is affected.</summary>
/// <param name="message">A description of the invalid data.</param>
internal sealed class PeerProtocolException(string message) : Exception(message);
