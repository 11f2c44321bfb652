using RaftLog.Protocol;

namespace RaftLog.Server.KafkaApi.Requests;

/// <summary>Sends the error response when a handler throws or is bypassed.</summary>
internal static class HandlerFailure
{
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
