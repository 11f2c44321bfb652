using Microsoft.Extensions.Logging;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>DescribeCluster (key 60), versions 0-2.</summary>
/// <remarks>
/// v1 adds the endpoint type; v2 adds fenced brokers. Only brokers are described: there are no separate controllers.
/// Divergences from Kafka: a tagged field carries the live status for the CLI (ADR 0032).
/// </remarks>
internal sealed class DescribeClusterHandler(
    IAuthorizer authorizer,
    IClusterMetadata cluster,
    ClusterStatusSource? status,
    ILogger logger
) : AsyncRequestHandler<DescribeClusterRequest, DescribeClusterResponse>(logger)
{
    private const sbyte Brokers = 1;
    private const sbyte Controllers = 2;
    private const string WrongEndpoint =
        "The request was sent to an endpoint of type BROKER, but we wanted an endpoint of type CONTROLLER";

    protected override async Task<DescribeClusterResponse> ProcessAsync(
        RequestContext context,
        DescribeClusterRequest request
    )
    {
        var response = Describe(context, request);
        if (status is null || request.RaftLogStatusQuery.Length == 0 || response.ErrorCode != ErrorCode.None)
            return response;
        var (result, json) = await status(context.Client, request.RaftLogStatusQuery);
        if (!result.Succeeded)
            return Failed(context, result.Error, result.Message);
        response.RaftLogStatus = json;
        return response;
    }

    private DescribeClusterResponse Describe(RequestContext context, DescribeClusterRequest request)
    {
        if (request.EndpointType == Controllers)
            return Failed(context, ErrorCode.MismatchedEndpointType, WrongEndpoint);
        if (request.EndpointType != Brokers)
            return Failed(
                context,
                ErrorCode.UnsupportedEndpointType,
                $"Unsupported endpoint type {request.EndpointType}"
            );
        var image = cluster.Image;
        var response = new DescribeClusterResponse
        {
            ClusterId = cluster.ClusterId,
            EndpointType = Brokers,
            ClusterAuthorizedOperations = OperationsOf(context, request),
            ControllerId = ReachableBrokers.ControllerOn(cluster, image, context.Client.Listener),
        };
        foreach (
            var (broker, endpoint) in ReachableBrokers.On(image, context.Client.Listener, request.IncludeFencedBrokers)
        )
        {
            response.Brokers.Add(
                new DescribeClusterResponse.DescribeClusterBroker
                {
                    BrokerId = broker.Id.Value,
                    Host = endpoint.Host,
                    Port = endpoint.Port,
                    Rack = broker.Rack,
                    IsFenced = broker.IsFenced,
                }
            );
        }

        return response;
    }

    protected override DescribeClusterResponse BuildErrorResponse(
        RequestContext context,
        DescribeClusterRequest request,
        ErrorCode error
    ) => Failed(context, error, KafkaErrorMessages.Of(error));

    private static DescribeClusterResponse Failed(RequestContext context, ErrorCode error, string? message)
    {
        context.RecordError(error);
        return new DescribeClusterResponse { ErrorCode = error, ErrorMessage = message };
    }

    /// <summary>Returns the authorized operations, or none if the client may not describe the cluster.</summary>
    private int OperationsOf(RequestContext context, DescribeClusterRequest request)
    {
        if (!request.IncludeClusterAuthorizedOperations)
            return OperationBits.NotRequested;
        return authorizer.AllowsCluster(context, AclOperation.Describe)
            ? AuthorizedOperations.OnCluster(authorizer, context)
            : 0;
    }
}
