using System.Net;
using System.Net.Security;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Net;
using RaftLog.Server.AdminApi;
using RaftLog.Server.AdminApi.Serving;
using RaftLog.Server.Cluster.Limits;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.Configuration;
using RaftLog.Server.KafkaApi.Connections;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Observability;
using RaftLog.Server.Security;
using RaftLog.Server.Security.Authentication;
using RaftLog.Server.Security.Kerberos;
using RaftLog.Server.Security.Tls;

namespace RaftLog.Server.Hosting;

/// <summary>
/// The web server for <see cref="Endpoints"/>, built but not yet bound. Building it takes about as long as opening the
/// data directory and is independent of that, so startup does both in parallel.
/// </summary>
internal sealed class UnboundEndpoints : IUnboundEndpoints
{
    private readonly TaskCompletionSource<ConnectionServices> _isOpen = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly List<ListenOptions> _kafka = [];
    private readonly BrokerOptions _options;
    private readonly ILoggerFactory _loggers;
    private readonly WebApplication _application;
    private readonly List<ListenAddress> _addresses;
    private readonly List<ListenerTls?> _tls = [];
    private readonly List<SaslListenerSettings?> _sasl;
    private readonly KerberosMonitor? _kerberos;
    private readonly ListenerTls? _adminTls;
    private readonly ConnectionLimiter _adminConnections;
    private readonly ConnectionLimiter _waitingConnections;
    private readonly ListenAddress? _peerAddress;
    private readonly RegistryListener? _registry;
    private IPeerNetwork? _network;
    private readonly AdminAccess _access;
    private readonly ApiEndpoint _api;
    private ListenOptions? _admin;
    private ListenOptions? _peers;
    private bool _isBound;

    /// <param name="options">The validated options.</param>
    /// <param name="limits">The bounds on connections.</param>
    /// <param name="listensToPeers">Whether other brokers will connect to this one.</param>
    /// <param name="metrics">The metrics served by the admin endpoint.</param>
    /// <param name="health">The health status served by the admin endpoint.</param>
    /// <param name="time">The clock for certificate validity checks.</param>
    /// <param name="loggers">The logger factory, also used by Kestrel.</param>
    /// <exception cref="BrokerStartException">The certificate of a listener cannot be used.</exception>
    internal UnboundEndpoints(
        BrokerOptions options,
        ResourceLimits limits,
        bool listensToPeers,
        BrokerMetrics metrics,
        IBrokerHealth health,
        TimeProvider time,
        ILoggerFactory loggers
    )
    {
        (_options, _loggers) = (options, loggers);
        _adminConnections = new ConnectionLimiter(options.Network.ConnectionsMax, options.Network.ConnectionsPerIpMax);
        _waitingConnections = new ConnectionLimiter(
            options.Network.ConnectionsMax,
            options.Network.ConnectionsPerIpMax
        );
        _addresses = ListenAddress.ForClients(options);
        if (listensToPeers)
            _addresses.Add(_peerAddress = ListenAddress.ForPeers(options));
        var logger = loggers.CreateLogger("RaftLog.Server");
        var clients = limits.ClientConnections.CreateSlots("clients", metrics.Resources, logger);
        foreach (var address in _addresses.Take(options.Listeners.Count))
            (address.EndPoint.Slots, address.EndPoint.IsPolled) = (clients, SocketTransport.AllowsInlineCompletions);
        _addresses[options.Listeners.Count].EndPoint.Slots = limits.AdminConnections.CreateSlots(
            "admin",
            metrics.Resources,
            logger
        );
        _peerAddress?.EndPoint.Slots = limits.PeerConnections.CreateSlots("peers", metrics.Resources, logger);
        _peerAddress?.EndPoint.IsPolled = SocketTransport.AllowsInlineCompletions;
        var reserved = ReservedUserOf(options.Security, metrics.Access, logger);
        _sasl = [.. options.Listeners.Select((each, i) => SaslListenerSettings.Of(each, i, reserved, time, logger))];
        _kerberos = KerberosMonitor.Start(_sasl.Select(static each => each?.Kerberos), time);
        foreach (var listener in options.Listeners)
            _tls.Add(ListenerTls.Open(listener, _tls.Count, metrics.Certificates.Expire, time, logger));
        if (options.Admin.Tls.Certificate is not null)
            _tls.Add(
                _adminTls = ListenerTls.Open(
                    options.Admin.Tls,
                    AdminChecks.Tls,
                    metrics.Certificates.Expire,
                    time,
                    logger
                )
            );
        _access = new AdminAccess(
            options.Admin.TokenFile is { } file ? new ScraperToken(file, logger) : null,
            _adminTls,
            time,
            logger
        )
        {
            BearerTokens = BearerTokens.Open(options.Admin, _sasl, time, logger),
        };
        _api = new ApiEndpoint(new ApiAccessControl(options, _access), logger);
        if (SchemaRegistryKeys.EndpointOf(options) is var (shared, port))
        {
            var index = options.Listeners.IndexOf(shared);
            _registry = new RegistryListener(options, shared, port, _tls[index], _sasl[index]);
            _registry.Address.EndPoint.Slots = clients;
            _addresses.Add(_registry.Address);
        }

        _application = WebServer.Build(limits.Memory.Sockets, limits.Threads.Socket, Listen, loggers);
        var blocks = _application.Services.GetRequiredService<SocketBlockPool>();
        metrics.Resources.WatchMemory("sockets", () => blocks.RentedBytes + blocks.RetainedBytes);
        BuildHttpPipeline(metrics, health);
        foreach (var listener in options.Listeners)
            metrics.Connections.Listening(listener.Name);
    }

    /// <summary>Faults to inject into client requests, or null for none.</summary>
    internal IRequestFaults? RequestFaults { get; init; }

    internal RequestTuning Tuning { get; init; } = new();

    public List<string> ListenersWithoutKeys() =>
        [
            .. _options
                .Listeners.Where((_, i) => _sasl[i]?.Tokens is { HasKeys: false })
                .Select(static each => each.Name),
        ];

    public List<string> KerberosProblems() => _kerberos?.Problems ?? [];

    public async Task<Endpoints> BindAsync(IPeerNetwork? network, CancellationToken cancellationToken)
    {
        _network = network;

        // Bind before starting Kestrel, which would log a failure's stack trace ahead of our actionable message.
        var logger = _loggers.CreateLogger("RaftLog.Server");
        foreach (var address in _addresses)
            address.Open(logger);
        await _application.StartAsync(cancellationToken);
        _isBound = true;
        var bound = _kafka.ConvertAll(static l => l.IPEndPoint!);
        var advertised = _options.Listeners.Select((listener, i) => AdvertisedOf(listener, bound[i])).ToList();
        for (var i = 0; i < advertised.Count; i++)
        {
            if (_tls[i]?.MatchesHostname(advertised[i].Host) == false)
                ServerLog.CertificateForOthers(logger, advertised[i].Listener, advertised[i].Host, i);
            if (_sasl[i]?.Kerberos is { } kerberos && !kerberos.HasKeyFor(advertised[i].Host))
                ServerLog.KeytabForOthers(logger, advertised[i].Listener, advertised[i].Host, kerberos.Name);
        }

        var peer = network is null
            ? (PeerEndpoint?)null
            : PeerListener.AdvertisedOf(_options, _peers?.IPEndPoint?.Port ?? PeerListener.PortOf(_options));
        if (_peers is not null)
            ServerLog.PeerListening(logger, _peers.IPEndPoint!.ToString(), $"{peer!.Value.Host}:{peer.Value.Port}");
        var composition = new BrokerComposition(RequestFaults, () => _isOpen.Task.IsCompletedSuccessfully)
        {
            Registry = _registry,
            AdminUrl = AdminUrlOf(_admin!.IPEndPoint!, advertised[0].Host),
            Tuning = Tuning,
        };
        return new Endpoints(_application, _application.StopAsync, _isOpen, [.. Owned()])
        {
            Kafka = bound,
            Admin = _admin!.IPEndPoint!,
            Advertised = [.. advertised],
            Peer = peer,
            SocketBlocks = _application.Services.GetRequiredService<SocketBlockPool>(),
            Composition = composition,
            AdminAccess = _access,
            Api = _api,
        };
    }

    /// <summary>An endpoint on all interfaces has the host of the first listener.</summary>
    private string AdminUrlOf(IPEndPoint bound, string listenerHost) =>
        HostAddress.IsAny(_options.Admin.Address)
            ? new UriBuilder(_adminTls is null ? "http" : "https", listenerHost, bound.Port).Uri.GetLeftPart(
                UriPartial.Authority
            )
            : ReadyLine.AdminUrl(bound, _adminTls is not null);

    public async ValueTask DisposeAsync()
    {
        if (_isBound)
            return;
        await _application.DisposeAsync();
        foreach (var address in _addresses)
            address.EndPoint.Dispose();
        foreach (var owned in Owned())
            owned?.Dispose();
    }

    /// <summary>The file watchers, which live as long as the sockets.</summary>
    private IEnumerable<IDisposable?> Owned() =>
        [.. _tls, .. _sasl.Select(static rules => rules?.Tokens), _kerberos, _access.BearerTokens];

    private static ReservedUser? ReservedUserOf(SecurityOptions security, AccessMetrics metrics, ILogger logger) =>
        AuthorizationChecks.PasswordOnlyUserOf(security) is { } name
            ? new(name, security.Authorizer == AuthorizerKind.Acl, () => metrics.Missing("All", "Cluster"), logger)
            : null;

    /// <summary>Advertises the bound IP address instead of localhost, which not every client can resolve.</summary>
    private static BrokerEndpoint AdvertisedOf(ListenerOptions listener, IPEndPoint bound)
    {
        var isLocalhost = listener.Advertised is null && HostAddress.IsLocalhost(listener.Address);
        var (host, port) = isLocalhost
            ? (bound.Address.ToString(), bound.Port)
            : listener.AdvertisedEndpoint(bound.Port);
        return new BrokerEndpoint(listener.Name, host, port, listener.Security.KafkaName());
    }

    /// <summary>
    /// Configures Kestrel's endpoints. Runs before the server starts, when the peer network is not yet set.
    /// </summary>
    private void Listen(KestrelServerOptions kestrel)
    {
        kestrel.AddServerHeader = false;
        kestrel.ConfigureEndpointDefaults(static listen =>
        {
            if (listen.EndPoint is ListenEndPoint { Slots: { } slots })
                listen.Use(slots.ReleaseAfter);
        });
        foreach (var (listener, address, tls) in _options.Listeners.Zip(_addresses, _tls))
        {
            var sasl = _sasl[_options.Listeners.IndexOf(listener)];
            kestrel.Listen(address.EndPoint, listen =>
            {
                listen.Run(async connection =>
                {
                    if (await OpenedAsync(connection, listener.Name) is { } services)
                        await new KafkaListener(listener.Name, services, tls, sasl).OnConnectedAsync(connection);
                });
                _kafka.Add(listen);
            });
        }

        kestrel.Listen(_addresses[_options.Listeners.Count].EndPoint, listen =>
        {
            listen.Protocols = HttpProtocols.Http1;
            listen.Use(next => connection => AdmitAsync(_adminConnections, connection, next));
            if (_adminTls is not null)
                listen.UseHttps(
                    new TlsHandshakeCallbackOptions
                    {
                        OnConnection = handshake =>
                            ValueTask.FromResult(AdminTlsOptions(_adminTls, handshake.Connection)),
                    }
                );
            _admin = listen;
        });
        _registry?.Listen(
            kestrel,
            (connection, next) => AdmitAsync(_registry.Connections, connection, next),
            AdminTlsOptions
        );
        if (_peerAddress is null)
            return;
        kestrel.Listen(_peerAddress.EndPoint, listen =>
        {
            // _network is not null when a connection arrives: it is set before the listener is bound.
            listen.Run(connection => _network!.OnConnectedAsync(connection));
            _peers = listen;
        });
    }

    /// <summary>
    /// Applies the connection limits to an HTTP endpoint. Its connections are counted separately, so operators can
    /// still connect when the Kafka listeners are full.
    /// </summary>
    private async Task AdmitAsync(ConnectionLimiter limiter, ConnectionContext connection, ConnectionDelegate next)
    {
        var address = (connection.RemoteEndPoint as IPEndPoint)?.Address ?? IPAddress.None;
        if (limiter.Enter(address) is var (limit, allowed))
        {
            AdminApiLog.AdminHandshakeFailed(
                _loggers.CreateLogger("RaftLog.Server"),
                connection.RemoteEndPoint,
                new($"network.{limit} is {allowed}.")
            );
            connection.Abort();
            return;
        }

        try
        {
            await next(connection);
        }
        finally
        {
            limiter.Leave(address);
        }
    }

    /// <summary>
    /// Returns the admin endpoint's handshake options. A connection with a revoked certificate is aborted at Kestrel's
    /// next heartbeat; the reason is logged when the client reconnects.
    /// </summary>
    private SslServerAuthenticationOptions AdminTlsOptions(ListenerTls tls, ConnectionContext connection) =>
        tls.CreateServerOptions(
            why => _access.CertificateRejected(connection.RemoteEndPoint, why),
            certificate =>
                connection
                    .Features.GetRequiredFeature<IConnectionHeartbeatFeature>()
                    .OnHeartbeat(
                        _ =>
                        {
                            if (certificate.Problem() is not null)
                                connection.Abort();
                        },
                        connection
                    )
        );

    /// <summary>
    /// Waits until the broker serves clients. Returns null if the connection is over a limit or closes first, which is
    /// common while a broker waits for its cluster.
    /// </summary>
    private async Task<ConnectionServices?> OpenedAsync(ConnectionContext connection, string listener)
    {
        if (_isOpen.Task.IsCompletedSuccessfully)
            return await _isOpen.Task;
        var address = connection.RemoteEndPoint as IPEndPoint ?? new(IPAddress.None, 0);
        if (_waitingConnections.Enter(address.Address) is var (limit, allowed))
        {
            ConnectionLog.ConnectionRefused(
                _loggers.CreateLogger("RaftLog.Server.Connections"),
                address,
                listener,
                limit,
                allowed
            );
            connection.Abort();
            return null;
        }

        try
        {
            return await _isOpen.Task.WaitAsync(connection.ConnectionClosed);
        }
        catch (OperationCanceledException)
        {
            return null;
        }
        finally
        {
            _waitingConnections.Leave(address.Address);
        }
    }

    private void BuildHttpPipeline(BrokerMetrics metrics, IBrokerHealth health)
    {
        var files = new EmbeddedFiles(_options.Admin.Console, EmbeddedFiles.OfAssembly);
        if (_registry is not null)
            _application.Use(_registry.InvokeAsync);
        _application.Use(_api.InvokeAsync); // the admin API does its own access control
        if (AdminChecks.EndpointRequiresAuthentication(_options.Admin))
            _application.Use(_access.InvokeAsync);
        _application.Use(files.InvokeAsync);
        if (!AdminChecks.EndpointRequiresAuthentication(_options.Admin) && !_options.Admin.Insecure)
            _application.Use(new HostCheck(_options).InvokeAsync);
        _application.Run(AdminEndpoints.CreateHandler(metrics, health));
    }
}
