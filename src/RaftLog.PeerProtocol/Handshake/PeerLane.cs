namespace RaftLog.PeerProtocol.Handshake;

/// <summary>The kind of traffic that a connection carries. The values are part of the wire format.</summary>
internal enum PeerLane : byte
{
    /// <summary>Votes and heartbeats, or appends and acknowledgements.</summary>
    Urgent = 1,

    /// <summary>Snapshots, repairs, and RPC requests and responses.</summary>
    Bulk = 2,
}

/// <summary>
/// The reason for rejecting a connection. The values are part of the wire format and are never reused.
/// </summary>
internal enum HandshakeRejectionCode : byte
{
    None = 0,

    /// <summary>A different protocol, or a corrupt handshake message.</summary>
    Malformed = 1,

    /// <summary>No version in common.</summary>
    Version = 2,

    /// <summary>The dialler expected a different node at this address.</summary>
    WrongNode = 3,

    /// <summary>Both ends are the same process, or two processes of the same node.</summary>
    Self = 4,

    /// <summary>The nodes belong to different clusters.</summary>
    Cluster = 5,

    /// <summary>The proof of the shared secret is missing or wrong.</summary>
    Secret = 6,

    /// <summary>Too many handshakes are in progress.</summary>
    Busy = 7,

    /// <summary>The nodes have the same cluster id, but not the same history.</summary>
    History = 8,
}
