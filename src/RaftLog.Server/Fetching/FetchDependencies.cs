using Microsoft.Extensions.Logging;
using RaftLog.Replication.Time;
using RaftLog.Server.Cluster;
using RaftLog.Server.Connections;
using RaftLog.Server.Handlers;
using RaftLog.Server.Quotas;
using RaftLog.Server.Security;
using RaftLog.Server.Taps;

namespace RaftLog.Server.Fetching;

/// <summary>The dependencies of <see cref="FetchOperation"/>. Created once, so that each request holds only one reference.</summary>
internal sealed record FetchDependencies(
    IAuthorizer Authorizer,
    IClusterMetadata Cluster,
    Leadership Leadership,
    ClientQuotas Quotas,
    DeadlineWheel Deadlines,
    IBlockingThreads Blocking,
    IRequestMetrics Metrics,
    TrafficTaps Taps,
    FetchOptions Options,
    TimeProvider Time,
    ILogger Logger);
