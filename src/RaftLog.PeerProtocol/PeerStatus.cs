using RaftLog.Primitives;

namespace RaftLog.PeerProtocol;

/// <summary>
/// The state of the connections to one broker, for metrics and administration. Counters are cumulative since this
/// process started.
/// </summary>
/// <param name="Address">The address of the broker's peer listener.</param>
public sealed record PeerStatus(NodeId Node, PeerAddress Address)
{
    /// <summary>True if all lanes for Raft messages are connected, apart from the bulk lane.</summary>
    public bool IsConnected { get; init; }

    /// <summary>True if the bulk lane is connected.</summary>
    public bool IsBulkConnected { get; init; }

    /// <summary>
    /// True if only RPCs are allowed, for example because one of the two brokers has not joined a cluster yet.
    /// </summary>
    public bool IsCallsOnly { get; init; }

    /// <summary>The protocol version on the urgent lane; 0 while disconnected.</summary>
    public int Version { get; init; }

    /// <summary>Bytes sent on all lanes.</summary>
    public long BytesSent { get; init; }

    /// <summary>Bytes received from the peer on all connections.</summary>
    public long BytesReceived { get; init; }

    /// <summary>Bytes queued for sending.</summary>
    public long QueueBytes { get; init; }

    /// <summary>Messages dropped because a queue was full or there was no connection.</summary>
    public long MessagesDropped { get; init; }

    /// <summary>Heartbeats and acknowledgements that were replaced by a newer one before being sent.</summary>
    public long MessagesSuperseded { get; init; }

    /// <summary>Connections opened to the peer, excluding the first on each lane.</summary>
    public long Reconnects { get; init; }

    /// <summary>The number of socket writes. Messages per write shows how well messages are batched.</summary>
    public long Writes { get; init; }

    /// <summary>The latest round-trip time measured on the urgent lane; null before the first measurement.</summary>
    public TimeSpan? RoundTrip { get; init; }

    /// <summary>The reason for the last connection failure or disconnect; null if there has been none.</summary>
    public string? LastFailure { get; init; }

    /// <summary><see cref="LastFailure"/> was a <see cref="PeerCertificateException"/>.</summary>
    public bool IsCertificateRejected { get; init; }

    /// <summary>
    /// <see cref="LastFailure"/> was a refused connection: the host is reachable, but the peer is down.
    /// </summary>
    public bool IsConnectionRefused { get; init; }

    /// <summary><see cref="LastFailure"/> was that the peer belongs to another cluster.</summary>
    public bool IsOtherCluster { get; init; }

    /// <summary><see cref="LastFailure"/> was that the peer's release is too old for a rolling upgrade.</summary>
    public bool IsTooOld { get; init; }
}
