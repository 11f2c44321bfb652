using RaftLog.Server;
using RaftLog.Server.Observability;

namespace RaftLog.Broker.Hosting;

/// <summary>The broker that this application hosts.</summary>
public sealed class RaftLogBroker : IAsyncDisposable
{
    private volatile BrokerServer? _server;

    /// <summary>Created by dependency injection.</summary>
    internal RaftLogBroker() { }

    /// <summary>The broker's address for clients on this machine, such as <c>localhost:9092</c>.</summary>
    /// <exception cref="InvalidOperationException">The broker has not started yet.</exception>
    public string BootstrapServers => ReadyLine.Reachable(Started.KafkaEndpoints[0]);

    /// <summary>The local URL of the metrics and health endpoints, such as <c>http://localhost:9644</c>.</summary>
    /// <exception cref="InvalidOperationException">The broker has not started yet.</exception>
    public Uri AdminAddress => new(ReadyLine.AdminUrl(Started.AdminEndpoint, Started.IsAdminEncrypted));

    /// <summary>The URL of the schema registry; null unless <c>schemaRegistry.port</c> is set.</summary>
    /// <exception cref="InvalidOperationException">The broker has not started yet.</exception>
    public string? SchemaRegistryUrl => Started.SchemaRegistryUrl;

    /// <summary>Null until the broker has started.</summary>
    internal BrokerServer? Server
    {
        get => _server;
        set => _server = value;
    }

    private BrokerServer Started =>
        _server
        ?? throw new InvalidOperationException(
            "The broker has not started yet. It starts before the application's other services."
        );

    /// <summary>Stops the broker if the application is disposed without being stopped.</summary>
    ValueTask IAsyncDisposable.DisposeAsync() => _server?.DisposeAsync() ?? ValueTask.CompletedTask;
}
