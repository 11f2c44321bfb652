using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Forwarding;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>AddRaftVoter (key 80), versions 0-1.</summary>
/// <remarks>
/// Makes a registered broker a voter in the metadata group. Responds once the group's configuration includes it; v1+
/// can request a response as soon as the change is decided. Divergences from Kafka: the listeners come from the
/// broker's registration, not from the request.
/// </remarks>
internal sealed class AddRaftVoterHandler(
    IAuthorizer authorizer,
    MetadataWriter writer,
    MetadataVoters voters,
    ILogger logger
) : AsyncRequestHandler<AddRaftVoterRequest, AddRaftVoterResponse>(logger)
{
    protected override async Task<AddRaftVoterResponse> ProcessAsync(
        RequestContext context,
        AddRaftVoterRequest request
    )
    {
        if (!authorizer.AllowsCluster(context, AclOperation.Alter))
            return BuildErrorResponse(context, request, ErrorCode.ClusterAuthorizationFailed);
        if (voters.CheckCluster(request.ClusterId) is { } mismatch)
            return ResponseOf(context, ErrorCode.InconsistentClusterId, mismatch);
        var node = new NodeId(request.VoterId);
        if (node.IsNone || request.VoterDirectoryId == Guid.Empty)
            return ResponseOf(context, ErrorCode.InvalidRequest, "Add voter request didn't include a valid voter");
        var wasVoter = voters.IsCurrentVoter(node, request.VoterDirectoryId);
        var result = await writer.DecideAsync(
            machine => voters.Add(machine, node, request.VoterDirectoryId),
            request.TimeoutMs
        );
        if (!MetadataVoters.IsDecided(result, wasVoter))
            return ResponseOf(context, result.Error, result.Message);
        if (context.Version == 0 || request.AckWhenCommitted)
            await voters.WaitUntilAsync(node, votes: true, ControllerTimeouts.Of(request));
        return ResponseOf(context, ErrorCode.None, null);
    }

    protected override AddRaftVoterResponse BuildErrorResponse(
        RequestContext context,
        AddRaftVoterRequest request,
        ErrorCode error
    ) => ResponseOf(context, error, KafkaErrorMessages.Of(error));

    private static AddRaftVoterResponse ResponseOf(RequestContext context, ErrorCode error, string? message)
    {
        context.RecordError(error);
        return new AddRaftVoterResponse { ErrorCode = error, ErrorMessage = message };
    }
}
