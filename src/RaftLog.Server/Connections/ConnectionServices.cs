using Microsoft.Extensions.Logging;
using RaftLog.Net;
using RaftLog.Primitives;
using RaftLog.Server.Quotas;
using RaftLog.Server.Requests;
using RaftLog.Server.Security.Audit;
using RaftLog.Server.Security.Logins;

namespace RaftLog.Server.Connections;

/// <summary>What all client connections of one broker share.</summary>
internal sealed class ConnectionServices
{
    private long _unsentBytes;

    /// <summary>Shared parts of connections that are served by <paramref name="apis"/>.</summary>
    internal ConnectionServices(
        ConnectionOptions options, ApiTable apis, IRequestMetrics metrics, PayloadPool payloads, ClientQuotas quotas, TimeProvider time, ILogger logger)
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

    internal ConnectionOptions Options { get; }

    internal ApiTable Apis { get; }

    internal IRequestMetrics Metrics { get; }

    internal PayloadPool Payloads { get; }

    internal TimeProvider Time { get; }

    internal ILogger Logger { get; }

    /// <summary>Bytes of requests being read or worked on.</summary>
    internal ByteBudget RequestMemory { get; }

    /// <summary>The memory of the unsent responses of all connections.</summary>
    internal long UnsentBytes => Interlocked.Read(ref _unsentBytes);

    internal MemoryPressure MemoryPressure => UnsentBytes switch
    {
        var bytes when bytes > Options.UnsentBytesHardMax => MemoryPressure.Exhausted,
        var bytes when bytes > Options.UnsentBytesTotalMax => MemoryPressure.High,
        _ => MemoryPressure.None,
    };

    internal ConnectionLimiter Limiter { get; }

    internal UnauthenticatedConnections Unauthenticated { get; }

    /// <summary>What clients are held to.</summary>
    internal ClientQuotas Quotas { get; }

    /// <summary>Where the writers of connections come from.</summary>
    internal GatheringWriters Writers { get; }

    /// <summary>What goes wrong on purpose; null but in tests of clients.</summary>
    internal IRequestFaults? Faults { get; init; }

    /// <summary>What logins share; null for a broker none of whose listeners wants any.</summary>
    internal LoginServices? Logins { get; init; }

    /// <summary>Notes who changes the cluster; null for nobody.</summary>
    internal AuditTrail? Audit { get; init; }

    /// <summary>The open connections.</summary>
    internal ConnectionRegistry Connections { get; }

    /// <summary>Answers hold so many bytes more, or less.</summary>
    internal void CountUnsent(long change) => Interlocked.Add(ref _unsentBytes, change);
}
