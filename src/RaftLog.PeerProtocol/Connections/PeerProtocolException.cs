namespace RaftLog.PeerProtocol.Connections;

/// <summary>A peer violated the protocol. Blast radius: the connection.</summary>
/// <param name="message">A description of the invalid data.</param>
internal sealed class PeerProtocolException(string message) : Exception(message);
