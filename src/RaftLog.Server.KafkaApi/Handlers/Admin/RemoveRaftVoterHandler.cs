using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Forwarding;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>RemoveRaftVoter (key 81), version 0.</summary>
/// <remarks>
/// Removes a voter from the metadata group, and responds once the group's configuration excludes it. Divergences from
/// Kafka: the node remains a broker and follows the metadata as a learner.
/// </remarks>
internal sealed class RemoveRaftVoterHandler(
    IAuthorizer authorizer,
    IMetadataQuorum quorum,
    MetadataWriter writer,
    MetadataVoters voters,
    ILogger logger
) : AsyncRequestHandler<RemoveRaftVoterRequest, RemoveRaftVoterResponse>(logger)
{
    protected override async Task<RemoveRaftVoterResponse> ProcessAsync(
        RequestContext context,
        RemoveRaftVoterRequest request
    )
    {
        if (!authorizer.AllowsCluster(context, AclOperation.Alter))
            return BuildErrorResponse(context, request, ErrorCode.ClusterAuthorizationFailed);
        if (voters.CheckCluster(request.ClusterId) is { } mismatch)
            return ResponseOf(context, ErrorCode.InconsistentClusterId, mismatch);
        var node = new NodeId(request.VoterId);
        if (node.IsNone || request.VoterDirectoryId == Guid.Empty)
            return ResponseOf(context, ErrorCode.InvalidRequest, "Remove voter request didn't include a valid voter");
        var wasVoter = voters.IsCurrentVoter(node, request.VoterDirectoryId);
        var members = await quorum.DescribeMembersAsync();
        var result = await writer.DecideAsync(
            machine => voters.Remove(machine, node, request.VoterDirectoryId, members),
            ControllerTimeouts.DefaultMs
        );
        if (!MetadataVoters.IsDecided(result, wasVoter))
            return ResponseOf(context, result.Error, result.Message);
        await voters.WaitUntilAsync(node, votes: false, ControllerTimeouts.Of(request));
        return ResponseOf(context, ErrorCode.None, null);
    }

    protected override RemoveRaftVoterResponse BuildErrorResponse(
        RequestContext context,
        RemoveRaftVoterRequest request,
        ErrorCode error
    ) => ResponseOf(context, error, KafkaErrorMessages.Of(error));

    private static RemoveRaftVoterResponse ResponseOf(RequestContext context, ErrorCode error, string? message)
    {
        context.RecordError(error);
        return new RemoveRaftVoterResponse { ErrorCode = error, ErrorMessage = message };
    }
}
