using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using RaftLog.Server.Configuration;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security;
using RaftLog.Server.Security.Authentication;
using RaftLog.Server.Security.Tls;

namespace RaftLog.Server.KafkaApi.Connections;

/// <summary>
/// Kestrel's connection handler for a Kafka listener: <c>listenOptions.Run(new KafkaListener(name,
/// services).OnConnectedAsync)</c>. Rejects connections that exceed a limit and serves the rest until they close.
/// </summary>
/// <param name="name">The listener's name, as in <c>listeners</c>.</param>
/// <param name="services">The services shared by all connections.</param>
/// <param name="tls">The TLS settings; null for a listener without TLS.</param>
/// <param name="sasl">The SASL settings; null for a listener without SASL.</param>
internal sealed class KafkaListener(
    string name,
    ConnectionServices services,
    IClientTls? tls = null,
    SaslListenerSettings? sasl = null
) : ConnectionHandler
{
    private static readonly IPEndPoint Unknown = new(IPAddress.None, 0);

    public override async Task OnConnectedAsync(ConnectionContext connection)
    {
        var address = connection.RemoteEndPoint as IPEndPoint ?? Unknown;
        if (services.Limiter.Enter(address.Address) is { } limit)
        {
            Reject(connection, address, limit);
            return;
        }

        services.Metrics.ConnectionOpened(name);
        ConnectionLog.ConnectionOpened(services.Logger, address, name);
        var closeReason = ConnectionCloseReason.OwnFault;
        LinkedListNode<ConnectionContext>? pending = null;
        try
        {
            if (services.Quotas.AreSet && !await AdmitAsync(connection, address))
            {
                closeReason = ConnectionCloseReason.ByClient;
                return;
            }

            var client = new ClientIdentity(name, address) { Security = Security };
            if (Security != ListenerSecurity.Plaintext)
                pending = AddUnauthenticated(connection);
            closeReason = tls is null
                ? await ServeAsync(connection, client, pending)
                : await SecureAsync(connection, client, tls, pending);
        }
        finally
        {
            // Free the connection's slots before metrics and logs report it as closed.
            services.Unauthenticated.Remove(pending);
            services.Limiter.Leave(address.Address);
            services.Metrics.ConnectionClosed(name, closeReason);
            ConnectionLog.ConnectionClosed(services.Logger, address, closeReason);
        }
    }

    /// <returns>
    /// False if the connection-rate quota rejected the connection, or it closed while delayed by that quota.
    /// </returns>
    private async Task<bool> AdmitAsync(ConnectionContext connection, IPEndPoint address)
    {
        var stopping = connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested
            ?? CancellationToken.None;
        using var closed = CancellationTokenSource.CreateLinkedTokenSource(connection.ConnectionClosed, stopping);
        try
        {
            if (
                await services.Quotas.AdmitAsync(address.Address, services.Options.HandshakeTimeout, closed.Token)
                is not { } limit
            )
                return true;
            Reject(connection, address, limit);
            return false;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    private LinkedListNode<ConnectionContext> AddUnauthenticated(ConnectionContext connection)
    {
        var entry = services.Unauthenticated.Add(connection, out var oldest);
        if (oldest is null)
            return entry;
        services.Metrics.ConnectionRejected(name, UnauthenticatedConnections.Limit);
        ConnectionLog.OldestUnauthenticatedClosed(
            services.Logger,
            oldest.RemoteEndPoint,
            services.Options.UnauthenticatedConnectionsMax
        );
        oldest.Abort();
        return entry;
    }

    private ListenerSecurity Security =>
        (tls, sasl) switch
        {
            (null, null) => ListenerSecurity.Plaintext,
            (_, null) => ListenerSecurity.Tls,
            (null, _) => ListenerSecurity.SaslPlaintext,
            _ => ListenerSecurity.SaslTls,
        };

    private async Task<ConnectionCloseReason> SecureAsync(
        ConnectionContext connection,
        ClientIdentity client,
        IClientTls listenerTls,
        LinkedListNode<ConnectionContext>? pending
    )
    {
        var (secured, closeReason) = await new TlsHandshaker(listenerTls, services).HandshakeAsync(connection, client);
        if (secured is null)
            return closeReason;
        await using (secured)
        {
            connection.Transport = secured;
            var known = new ClientIdentity(name, client.Address)
            {
                Security = client.Security,
                Principal = listenerTls.PrincipalOf(secured.ClientCertificate),
            };
            if (known.Principal != ClientIdentity.Anonymous)
                services.Audit?.Authenticated(known, "certificate");
            return await ServeAsync(connection, known, pending);
        }
    }

    private async Task<ConnectionCloseReason> ServeAsync(
        ConnectionContext transport,
        ClientIdentity client,
        LinkedListNode<ConnectionContext>? pending
    )
    {
        if (sasl is null)
        {
            services.Unauthenticated.Remove(pending);
        }
        else
        {
            var shared = services.Authentication
                ?? throw new InvalidOperationException("A SASL listener requires authentication services.");
            client.Sasl = new SaslAuthenticator(shared, sasl, client, transport.ConnectionClosed)
            {
                Succeeded = () => services.Unauthenticated.Remove(pending),
            };
        }

        var connection = new ClientConnection(transport, client, services);
        if (!services.Connections.TryAdd(connection))
            return ConnectionCloseReason.Drained;
        try
        {
            // Kestrel requests the close when the server stops.
            var lifetime = transport.Features.Get<IConnectionLifetimeNotificationFeature>();
            using var stopping = lifetime?.ConnectionClosedRequested.UnsafeRegister(
                static state => ((ClientConnection)state!).Drain(),
                connection
            );
            return await connection.RunAsync();
        }
        finally
        {
            services.Connections.Remove(connection);
            if (client.Software is { } software)
                services.Metrics.SoftwareDisconnected(software.Name, software.Version);
        }
    }

    private void Reject(ConnectionContext connection, IPEndPoint address, (string Name, int Allowed) limit)
    {
        services.Metrics.ConnectionRejected(name, limit.Name);
        ConnectionLog.ConnectionRefused(services.Logger, address, name, limit.Name, limit.Allowed);
        connection.Abort();
    }
}
