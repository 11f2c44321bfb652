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
        var isRejected = false;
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

            var options = tls.CreateServerOptions(OnRejected, connection.Features.Set<IValidatedPeerCertificate>);
            return (await TlsTransport.AcceptAsync(connection, options, any.Token), ConnectionCloseReason.ByClient);
        }
        catch (Exception e) when (isRejected && (e is AuthenticationException || IsClosed(e)))
        {
            return (null, ConnectionCloseReason.LoginFailed);
        }
        catch (AuthenticationException e)
        {
            ConnectionLog.HandshakeFailed(services.Logger, client, client.Listener, new(e.GetBaseException().Message));
            return (null, ConnectionCloseReason.Protocol);
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            ConnectionLog.ConnectionTimedOut(services.Logger, client, "TLS handshake timeout");
            return (null, ConnectionCloseReason.Idle);
        }
        catch (Exception e) when (IsClosed(e))
        {
            return (
                null,
                stopping.IsCancellationRequested ? ConnectionCloseReason.Drained : ConnectionCloseReason.ByClient
            );
        }

        // The handshake's exception does not show a rejection if the connection closes while the alert is sent.
        void OnRejected(ProtocolViolation reason)
        {
            isRejected = true;
            ConnectionLog.HandshakeFailed(services.Logger, client, client.Listener, reason);
            services.Audit?.CertificateRejected(client);
        }
    }

    private static bool IsClosed(Exception e) =>
        e is IOException or OperationCanceledException or ConnectionAbortedException;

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
