using RaftLog.Protocol;

namespace RaftLog.Server.KafkaApi.Requests;

/// <summary>The base class of request handlers. A handler may respond at any time.</summary>
/// <typeparam name="TRequest">The API's request.</typeparam>
/// <typeparam name="TResponse">The API's response.</typeparam>
internal abstract class RequestHandler<TRequest, TResponse> : IRequestHandler
    where TRequest : class, IKafkaMessage<TRequest>
    where TResponse : class, IKafkaMessage<TResponse>
{
    public void Handle(RequestContext context, IWireMessage request) => Handle(context, (TRequest)request);

    public IWireMessage? BuildErrorResponse(RequestContext context, IWireMessage request, ErrorCode error) =>
        BuildErrorResponse(context, (TRequest)request, error);

    /// <summary>See <see cref="IRequestHandler.Handle"/>.</summary>
    protected abstract void Handle(RequestContext context, TRequest request);

    /// <summary>See <see cref="IRequestHandler.BuildErrorResponse"/>.</summary>
    protected abstract TResponse? BuildErrorResponse(RequestContext context, TRequest request, ErrorCode error);
}
