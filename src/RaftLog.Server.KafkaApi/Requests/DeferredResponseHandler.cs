using Microsoft.Extensions.Logging;
using RaftLog.Protocol;

namespace RaftLog.Server.KafkaApi.Requests;

/// <summary>
/// A handler whose response is built just before it is written. A connection's requests run concurrently, so a response
/// built earlier could be staler than the response that precedes it.
/// </summary>
/// <param name="logger">Logs failures to build a response.</param>
internal abstract class DeferredResponseHandler<TRequest, TResponse>(ILogger logger)
    : RequestHandler<TRequest, TResponse>
    where TRequest : class, IKafkaMessage<TRequest>
    where TResponse : class, IKafkaMessage<TResponse>
{
    protected sealed override void Handle(RequestContext context, TRequest request)
    {
        var preparation = PrepareAsync(context, request);
        if (preparation.IsCompletedSuccessfully)
            Respond(context, request, preparation.Result);
        else
            _ = FinishAsync(context, request, preparation);
    }

    /// <summary>
    /// Does any preparatory work and returns a function that builds the response. That function must use only in-memory
    /// state and must not block.
    /// </summary>
    protected abstract Task<Func<TResponse>> PrepareAsync(RequestContext context, TRequest request);

    private async Task FinishAsync(RequestContext context, TRequest request, Task<Func<TResponse>> preparation)
    {
        try
        {
            Respond(context, request, await preparation);
        }
        catch (Exception e)
        {
            // The request's exception boundary; see RequestDispatcher.
            HandlerFailure.Report(logger, this, context, request, e);
        }
    }

    private void Respond(RequestContext context, TRequest request, Func<TResponse> buildResponse) =>
        context.RespondDeferred(() =>
        {
            try
            {
                return buildResponse();
            }
            catch (Exception e)
            {
                // Also an exception boundary: the response may be built long after the dispatcher has returned.
                RequestLog.RequestFailed(logger, context.Api, context.Version, context.Client, e);
                context.RecordError(ErrorCode.UnknownServerError);
                // BuildErrorResponse does not return null: every API with a deferred response has an error response.
                return BuildErrorResponse(context, request, ErrorCode.UnknownServerError)!;
            }
        });
}
