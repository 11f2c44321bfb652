using RaftLog.Protocol;

namespace RaftLog.Server.Requests;

/// <summary>Sends the error response when a handler throws or is bypassed.</summary>
internal static class HandlerFailure
{
    /// <summary>Responds with the API's error response, or closes the connection if the API has none.</summary>
    internal static void Answer(IRequestHandler handler, RequestContext context, IWireMessage request, ErrorCode error = ErrorCode.UnknownServerError)
    {
        if (context.IsAnswered) return;
        context.Note(error);
        var refusal = handler.Refuse(context, request, error);
        if (refusal is null) context.CloseConnection();
        else context.Respond(refusal);
    }
}
