using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using RaftLog.Server.AdminApi;
using RaftLog.Server.Configuration;
using RaftLog.Server.KafkaApi.Connections;
using RaftLog.Server.SchemaRegistry.Http;
using RaftLog.Server.Security.Authentication;
using RaftLog.Server.Security.Tls;

namespace RaftLog.Server.Hosting;

/// <summary>
/// The schema registry's port. It has the address, TLS settings and authentication of a Kafka listener.
/// </summary>
internal sealed class RegistryListener
{
    private readonly ListenerOptions _listener;
    private readonly ListenerTls? _tls;
    private ListenOptions? _bound;

    internal RegistryListener(
        BrokerOptions options,
        ListenerOptions listener,
        int port,
        ListenerTls? tls,
        SaslListenerSettings? sasl
    )
    {
        (_listener, _tls) = (listener, tls);
        Address = ListenAddress.Of(options, SchemaRegistryKeys.Name, listener.Address, port);
        Connections = new ConnectionLimiter(options.Network.ConnectionsMax, options.Network.ConnectionsPerIpMax);

        // Remote clients use service names that the broker cannot know, so only a loopback listener checks the host.
        var hosts = BrokerOptionsChecks.IsLoopback(listener.Address) ? new HostCheck(options) : null;
        Endpoint = new(
            new RegistryAuthenticator(tls, sasl, host =>
                host == "host.docker.internal" || hosts?.IsOwnName(host, allowsSingleLabel: true) != false
            )
        );
    }

    internal ListenAddress Address { get; }

    internal ConnectionLimiter Connections { get; }

    internal RegistryEndpoint Endpoint { get; }

    /// <summary>The URL with the listener's advertised host. Valid once the port is bound.</summary>
    internal string Url =>
        new UriBuilder(
            _tls is null ? "http" : "https",
            _listener.AdvertisedEndpoint(0).Host,
            _bound?.IPEndPoint?.Port ?? 0
        ).Uri.GetLeftPart(UriPartial.Authority);

    internal void Listen(
        KestrelServerOptions kestrel,
        Func<ConnectionContext, ConnectionDelegate, Task> admit,
        Func<ListenerTls, ConnectionContext, System.Net.Security.SslServerAuthenticationOptions> tlsOptions
    ) => kestrel.Listen(Address.EndPoint, listen =>
        {
            _bound = listen;
            listen.Protocols = HttpProtocols.Http1;
            listen.Use(next =>
                connection =>
                {
                    connection.Features.Set(this);
                    return admit(connection, next);
                }
            );
            if (_tls is { } tls)
                listen.UseHttps(
                    new TlsHandshakeCallbackOptions
                    {
                        OnConnection = handshake => new(tlsOptions(tls, handshake.Connection)),
                    }
                );
        });

    /// <summary>Middleware that serves the requests on the registry's port, and passes on all others.</summary>
    internal Task InvokeAsync(HttpContext context, RequestDelegate next) =>
        context.Features.Get<RegistryListener>() is null ? next(context) : Endpoint.ServeAsync(context);
}
