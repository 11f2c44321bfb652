using Microsoft.Extensions.Logging;
using RaftLog.Protocol;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>
/// Base class for CreateAcls and DeleteAcls. Authorizes the client, and returns SECURITY_DISABLED if there is no
/// authorizer.
/// </summary>
/// <typeparam name="TRequest">The request.</typeparam>
/// <typeparam name="TResponse">The response.</typeparam>
internal abstract class AclChangeHandler<TRequest, TResponse>(IAuthorizer authorizer, ILogger logger)
    : AsyncRequestHandler<TRequest, TResponse>(logger)
    where TRequest : class, IKafkaMessage<TRequest>
    where TResponse : class, IKafkaMessage<TResponse>
{
    private const string NoAuthorizer = "No Authorizer is configured.";

    protected sealed override async Task<TResponse> ProcessAsync(RequestContext context, TRequest request)
    {
        if (!authorizer.AllowsCluster(context, AclOperation.Alter))
            return BuildErrorResponse(context, request, ErrorCode.ClusterAuthorizationFailed);
        if (authorizer.HasAcls)
            return await ChangeAsync(context, request);
        context.RecordError(ErrorCode.SecurityDisabled);
        return ResponseOf(request, ErrorCode.SecurityDisabled, NoAuthorizer);
    }

    protected sealed override TResponse BuildErrorResponse(RequestContext context, TRequest request, ErrorCode error)
    {
        context.RecordError(error);
        return ResponseOf(request, error, KafkaErrorMessages.Of(error));
    }

    protected abstract Task<TResponse> ChangeAsync(RequestContext context, TRequest request);

    protected abstract TResponse ResponseOf(TRequest request, ErrorCode error, string? message);
}
