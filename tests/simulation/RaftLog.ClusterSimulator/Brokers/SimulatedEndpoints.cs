using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using RaftLog.ClusterSimulator.Runtime;
using RaftLog.Coordination.Metadata;
using RaftLog.Net;
using RaftLog.Server.AdminApi;
using RaftLog.Server.AdminApi.Serving;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.Configuration;
using RaftLog.Server.Hosting;
using RaftLog.Server.KafkaApi.Connections;
using RaftLog.Server.Mirroring;

namespace RaftLog.ClusterSimulator.Brokers;

/// <summary>Takes Kestrel's place: passes connections to the Kafka listener, and requests to the admin API.</summary>
internal sealed class SimulatedEndpoints : IUnboundEndpoints
{
    private const int KafkaPort = 9092;

    private readonly TaskCompletionSource<ConnectionServices> _isOpen = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly List<ServerConnection> _connections = [];
    private readonly BrokerOptions _options;
    private readonly AdminAccess _access;
    private readonly ApiEndpoint _api;

    /// <summary>Serves the metrics and the health probes.</summary>
    private readonly RequestDelegate _probes;

    internal SimulatedEndpoints(
        BrokerOptions options,
        SimulatedProcess process,
        RequestDelegate probes,
        ILoggerFactory loggers
    )
    {
        var logger = loggers.CreateLogger("RaftLog.Server");
        (_options, _access) = (options, new AdminAccess(token: null, tls: null, process, logger));
        _api = new ApiEndpoint(new ApiAccessControl(options, _access), logger);
        _probes = probes;
        if (options.SchemaRegistry.Port is { } port)
            Registry = new RegistryListener(options, options.Listeners[0], port, tls: null, sasl: null);
    }

    internal ISourceNetwork? SourceNetwork { get; init; }

    /// <summary>Null without <c>schemaRegistry.port</c>.</summary>
    internal RegistryListener? Registry { get; }

    internal bool IsListening { get; private set; }

    public List<string> ListenersWithoutKeys() => [];

    public List<string> KerberosProblems() => [];

    public Task<Endpoints> BindAsync(IPeerNetwork? network, CancellationToken cancellationToken)
    {
        IsListening = true;
        var listener = _options.Listeners[0].Name;
        return Task.FromResult(
            new Endpoints(new Server(this), StopAsync, _isOpen, [])
            {
                Kafka = [new IPEndPoint(IPAddress.Loopback, KafkaPort)],
                Admin = new IPEndPoint(IPAddress.Loopback, 0),
                Advertised = [new BrokerEndpoint(listener, $"broker-{_options.Node.Id}", KafkaPort, "PLAINTEXT")],
                Peer = network is null ? null : PeerListener.AdvertisedOf(_options, PeerListener.PortOf(_options)),
                SocketBlocks = new SocketBlockPool(),
                Composition = new BrokerComposition(requestFaults: null, () => _isOpen.Task.IsCompletedSuccessfully)
                {
                    Registry = Registry,
                    SourceNetwork = SourceNetwork,
                },
                AdminAccess = _access,
                Api = _api,
            }
        );
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    /// <summary>Serves a connection once the broker is ready, until the connection closes.</summary>
    internal async Task ServeAsync(ServerConnection connection)
    {
        _connections.Add(connection);
        await Task.WhenAny(_isOpen.Task);
        if (_isOpen.Task.IsCompletedSuccessfully)
            await new KafkaListener(_options.Listeners[0].Name, await _isOpen.Task).OnConnectedAsync(connection);
        _connections.Remove(connection);
        await connection.DisposeAsync();
    }

    internal Task ServeAsync(HttpContext request) => _api.InvokeAsync(request, _probes);

    internal void AbortConnections()
    {
        IsListening = false;
        foreach (var connection in _connections.ToList())
            connection.Abort(new ConnectionAbortedException());
    }

    private Task StopAsync(CancellationToken deadline)
    {
        IsListening = false;
        return Task.CompletedTask;
    }

    private sealed class Server(SimulatedEndpoints endpoints) : IAsyncDisposable
    {
        public ValueTask DisposeAsync()
        {
            endpoints.AbortConnections();
            return ValueTask.CompletedTask;
        }
    }
}
