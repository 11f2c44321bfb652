using System.Net;
using Microsoft.Extensions.Logging;
using RaftLog.PeerProtocol.Connections;
using RaftLog.PeerProtocol.Handshake;
using RaftLog.Primitives;

namespace RaftLog.PeerProtocol;

/// <summary>Log messages of the peer protocol. Event ids 3000-3099.</summary>
internal static partial class Log
{
    [LoggerMessage(
        3000,
        LogLevel.Information,
        "peer[{Peer}] connected at {Address} ({Lane}), protocol version {Version}"
    )]
    internal static partial void Connected(
        ILogger logger,
        NodeId peer,
        PeerAddress address,
        LaneKind lane,
        int version
    );

    [LoggerMessage(3001, LogLevel.Warning, "peer[{Peer}] cannot be reached at {Address}: {Reason}; retrying")]
    internal static partial void Unreachable(ILogger logger, NodeId peer, PeerAddress address, string reason);

    [LoggerMessage(3002, LogLevel.Warning, "peer[{Peer}] connection to {Address} lost: {Reason}; reconnecting")]
    internal static partial void Lost(ILogger logger, NodeId peer, PeerAddress address, string reason);

    [LoggerMessage(3003, LogLevel.Error, "peer[{Peer}] at {Address} rejected this broker ({Code}): {Reason}")]
    internal static partial void RefusedByPeer(
        ILogger logger,
        NodeId peer,
        PeerAddress address,
        HandshakeRejectionCode code,
        string reason
    );

    [LoggerMessage(3004, LogLevel.Error, "peer[{Peer}] at {Address} failed handshake validation ({Code}): {Reason}")]
    internal static partial void PeerRefused(
        ILogger logger,
        NodeId peer,
        PeerAddress address,
        HandshakeRejectionCode code,
        string reason
    );

    [LoggerMessage(3005, LogLevel.Warning, "Rejected a peer connection from {Remote} ({Code}): {Reason}")]
    internal static partial void RefusedInbound(
        ILogger logger,
        EndPoint? remote,
        HandshakeRejectionCode code,
        string reason
    );

    [LoggerMessage(3006, LogLevel.Warning, "Peer handshake with {Remote} failed: {Reason}")]
    internal static partial void HandshakeBroken(ILogger logger, EndPoint? remote, string reason);

    [LoggerMessage(
        3007,
        LogLevel.Error,
        "Protocol violation by peer[{Peer}]: it sent {Problem}. Closing the connection; check that the two brokers are at most one release apart"
    )]
    internal static partial void ProtocolViolated(ILogger logger, NodeId peer, string problem);

    [LoggerMessage(3008, LogLevel.Debug, "peer[{Peer}] accepted from {Remote} ({Lane}), protocol version {Version}")]
    internal static partial void Accepted(ILogger logger, NodeId peer, string remote, PeerLane lane, int version);

    [LoggerMessage(3009, LogLevel.Debug, "peer[{Peer}] connection from {Remote} ended: {Reason}")]
    internal static partial void InboundEnded(ILogger logger, NodeId peer, string remote, string reason);

    [LoggerMessage(3010, LogLevel.Error, "peer[{Peer}] connection failed with an unexpected error")]
    internal static partial void ConnectionFailed(ILogger logger, NodeId peer, Exception exception);

    [LoggerMessage(3011, LogLevel.Error, "Request from peer[{Peer}] of kind {Kind} failed")]
    internal static partial void CallFailed(ILogger logger, NodeId peer, byte kind, Exception exception);

    [LoggerMessage(
        3013,
        LogLevel.Error,
        "Failed to record on disk that this broker's data directory was rolled back; no Raft messages are sent to peer[{Peer}]. Check this broker's disk, then restart the broker"
    )]
    internal static partial void NotPassed(ILogger logger, NodeId peer, Exception exception);

    [LoggerMessage(
        3015,
        LogLevel.Warning,
        "peer[{Peer}] is connected at its registered address {Address}, because {Seed} in cluster.seeds has failed. If the seed has moved, update cluster.seeds"
    )]
    internal static partial void ConnectedAtFallback(
        ILogger logger,
        NodeId peer,
        PeerAddress address,
        PeerAddress seed
    );

    [LoggerMessage(
        3014,
        LogLevel.Warning,
        "peer[{Peer}] at {Address} is connected without TLS because the TLS handshake failed: {Reason}"
    )]
    internal static partial void DialledWithoutTls(ILogger logger, NodeId peer, PeerAddress address, string reason);

    [LoggerMessage(3012, LogLevel.Error, "Failed to read entries to replicate to peer[{Peer}] for raft[{Group}]")]
    internal static partial void ReadFailed(ILogger logger, NodeId peer, RaftGroupId group, Exception exception);
}
