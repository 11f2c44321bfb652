using Microsoft.Extensions.Logging;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Replication.Time;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Elections;
using RaftLog.Server.Cluster.Limits;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.CoordinatorRuntime.Shares;
using RaftLog.Server.CoordinatorRuntime.Transactions;
using RaftLog.Server.KafkaApi.Audit;
using RaftLog.Server.KafkaApi.Produce;
using RaftLog.Server.KafkaApi.Quotas;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.KafkaApi.Taps;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers;

/// <summary>The dependencies from which <see cref="ServedApis"/> constructs the request handlers.</summary>
/// <remarks>Do not pass this record to a handler. Each handler takes what it uses as constructor parameters.</remarks>
internal sealed record HandlerServices
{
    public const int DefaultDecompressedBytesMax = 64 << 20;

    public required IClusterMetadata Cluster { get; init; }

    public required IPartitionLookup Partitions { get; init; }

    public Leadership Leadership => new(Cluster, Partitions);

    public LeaderOffsetFetcher LeaderOffsets => new(Cluster, Partitions, Peers);

    /// <summary>Calls other brokers. By default there are none.</summary>
    public IPeerCalls Peers
    {
        get => field ??= new NoPeerCalls(Time);
        init;
    }

    public required IAuthorizer Authorizer { get; init; }

    public required IRequestMetrics Metrics { get; init; }

    public required ClientQuotas Quotas { get; init; }

    public required PayloadPool Payloads { get; init; }

    public required DeadlineWheel Deadlines { get; init; }

    public required IBlockingThreads Blocking { get; init; }

    public required IMetadataQuorum Quorum { get; init; }

    public required GroupCoordinator Groups { get; init; }

    public required ShareStateService Shares { get; init; }

    public required TransactionService Transactions { get; init; }

    public required ILogDirectories LogDirectories { get; init; }

    public required ILeadershipTransfers Transfers { get; init; }

    public required UncleanElections UncleanElections { get; init; }

    public required TimeProvider Time { get; init; }

    public RandomSource Random { get; init; } = RandomSource.System;

    /// <summary>The clock for retention, expiry and record timestamps. Defaults to <see cref="Time"/>.</summary>
    public TimeProvider Calendar
    {
        get => field ?? Time;
        init;
    }

    public required ILogger Logger { get; init; }

    public required FetchOptions Fetch { get; init; }

    /// <summary>Serves the CLI's status queries; null to ignore them.</summary>
    public ClusterStatusSource? ClusterStatus { get; init; }

    /// <summary>The audit log, for auto-created topics; null if disabled.</summary>
    public AuditTrail? Audit { get; init; }

    /// <summary>The registered schema ids; null if there is no schema registry.</summary>
    public ISubjectIds? SubjectIds { get; init; }

    /// <summary>The URL of this broker's schema registry; null if its port is disabled.</summary>
    public string? SchemaRegistryUrl { get; init; }

    /// <summary>The URL of this broker's admin endpoint; null if it has no port.</summary>
    public string? AdminUrl { get; init; }

    /// <summary>True to serve the versions that Kafka 4 has removed.</summary>
    public bool ServesLegacyVersions { get; init; } = true;

    public TrafficTaps Taps { get; } = new();

    /// <summary>Matches clients' regular expressions.</summary>
    public PatternQueue Patterns { get; } = new();

    /// <summary>
    /// The maximum decompressed size of a produced batch
    /// (<see cref="Records.BatchValidationRules.DecompressedBytesMax"/>).
    /// </summary>
    public int DecompressedBytesMax { get; init; } = DefaultDecompressedBytesMax;
}
