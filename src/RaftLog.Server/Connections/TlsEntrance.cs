using System.IO.Pipelines;
using System.Security.Authentication;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using RaftLog.Net;

namespace RaftLog.Server.Connections;

/// <summary>Runs a connection's TLS handshake before any Kafka request is read, and logs failures.</summary>
/// <param name="tls">The listener's TLS settings.</param>
/// <param name="services">The services shared by all connections.</param>
internal sealed class TlsEntrance(IClientTls tls, ConnectionServices services)
{
    /// <summary>Runs the handshake. A client certificate is stored as the connection's <see cref="IBelievedCertificate"/> feature.</summary>
    /// <returns>The TLS transport, or null and the close reason.</returns>
    internal async Task<(TlsTransport? Secured, ConnectionEnd End)> EnterAsync(ConnectionContext connection, ClientIdentity client)
    {
        var stopping = connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? default;
        Refusal? refused = null;
        using var deadline = new CancellationTokenSource(services.Options.HandshakeTimeout, services.Time);
        using var any = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, connection.ConnectionClosed, stopping);
        try
        {
            if (await ReadForeignStartAsync(connection.Transport.Input, client, any.Token) is { } refusal)
            {
                Log.ProtocolViolated(services.Logger, client, client.Listener, refusal);
                return (null, ConnectionEnd.Protocol);
            }

            var options = tls.ForAccepting(why => refused = why, connection.Features.Set<IBelievedCertificate>);
            return (await TlsTransport.AcceptAsync(connection, options, any.Token), ConnectionEnd.ByClient);
        }
        catch (AuthenticationException e)
        {
            Log.HandshakeFailed(services.Logger, client, client.Listener, refused ?? new(e.GetBaseException().Message));
            if (refused is null) return (null, ConnectionEnd.Protocol);
            services.Audit?.CertificateRejected(client);
            return (null, ConnectionEnd.LoginFailed);
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            Log.ConnectionTimedOut(services.Logger, client, "its TLS handshake did not come in time");
            return (null, ConnectionEnd.Idle);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or ConnectionAbortedException)
        {
            return (null, stopping.IsCancellationRequested ? ConnectionEnd.Drained : ConnectionEnd.ByClient);
        }
    }

    /// <summary>Returns null if the client's first bytes are TLS, otherwise the reason for rejecting them.</summary>
    private static async Task<Refusal?> ReadForeignStartAsync(PipeReader input, ClientIdentity client, CancellationToken cancellationToken) =>
        await ForeignProtocol.RecogniseAsync(input, cancellationToken) switch
        {
            ForeignProtocol.Tls => null,
            { } other => Refusal.Foreign(other, client),
            null => Refusal.Unencrypted(client),
        };
}
