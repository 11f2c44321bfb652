namespace RaftLog.PeerProtocol.Connections;

/// <summary>A peer violated the protocol. Only this connection is affected.</summary>
internal sealed class PeerProtocolException(string message) : Exception(message);
