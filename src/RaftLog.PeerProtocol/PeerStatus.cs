using RaftLog.Primitives;

namespace RaftLog.PeerProtocol;

/// <summary>How the connections to one broker do, for metrics and administration. Counters run from the start of this process.</summary>
/// <param name="Node">The broker.</param>
/// <param name="Address">Where it is dialled.</param>
public sealed record PeerStatus(NodeId Node, PeerAddress Address)
{
    /// <summary>The urgent lane to it is up and carries Raft messages.</summary>
    public bool IsConnected { get; init; }

    /// <summary>The bulk lane to it is up.</summary>
    public bool IsBulkConnected { get; init; }

    /// <summary>One of the two brokers belongs to no cluster yet: calls only.</summary>
    public bool IsCallsOnly { get; init; }

    /// <summary>The protocol's version on the urgent lane; 0 while there is none.</summary>
    public int Version { get; init; }

    /// <summary>Bytes sent on both lanes.</summary>
    public long BytesSent { get; init; }

    /// <summary>Bytes received from it, on all connections between the two.</summary>
    public long BytesReceived { get; init; }

    /// <summary>Bytes that wait to be sent.</summary>
    public long QueueBytes { get; init; }

    /// <summary>Messages dropped: over budget, or while there was no connection.</summary>
    public long MessagesDropped { get; init; }

    /// <summary>Heartbeats and acknowledgements that a later one made superfluous before they were sent.</summary>
    public long MessagesSuperseded { get; init; }

    /// <summary>Connections made to it, minus the first of each lane.</summary>
    public long Reconnects { get; init; }

    /// <summary>Writes to sockets; messages divided by this says how much shares a write.</summary>
    public long Writes { get; init; }

    /// <summary>The last measured round trip on the urgent lane; null before the first.</summary>
    public TimeSpan? RoundTrip { get; init; }

    /// <summary>Why the last attempt failed or the last connection ended; null when nothing did.</summary>
    public string? LastFailure { get; init; }

    /// <summary><see cref="LastFailure"/> was a <see cref="PeerCertificateException"/>.</summary>
    public bool IsCertificateRefused { get; init; }
}
