using Microsoft.Extensions.Logging;
using RaftLog.Protocol;

namespace RaftLog.Server.KafkaApi.Requests;

/// <summary>Sends the error response when a handler throws or is bypassed.</summary>
internal static class HandlerFailure
{
    /// <summary>Logs a handler's exception and responds, so that the client is not left waiting (KP-5).</summary>
    internal static void Report(
        ILogger logger,
        IRequestHandler handler,
        RequestContext context,
        IWireMessage request,
        Exception exception
    )
    {
        RequestLog.RequestFailed(logger, context.Api, context.Version, context.Client, exception);
        Respond(handler, context, request);
    }

    /// <summary>Responds with the API's error response, or closes the connection if the API has none.</summary>
    internal static void Respond(
        IRequestHandler handler,
        RequestContext context,
        IWireMessage request,
        ErrorCode error = ErrorCode.UnknownServerError
    )
    {
        if (context.IsCompleted)
            return;
        context.RecordError(error);
        var rejection = handler.BuildErrorResponse(context, request, error);
        if (rejection is null)
            context.CloseConnection();
        else
            context.Respond(rejection);
    }
}
