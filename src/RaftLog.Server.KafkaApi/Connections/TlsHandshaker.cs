using System.IO.Pipelines;
using System.Security.Authentication;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using RaftLog.Net;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security;
using RaftLog.Server.Security.Tls;

namespace RaftLog.Server.KafkaApi.Connections;

/// <summary>Runs a connection's TLS handshake before any Kafka request is read, and logs failures.</summary>
internal sealed class TlsHandshaker(IClientTls tls, ConnectionServices services)
{
    /// <summary>
    /// Runs the handshake. A client certificate is stored as the connection's <see cref="IValidatedPeerCertificate"/>
    /// feature.
    /// </summary>
    /// <returns>The TLS transport, or null and the close reason.</returns>
    internal async Task<(TlsTransport? Secured, ConnectionCloseReason End)> HandshakeAsync(
        ConnectionContext connection,
        ClientIdentity client
    )
    {
        var stopping = connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested
            ?? default;
        ProtocolViolation? rejected = null;
        using var deadline = new CancellationTokenSource(services.Options.HandshakeTimeout, services.Time);
        using var any = CancellationTokenSource.CreateLinkedTokenSource(
            deadline.Token,
            connection.ConnectionClosed,
            stopping
        );
        try
        {
            if (await DetectForeignProtocolAsync(connection.Transport.Input, client, any.Token) is { } rejection)
            {
                ConnectionLog.ProtocolViolated(services.Logger, client, client.Listener, rejection);
                return (null, ConnectionCloseReason.Protocol);
            }

            var options = tls.CreateServerOptions(
                why => rejected = why,
                connection.Features.Set<IValidatedPeerCertificate>
            );
            return (await TlsTransport.AcceptAsync(connection, options, any.Token), ConnectionCloseReason.ByClient);
        }
        catch (AuthenticationException e)
        {
            ConnectionLog.HandshakeFailed(
                services.Logger,
                client,
                client.Listener,
                rejected ?? new(e.GetBaseException().Message)
            );
            if (rejected is null)
                return (null, ConnectionCloseReason.Protocol);
            services.Audit?.CertificateRejected(client);
            return (null, ConnectionCloseReason.LoginFailed);
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            ConnectionLog.ConnectionTimedOut(services.Logger, client, "TLS handshake timeout");
            return (null, ConnectionCloseReason.Idle);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or ConnectionAbortedException)
        {
            return (
                null,
                stopping.IsCancellationRequested ? ConnectionCloseReason.Drained : ConnectionCloseReason.ByClient
            );
        }
    }

    /// <summary>Returns null if the client's first bytes are TLS, otherwise the reason for rejecting them.</summary>
    private static async Task<ProtocolViolation?> DetectForeignProtocolAsync(
        PipeReader input,
        ClientIdentity client,
        CancellationToken cancellationToken
    ) =>
        await ForeignProtocol.RecogniseAsync(input, cancellationToken) switch
        {
            ForeignProtocol.Tls => null,
            { } other => ProtocolViolation.Foreign(other, client),
            null => ProtocolViolation.Unencrypted(client),
        };
}
