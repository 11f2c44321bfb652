using RaftLog.Protocol;

namespace RaftLog.Server.KafkaApi.Requests;

/// <summary>A handler that responds synchronously from in-memory state.</summary>
internal abstract class SyncRequestHandler<TRequest, TResponse> : RequestHandler<TRequest, TResponse>
    where TRequest : class, IKafkaMessage<TRequest>
    where TResponse : class, IKafkaMessage<TResponse>
{
    protected sealed override void Handle(RequestContext context, TRequest request) =>
        context.Respond(Process(context, request));

    /// <summary>Builds the response. Must not block.</summary>
    protected abstract TResponse Process(RequestContext context, TRequest request);
}
