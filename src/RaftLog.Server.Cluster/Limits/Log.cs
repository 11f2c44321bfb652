using Microsoft.Extensions.Logging;

namespace RaftLog.Server.Cluster.Limits;

internal static partial class Log
{
    [LoggerMessage(
        4400,
        LogLevel.Information,
        "Open file limit {Limit}: up to {Segments} open segments, and {Clients} client, {Admin} admin and {Peers} peer connections"
    )]
    internal static partial void FileBudget(ILogger logger, int limit, int segments, int clients, int admin, int peers);

    [LoggerMessage(
        4401,
        LogLevel.Warning,
        "Connection limit reached for {Pool}: {Count} are open, and each new connection closes a recent one. Find the client that leaks connections, or raise {Source}"
    )]
    internal static partial void ConnectionLimitReached(ILogger logger, string pool, int count, string source);

    [LoggerMessage(
        4402,
        LogLevel.Information,
        "Memory budget {BudgetMiB} MiB: up to {Connections} client connections, and requests of up to {RequestMiB} MiB"
    )]
    internal static partial void MemoryBudget(ILogger logger, long budgetMiB, int connections, int requestMiB);

    [LoggerMessage(
        4403,
        LogLevel.Information,
        "No memory budget: the memory key is not set, and the process has no cgroup limit"
    )]
    internal static partial void NoMemoryBudget(ILogger logger);

    [LoggerMessage(
        4404,
        LogLevel.Warning,
        "Memory budget exceeded: {ResidentMiB} of {BudgetMiB} MiB are resident after a collection. Raise the budget, or keep fewer partitions and groups on this broker"
    )]
    internal static partial void MemoryBudgetExceeded(ILogger logger, long residentMiB, long budgetMiB);

    [LoggerMessage(
        4405,
        LogLevel.Information,
        "Threads for {Cpus} CPUs: {Socket} socket, {Flush} flush and {Read} read threads; up to {Connections} replication connections to each broker"
    )]
    internal static partial void Threads(ILogger logger, int cpus, int socket, int flush, int read, int connections);
}
