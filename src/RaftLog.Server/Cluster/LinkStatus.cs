namespace RaftLog.Server.Cluster;

/// <summary>The way to another broker.</summary>
/// <param name="Broker">Where it leads.</param>
/// <param name="IsUp">True while it carries Raft messages.</param>
/// <param name="RoundTrip">As measured last.</param>
/// <param name="Failure">Why it is not up, where that is known.</param>
/// <param name="IsCertificateRefused">True when that is the other broker's certificate. A release before this field says so only in words.</param>
internal sealed record LinkStatus(int Broker, bool IsUp, TimeSpan? RoundTrip, string? Failure, bool IsCertificateRefused = false);
