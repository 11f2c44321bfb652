using Microsoft.Extensions.Logging;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.KafkaApi.Connections;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security;

namespace RaftLog.Server.KafkaApi.Handlers;

/// <summary>SaslHandshake (key 17), versions 0-1.</summary>
/// <remarks>
/// After v0 the client sends raw tokens; after v1 it uses SaslAuthenticate. A listener without SASL returns
/// ILLEGAL_SASL_STATE, because some clients disconnect without a useful error if the API is missing. Divergences from
/// Kafka: none.
/// </remarks>
internal sealed class SaslHandshakeHandler(ILogger logger)
    : SyncRequestHandler<SaslHandshakeRequest, SaslHandshakeResponse>
{
    protected override SaslHandshakeResponse Process(RequestContext context, SaslHandshakeRequest request)
    {
        if (context.Client.Sasl is not { } authenticator)
        {
            ConnectionLog.SaslRefused(
                logger,
                context.Client,
                context.Client.Listener,
                context.Client.Security.KafkaName()
            );
            return BuildErrorResponse(context, request, ErrorCode.IllegalSaslState);
        }

        var (error, ends) = authenticator.SelectMechanism(request.Mechanism, context.Version);
        if (ends)
            context.CloseReason = ConnectionCloseReason.LoginFailed;
        context.RecordError(error);
        return new SaslHandshakeResponse { ErrorCode = error, Mechanisms = [.. authenticator.Mechanisms] };
    }

    protected override SaslHandshakeResponse BuildErrorResponse(
        RequestContext context,
        SaslHandshakeRequest request,
        ErrorCode error
    )
    {
        context.RecordError(error);
        return new SaslHandshakeResponse { ErrorCode = error };
    }
}
