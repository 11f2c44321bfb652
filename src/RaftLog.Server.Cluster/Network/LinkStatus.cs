namespace RaftLog.Server.Cluster.Network;

/// <summary>The status of the connection to another broker.</summary>
/// <param name="Broker">The remote broker's id.</param>
/// <param name="IsUp">True while the link carries Raft messages.</param>
/// <param name="RoundTrip">The last measured round-trip time.</param>
/// <param name="Failure">The reason the link is down, if known.</param>
/// <param name="IsCertificateRefused">True when the link is down because the peer's certificate was rejected.</param>
internal sealed record LinkStatus(
    int Broker,
    bool IsUp,
    TimeSpan? RoundTrip,
    string? Failure,
    bool IsCertificateRefused = false
);
