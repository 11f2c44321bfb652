using RaftLog.Admin.Models;
using RaftLog.Admin.Planning;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.AdminApi.Requests;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>A consumer group of either protocol, as its coordinator describes it to the caller.</summary>
internal sealed record DescribedGroup(
    NodeId Coordinator,
    string Type,
    string State,
    string Assignor,
    List<GroupMember> Members
)
{
    /// <summary>The committed offsets in topics that the caller may describe.</summary>
    internal Dictionary<TopicPartition, long> Offsets { get; } = [];

    /// <summary>
    /// A share group's partitions. The values are null where the group has not started, or without a leader.
    /// </summary>
    internal Dictionary<TopicPartition, (long? Lag, QueuePartition? Records)> Queues { get; } = [];

    internal GroupOffset? PositionIn(TopicPartition name) =>
        Offsets.TryGetValue(name, out var offset)
            ? new(offset, Queues.GetValueOrDefault(name).Lag is >= 0 and var lag ? lag : null)
            : null;

    /// <summary>Describes the group named in the request path.</summary>
    /// <exception cref="ApiException">
    /// The caller is not authorized, the group does not exist, or its coordinator does not respond.
    /// </exception>
    internal static async Task<DescribedGroup> FindAsync(ApiRequest request)
    {
        request.Caller.Require(ApiKey.DescribeGroups, AclOperation.Describe, AclResource.Group, request.Name);
        var coordinator = CoordinatorOf(request);
        var group = await DescribeClassicAsync(request, coordinator)
            ?? await DescribeConsumerAsync(request, coordinator)
            ?? await ShareGroupQueries.DescribeAsync(request, coordinator)
            ?? throw NotFound(request);

        foreach (var (name, commit) in await request.Lags.ListCommitsAsync(request.Name, request.Aborted))
            group.Offsets[name] = commit.Offset;
        return group;
    }

    /// <summary>Finds the coordinator of a group; by default, of the group named in the request path.</summary>
    /// <exception cref="ApiException">The cluster has no groups, or the group has no coordinator now.</exception>
    internal static NodeId CoordinatorOf(ApiRequest request, string? group = null)
    {
        if (!request.Services.Groups.TryLocate(group ?? request.Name, out var partition))
            throw NotFound(request);
        var coordinator = Leaders.Of(request, partition);
        if (coordinator.IsNone)
            throw ApiException.Of(
                ErrorCode.CoordinatorNotAvailable,
                $"Group '{group ?? request.Name}' cannot be described"
            );
        return coordinator;
    }

    /// <exception cref="ApiException">Some groups have no coordinator now.</exception>
    internal static HashSet<NodeId> AllCoordinators(ApiRequest request)
    {
        var offsets = request.ExistingTopic(TopicNames.ConsumerOffsets);
        return [.. offsets.Partitions.Select(each => Leaders.Require(request, offsets, each.Index))];
    }

    private static async Task<DescribedGroup?> DescribeClassicAsync(ApiRequest request, NodeId coordinator)
    {
        var response = await request.QueryAsync<DescribeGroupsResponse>(
            coordinator,
            new DescribeGroupsRequest { Groups = [request.Name] },
            version: 6
        );
        var group = response.Groups[0];
        if (!Exists(request, group.ErrorCode))
            return null;
        return new DescribedGroup(
            coordinator,
            "classic",
            group.GroupState,
            group.ProtocolData,
            group.Members.ConvertAll(member =>
            {
                // Other protocol types, such as Kafka Connect's, use a different assignment format.
                var assignment =
                    group.ProtocolType == EmbeddedConsumerProtocol.ProtocolType
                        ? EmbeddedConsumerProtocol.ReadAssignment(member.MemberAssignment)
                        : null;
                return new GroupMember(
                    member.MemberId,
                    member.GroupInstanceId,
                    member.ClientId,
                    member.ClientHost,
                    assignment?.AssignedPartitions.ConvertAll(static topic => new AssignedTopic(
                        topic.Topic,
                        topic.Partitions
                    )) ?? []
                );
            })
        );
    }

    private static async Task<DescribedGroup?> DescribeConsumerAsync(ApiRequest request, NodeId coordinator)
    {
        var kafkaRequest = new ConsumerGroupDescribeRequest { GroupIds = [request.Name] };
        var group = (
            await request.QueryAsync<ConsumerGroupDescribeResponse>(coordinator, kafkaRequest, version: 1)
        ).Groups[0];
        if (!Exists(request, group.ErrorCode))
            return null;
        return new DescribedGroup(
            coordinator,
            "consumer",
            group.GroupState,
            group.AssignorName,
            group.Members.ConvertAll(static member => new GroupMember(
                member.MemberId,
                member.InstanceId,
                member.ClientId,
                member.ClientHost,
                member.Assignment.TopicPartitions.ConvertAll(static topic => new AssignedTopic(
                    topic.TopicName,
                    topic.Partitions
                ))
            ))
        );
    }

    internal static bool Exists(ApiRequest request, ErrorCode error) =>
        error switch
        {
            ErrorCode.None => true,
            ErrorCode.GroupIdNotFound or ErrorCode.InvalidGroupId or ErrorCode.UnsupportedVersion => false,
            _ => throw Failed(request, error),
        };

    private static ApiException NotFound(ApiRequest request) =>
        ApiException.NotFound(ErrorCode.GroupIdNotFound, $"There is no group '{request.Name}'.");

    private static ApiException Failed(ApiRequest request, ErrorCode error) =>
        ApiException.Of(error, $"Group '{request.Name}' cannot be described");
}
