using RaftLog.Protocol;

namespace RaftLog.Server.KafkaApi.Requests;

/// <summary>Serves one API. Called concurrently by many connections, and holds no per-request state.</summary>
internal interface IRequestHandler
{
    /// <summary>
    /// Responds to <paramref name="request"/> through <paramref name="context"/>, now or later. Runs on a socket thread
    /// and must not block. The request's bytes and records are slices of the frame, so copy any that are needed after
    /// returning.
    /// </summary>
    void Handle(RequestContext context, IWireMessage request);

    /// <summary>
    /// Builds a response that fails the whole request with <paramref name="error"/>. Returns null if the API cannot
    /// express that.
    /// </summary>
    IWireMessage? BuildErrorResponse(RequestContext context, IWireMessage request, ErrorCode error);
}
