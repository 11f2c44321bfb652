using System.Net;
using RaftLog.Server.Configuration;

namespace RaftLog.Server.Launcher;

/// <summary>A started broker, as used by the executable.</summary>
internal interface IRunningBroker
{
    IEnumerable<EndPoint> KafkaEndpoints { get; }

    EndPoint? AdminEndpoint { get; }

    /// <summary>True if this startup created the data directory.</summary>
    bool IsFirstStart { get; }

    /// <summary>Completes when the broker stops, and faults if the broker fails.</summary>
    Task Completion { get; }

    Task StopAsync(TimeSpan drain);
}

/// <summary>Starts a broker. The task completes once Kafka clients can be served.</summary>
internal delegate Task<IRunningBroker> StartBroker(
    BrokerOptions options,
    BrokerDependencies dependencies,
    CancellationToken cancellationToken
);

/// <summary>The production implementation, backed by <c>BrokerServer</c>.</summary>
internal sealed class RunningServer(BrokerServer server) : IRunningBroker
{
    public IEnumerable<EndPoint> KafkaEndpoints => server.KafkaEndpoints;

    public EndPoint? AdminEndpoint => server.AdminEndpoint;

    public bool IsFirstStart => server.IsFirstStart;

    public Task Completion => server.Completion;

    public static async Task<IRunningBroker> StartAsync(
        BrokerOptions options,
        BrokerDependencies dependencies,
        CancellationToken cancellationToken
    ) => new RunningServer(await BrokerServer.StartAsync(options, dependencies, cancellationToken));

    public Task StopAsync(TimeSpan drain) => server.StopAsync(drain);
}
