using Microsoft.Extensions.Logging;
using RaftLog.Replication.Time;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Limits;
using RaftLog.Server.KafkaApi.Quotas;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.KafkaApi.Taps;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Fetch;

/// <summary>
/// The dependencies of <see cref="FetchOperation"/>. Created once, so that each request holds only one reference.
/// </summary>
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
    RandomSource Random,
    ILogger Logger
);
