using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>UnregisterBroker (key 64), version 0.</summary>
/// <remarks>
/// Unregisters a permanently removed broker. As in Kafka, this does not reassign its replicas. The operator should
/// reassign them first; any that remain are offline until reassigned. Divergences from Kafka: none.
/// </remarks>
internal sealed class UnregisterBrokerHandler(IAuthorizer authorizer, MetadataWriter writer, ILogger logger)
    : AsyncRequestHandler<UnregisterBrokerRequest, UnregisterBrokerResponse>(logger)
{
    protected override async Task<UnregisterBrokerResponse> ProcessAsync(
        RequestContext context,
        UnregisterBrokerRequest request
    )
    {
        if (!authorizer.AllowsCluster(context, AclOperation.Alter))
            return BuildErrorResponse(context, request, ErrorCode.ClusterAuthorizationFailed);
        if (request.BrokerId < 0)
            return BuildErrorResponse(context, request, ErrorCode.BrokerIdNotRegistered);
        var result = await writer.DecideAsync(
            machine => machine.DecideUnregisterBroker(new NodeId(request.BrokerId)),
            ControllerTimeouts.DefaultMs
        );
        context.RecordError(result.Error);
        return new UnregisterBrokerResponse { ErrorCode = result.Error, ErrorMessage = result.Message };
    }

    protected override UnregisterBrokerResponse BuildErrorResponse(
        RequestContext context,
        UnregisterBrokerRequest request,
        ErrorCode error
    )
    {
        context.RecordError(error);
        return new UnregisterBrokerResponse { ErrorCode = error, ErrorMessage = KafkaErrorMessages.Of(error) };
    }
}
