using Microsoft.Extensions.Logging;
using RaftLog.Protocol;
using RaftLog.Server.Cluster;

namespace RaftLog.Server.KafkaApi.Requests;

/// <summary>
/// A handler of an API that is off the hot path and may await, such as those that change the cluster's metadata.
/// </summary>
/// <param name="logger">Logs failures after the first await. The dispatcher logs earlier failures.</param>
internal abstract class AsyncRequestHandler<TRequest, TResponse>(ILogger logger) : RequestHandler<TRequest, TResponse>
    where TRequest : class, IKafkaMessage<TRequest>
    where TResponse : class, IKafkaMessage<TResponse>
{
    protected ILogger Logger => logger;

    protected sealed override void Handle(RequestContext context, TRequest request)
    {
        var processing = ProcessAsync(context, request);
        if (processing.IsCompletedSuccessfully)
            context.Respond(processing.Result);
        else
            _ = FinishAsync(context, request, processing);
    }

    /// <summary>
    /// Builds the response. Must not block, and must copy any request bytes that it needs before its first await.
    /// </summary>
    protected abstract Task<TResponse> ProcessAsync(RequestContext context, TRequest request);

    private async Task FinishAsync(RequestContext context, TRequest request, Task<TResponse> processing)
    {
        try
        {
            context.Respond(await processing);
        }
        catch (MetadataUnavailableException e)
        {
            context.RecordError(e.Error);
            Respond(context, BuildErrorResponse(context, request, e.Error));
        }
        catch (TimeoutException)
        {
            // The client's timeout expired. The operation may still complete.
            context.RecordError(ErrorCode.RequestTimedOut);
            Respond(context, BuildErrorResponse(context, request, ErrorCode.RequestTimedOut));
        }
#pragma warning disable CA1031 // The request's exception boundary; see RequestDispatcher.
        catch (Exception e)
#pragma warning restore CA1031
        {
            HandlerFailure.Report(logger, this, context, request, e);
        }
    }

    private static void Respond(RequestContext context, TResponse? response)
    {
        if (response is null)
            context.CloseConnection();
        else
            context.Respond(response);
    }
}
