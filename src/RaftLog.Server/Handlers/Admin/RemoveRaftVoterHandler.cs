using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Forwarding;
using RaftLog.Server.Requests;

namespace RaftLog.Server.Handlers.Admin;

/// <summary>RemoveRaftVoter (key 81), version 0.</summary>
/// <remarks>
/// Removes a voter from the metadata group, and responds once the group's configuration excludes it. Divergences from Kafka: the node remains a
/// broker and follows the metadata as a learner.
/// </remarks>
internal sealed class RemoveRaftVoterHandler(HandlerServices services) : AdminHandler<RemoveRaftVoterRequest, RemoveRaftVoterResponse>(services)
{
    private readonly MetadataVoters _voters = new(services);

    /// <inheritdoc/>
    protected override async Task<RemoveRaftVoterResponse> AnswerAsync(RequestContext context, RemoveRaftVoterRequest request)
    {
        if (!AllowsCluster(context, AclOperation.Alter)) return Refuse(context, request, ErrorCode.ClusterAuthorizationFailed);
        if (_voters.CheckCluster(request.ClusterId) is { } wrong) return Answer(context, ErrorCode.InconsistentClusterId, wrong);
        var node = new NodeId(request.VoterId);
        if (node.IsNone || request.VoterDirectoryId == Guid.Empty)
            return Answer(context, ErrorCode.InvalidRequest, "Remove voter request didn't include a valid voter");
        var voted = _voters.Votes(node, request.VoterDirectoryId);
        var members = await Services.Quorum.DescribeMembersAsync();
        var result = await DecideAsync(machine => _voters.Remove(machine, node, request.VoterDirectoryId, members), ControllerTimeouts.DefaultMs);
        if (!MetadataVoters.IsDecided(result, voted)) return Answer(context, result.Error, result.Message);
        await _voters.WaitUntilAsync(node, votes: false, ControllerTimeouts.Of(request));
        return Answer(context, ErrorCode.None, null);
    }

    /// <inheritdoc/>
    protected override RemoveRaftVoterResponse Refuse(RequestContext context, RemoveRaftVoterRequest request, ErrorCode error) =>
        Answer(context, error, KafkaErrorMessages.Of(error));

    private static RemoveRaftVoterResponse Answer(RequestContext context, ErrorCode error, string? message)
    {
        context.Note(error);
        return new RemoveRaftVoterResponse { ErrorCode = error, ErrorMessage = message };
    }
}
