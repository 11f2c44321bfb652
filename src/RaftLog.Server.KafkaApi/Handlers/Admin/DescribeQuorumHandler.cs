using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Raft;
using RaftLog.Replication;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>DescribeQuorum (key 55), versions 0-2.</summary>
/// <remarks>
/// Returns the leader's view of the metadata group. The metadata log has no offsets, so log indexes are reported
/// instead. v1 adds timestamps: the last fetch is the current time if the member responded within an election timeout,
/// and the last catch-up is the current time if it is in sync; otherwise they are -1. v2 adds directory ids, error
/// messages and endpoints. Divergences from Kafka: the endpoints are client listeners.
/// </remarks>
internal sealed class DescribeQuorumHandler(
    IAuthorizer authorizer,
    IClusterMetadata cluster,
    IMetadataQuorum quorum,
    TimeProvider calendar,
    ILogger logger
) : AsyncRequestHandler<DescribeQuorumRequest, DescribeQuorumResponse>(logger)
{
    protected override async Task<DescribeQuorumResponse> ProcessAsync(
        RequestContext context,
        DescribeQuorumRequest request
    )
    {
        if (!authorizer.AllowsCluster(context, AclOperation.Describe))
            return BuildErrorResponse(context, request, ErrorCode.ClusterAuthorizationFailed);
        var members = await quorum.DescribeMembersAsync();
        var status = quorum.Status;
        var response = new DescribeQuorumResponse();
        foreach (var topic in request.Topics)
        {
            var rows = new DescribeQuorumResponse.TopicData { TopicName = topic.TopicName };
            foreach (var partition in topic.Partitions)
                rows.Partitions.Add(Describe(context, status, members, topic.TopicName, partition.PartitionIndex));
            response.Topics.Add(rows);
        }

        if (context.Version >= 2)
            AddNodes(response, status.Configuration);
        return response;
    }

    protected override DescribeQuorumResponse BuildErrorResponse(
        RequestContext context,
        DescribeQuorumRequest request,
        ErrorCode error
    )
    {
        context.RecordError(error);
        return new DescribeQuorumResponse { ErrorCode = error, ErrorMessage = KafkaErrorMessages.Of(error) };
    }

    private static DescribeQuorumResponse.PartitionData Failed(RequestContext context, int partition, ErrorCode error)
    {
        context.RecordError(error);
        return new()
        {
            PartitionIndex = partition,
            ErrorCode = error,
            ErrorMessage = KafkaErrorMessages.Of(error),
        };
    }

    private DescribeQuorumResponse.PartitionData Describe(
        RequestContext context,
        StateMachineReplicaStatus status,
        IReadOnlyList<PeerProgress> members,
        string topic,
        int partition
    )
    {
        if (topic != TopicNames.ClusterMetadata || partition != 0)
            return Failed(context, partition, ErrorCode.UnknownTopicOrPartition);
        if (members.Count == 0 || status.Leader != cluster.SelfId)
            return Failed(context, partition, ErrorCode.NotLeaderOrFollower);
        var row = new DescribeQuorumResponse.PartitionData
        {
            PartitionIndex = partition,
            LeaderId = status.Leader.Value,
            LeaderEpoch = status.Term.Value,
            HighWatermark = status.CommitIndex.Value + 1,
        };
        foreach (var member in members)
            (member.IsVoter ? row.CurrentVoters : row.Observers).Add(RowOf(member, status.LastIndex));
        return row;
    }

    private DescribeQuorumResponse.ReplicaState RowOf(PeerProgress member, LogIndex lastIndex)
    {
        var isSelf = member.Member.Node == cluster.SelfId;
        var nowMs = calendar.GetUtcNow().ToUnixTimeMilliseconds();
        return new DescribeQuorumResponse.ReplicaState
        {
            ReplicaId = member.Member.Node.Value,
            ReplicaDirectoryId = member.Member.ReplicaUuid,
            LogEndOffset = (isSelf ? lastIndex : member.MatchIndex).Value + 1,
            LastFetchTimestamp = isSelf || member.IsActive ? nowMs : -1,
            LastCaughtUpTimestamp = isSelf || member.IsInSync ? nowMs : -1,
        };
    }

    private void AddNodes(DescribeQuorumResponse response, RaftConfiguration configuration)
    {
        var brokers = cluster.Image.Brokers;
        // During a joint phase both the incoming and the outgoing voters count.
        foreach (var voter in configuration.Voters.Union(configuration.OutgoingVoters))
        {
            if (!brokers.TryGetValue(voter.Node.Value, out var broker))
                continue;
            var node = new DescribeQuorumResponse.Node { NodeId = voter.Node.Value };
            foreach (var endpoint in broker.Endpoints)
            {
                node.Listeners.Add(
                    new DescribeQuorumResponse.Listener
                    {
                        Name = endpoint.Listener.ToUpperInvariant(),
                        Host = endpoint.Host,
                        Port = (ushort)endpoint.Port,
                    }
                );
            }

            response.Nodes.Add(node);
        }
    }
}
