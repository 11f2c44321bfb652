using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.KafkaApi.Connections;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security;
using RaftLog.Server.Security.Authentication;

namespace RaftLog.Server.KafkaApi.Handlers;

/// <summary>SaslAuthenticate (key 36), versions 0-2, and raw SASL tokens without a request header.</summary>
/// <remarks>
/// v1 returns the session lifetime (KIP-368). Divergences from Kafka: authentication fails no earlier for an unknown
/// user than for a wrong password.
/// </remarks>
internal sealed class SaslAuthenticateHandler(ILogger logger)
    : AsyncRequestHandler<SaslAuthenticateRequest, SaslAuthenticateResponse>(logger)
{
    protected override async Task<SaslAuthenticateResponse> ProcessAsync(
        RequestContext context,
        SaslAuthenticateRequest request
    )
    {
        if (context.Client.Sasl is not { } authenticator)
        {
            ConnectionLog.SaslRefused(
                Logger,
                context.Client,
                context.Client.Listener,
                context.Client.Security.KafkaName()
            );
            return Fail(context, ErrorCode.IllegalSaslState);
        }

        var token = request.AuthBytes.ToArray();
        SaslTokenResponse response;
        try
        {
            response = await authenticator.AuthenticateAsync(token);
        }
        catch (OperationCanceledException)
        {
            // The client disconnected while waiting. This is not an authentication failure and needs no response.
            context.CloseReason = ConnectionCloseReason.ByClient;
            context.CloseConnection();
            return Fail(context, ErrorCode.NetworkException);
        }
        finally
        {
            CryptographicOperations.ZeroMemory(token);
        }

        context.RecordError(response.Error);
        if (response.Ends)
            context.CloseReason = ConnectionCloseReason.LoginFailed;

        // Clients treat any error as fatal, so a temporary failure only closes the connection. So does the failure of a
        // raw token, which cannot carry an error. The response below is then dropped.
        if (response.IsTemporary || (context.IsRawToken && response.Error != ErrorCode.None))
            context.CloseConnection();
        else if (context.IsRawToken && response.HasNoToken)
            context.CompleteWithoutResponse();
        return new SaslAuthenticateResponse
        {
            ErrorCode = response.Error,
            ErrorMessage = response.Message,
            AuthBytes = response.Token,
            SessionLifetimeMs = response.SessionLifetimeMs,
        };
    }

    protected override SaslAuthenticateResponse? BuildErrorResponse(
        RequestContext context,
        SaslAuthenticateRequest request,
        ErrorCode error
    )
    {
        var failure = Fail(context, error);
        return context.IsRawToken ? null : failure;
    }

    private static SaslAuthenticateResponse Fail(RequestContext context, ErrorCode error)
    {
        context.RecordError(error);
        return new SaslAuthenticateResponse { ErrorCode = error, ErrorMessage = error.DefaultMessage() };
    }
}
