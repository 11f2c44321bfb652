using Microsoft.Extensions.Logging;
using RaftLog.Net;
using RaftLog.Primitives;
using RaftLog.Server.Cluster.Limits;
using RaftLog.Server.KafkaApi.Audit;
using RaftLog.Server.KafkaApi.Quotas;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authentication;

namespace RaftLog.Server.KafkaApi.Connections;

/// <summary>The state and services shared by a broker's client connections.</summary>
internal sealed class ConnectionServices
{
    private long _unsentBytes;

    internal ConnectionServices(
        ConnectionLimits options,
        ApiTable apis,
        IRequestMetrics metrics,
        PayloadPool payloads,
        ClientQuotas quotas,
        TimeProvider time,
        ILogger logger
    )
    {
        Options = options;
        Apis = apis;
        Metrics = metrics;
        Payloads = payloads;
        Quotas = quotas;
        Time = time;
        Logger = logger;
        RequestMemory = new ByteBudget(options.RequestMemoryBytesMax);
        Writers = new GatheringWriters { SendBytesMax = options.SendBytesMax };
        Limiter = new ConnectionLimiter(options.ConnectionsMax, options.ConnectionsPerIpMax);
        Unauthenticated = new UnauthenticatedConnections(options.UnauthenticatedConnectionsMax);
        Connections = new ConnectionRegistry(options, () => MemoryPressure == MemoryPressure.Exhausted, time, logger);
    }

    internal ConnectionLimits Options { get; }

    internal ApiTable Apis { get; }

    internal IRequestMetrics Metrics { get; }

    internal PayloadPool Payloads { get; }

    internal TimeProvider Time { get; }

    internal ILogger Logger { get; }

    internal ByteBudget RequestMemory { get; }

    /// <summary>The memory of the unsent responses of all connections.</summary>
    internal long UnsentBytes => Interlocked.Read(ref _unsentBytes);

    internal MemoryPressure MemoryPressure =>
        UnsentBytes switch
        {
            var bytes when bytes > Options.UnsentBytesHardMax => MemoryPressure.Exhausted,
            var bytes when bytes > Options.UnsentBytesTotalMax => MemoryPressure.High,
            _ => MemoryPressure.None,
        };

    /// <summary>
    /// Large responses share half of the soft limit, and each takes half of what is left. They therefore never cause
    /// memory pressure, even if their clients stop reading.
    /// </summary>
    internal int ResponseBytesAvailable =>
        (int)
            Math.Clamp(
                ((Options.UnsentBytesTotalMax / 2) - UnsentBytes) / 2,
                FetchOptions.SmallResponseBytes,
                int.MaxValue
            );

    internal ConnectionLimiter Limiter { get; }

    internal UnauthenticatedConnections Unauthenticated { get; }

    internal ClientQuotas Quotas { get; }

    internal GatheringWriters Writers { get; }

    /// <summary>Injected faults; null except in client tests.</summary>
    internal IRequestFaults? Faults { get; init; }

    /// <summary>Shared SASL services; null if no listener uses SASL.</summary>
    internal AuthenticationServices? Authentication { get; init; }

    /// <summary>The audit log; null if disabled.</summary>
    internal AuditTrail? Audit { get; init; }

    internal ConnectionRegistry Connections { get; }

    /// <summary>Adjusts the broker-wide count of unsent response bytes.</summary>
    internal void CountUnsent(long change) => Interlocked.Add(ref _unsentBytes, change);
}
