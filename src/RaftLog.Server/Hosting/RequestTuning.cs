using RaftLog.Server.Cluster.Limits;
using RaftLog.Server.KafkaApi.Handlers;
using RaftLog.Server.KafkaApi.Requests;

namespace RaftLog.Server.Hosting;

/// <summary>Adjusts the Kafka request path for a test. Each function runs once, at startup.</summary>
internal sealed record RequestTuning
{
    /// <summary>Adjusts the handlers' services. The connections use the same clock, metrics and quotas.</summary>
    internal Func<HandlerServices, HandlerServices> Handlers { get; init; } = static services => services;

    internal Func<ApiTable, ApiTable> Apis { get; init; } = static apis => apis;

    /// <summary>Adjusts the limits that were derived from the options and the memory budget.</summary>
    internal Func<ConnectionLimits, ConnectionLimits> Connections { get; init; } = static limits => limits;
}
