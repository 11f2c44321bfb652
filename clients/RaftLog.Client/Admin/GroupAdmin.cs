using RaftLog.Client.Consuming;
using RaftLog.Client.Metadata;

namespace RaftLog.Client.Admin;

/// <summary>Implements the consumer group operations of <see cref="AdminClient"/>.</summary>
internal sealed class GroupAdmin(ClientCore client, AdminCalls calls)
{
    internal const string StopConsumersRemedy =
        "Stop the group's consumers first. A killed consumer remains a member until its session times out, or Admin.RemoveGroupMembersAsync removes it.";

    internal Task<List<GroupListing>> ListAsync(CancellationToken ct) =>
        calls.ListAsync<ListGroupsRequest, ListGroupsResponse, GroupListing>(
            calls.NewDeadline("Listing groups"),
            new ListGroupsRequest(),
            static response =>
                (
                    response.ErrorCode,
                    response.Groups.Select(static g => new GroupListing
                    {
                        GroupId = g.GroupId,
                        State = g.GroupState,
                        Type = g.GroupType,
                    })
                ),
            static g => g.GroupId,
            ct
        );

    /// <summary>
    /// Describes a group, trying the consumer protocol (KIP-848) first and then the classic protocol.
    /// </summary>
    internal async Task<GroupDescription> DescribeAsync(string groupId, CancellationToken ct)
    {
        var retryDeadline = calls.NewDeadline($"Describing group {groupId}");

        // Consumers that assign partitions can commit under the empty id, which only the classic protocol accepts.
        var hasConsumers = groupId.Length > 0;
        try
        {
            if (
                hasConsumers
                && await DescribeConsumersAsync(groupId, retryDeadline, ct).ConfigureAwait(false) is { } found
            )
                return found;
        }
        catch (RaftLogException e) when (e.ErrorCode == ErrorCode.UnsupportedVersion)
        {
            // A broker that is too old for the KIP-848 protocol has classic groups only.
            hasConsumers = false;
        }

        try
        {
            return await DescribeClassicAsync(groupId, retryDeadline, ct).ConfigureAwait(false);
        }
        catch (RaftLogException e) when (e.ErrorCode == ErrorCode.GroupIdNotFound && hasConsumers)
        {
            // A KIP-848 group may have been created between the two requests.
            if (await DescribeConsumersAsync(groupId, retryDeadline, ct).ConfigureAwait(false) is { } made)
                return made;
            if (await new ShareAdmin(client, calls).DescribeAsync(groupId, ct).ConfigureAwait(false) is { } share)
                return share;
            throw;
        }
    }

    internal Task DeleteAsync(string groupId, CancellationToken ct) =>
        calls.RequestCoordinatorAsync<DeleteGroupsRequest, DeleteGroupsResponse>(
            calls.NewDeadline($"Deleting group {groupId}"),
            new Coordinator(client, groupId),
            new DeleteGroupsRequest { GroupsNames = [groupId] },
            static (response, mayHaveSucceeded) =>
            {
                var code = response.Results[0].ErrorCode;
                return code == ErrorCode.GroupIdNotFound && mayHaveSucceeded
                    ? null
                    : AdminCalls.ProblemOf(code, remedy: code == ErrorCode.NonEmptyGroup ? StopConsumersRemedy : null);
            },
            ct
        );

    internal Task RemoveMembersAsync(string groupId, IEnumerable<GroupMember> members, CancellationToken ct) =>
        calls.RequestCoordinatorAsync<LeaveGroupRequest, LeaveGroupResponse>(
            calls.NewDeadline($"Removing members of group {groupId}"),
            new Coordinator(client, groupId),
            new LeaveGroupRequest
            {
                GroupId = groupId,
                Members =
                [
                    .. members.Select(static m => new LeaveGroupRequest.MemberIdentity
                    {
                        MemberId = m.InstanceId is null ? m.MemberId : "",
                        GroupInstanceId = m.InstanceId,
                        Reason = "removed by an administrator",
                    }),
                ],
            },
            static (response, mayHaveSucceeded) =>
            {
                var rejected = response.Members.Find(m =>
                    m.ErrorCode != ErrorCode.None && !(m.ErrorCode == ErrorCode.UnknownMemberId && mayHaveSucceeded)
                );
                var code = rejected?.ErrorCode ?? response.ErrorCode;
                var detail = rejected is null
                    ? null
                    : $"Member {rejected.GroupInstanceId ?? rejected.MemberId}: {code.DefaultMessage()}";
                return AdminCalls.ProblemOf(
                    code,
                    detail,
                    code == ErrorCode.UnknownMemberId ? "Describe the group to list its members." : null
                );
            },
            ct
        );

    internal async Task<Dictionary<TopicPartition, long>> ListOffsetsAsync(string groupId, CancellationToken ct) =>
        (await ListCommitsAsync(groupId, ct).ConfigureAwait(false)).ToDictionary(
            static p => p.Key,
            static p => p.Value.Offset
        );

    internal async Task<Dictionary<TopicPartition, (long Offset, string? Metadata)>> ListCommitsAsync(
        string groupId,
        CancellationToken ct
    )
    {
        var response = await calls
            .ReadCoordinatorAsync<OffsetFetchRequest, OffsetFetchResponse>(
                calls.NewDeadline($"Reading the offsets of group {groupId}"),
                new Coordinator(client, groupId),
                new OffsetFetchRequest { GroupId = groupId, Topics = null },
                static r =>
                    AdminCalls.ProblemOf(r.ErrorCode)
                    ?? FirstProblem(
                        r.Topics.SelectMany(static t =>
                            t.Partitions.Select(p => (t.Name, p.PartitionIndex, p.ErrorCode))
                        )
                    ),
                ct
            )
            .ConfigureAwait(false);
        return response
            .Topics.SelectMany(
                static t => t.Partitions.Where(static p => p.CommittedOffset >= 0),
                static (t, p) => (new TopicPartition(t.Name, p.PartitionIndex), (p.CommittedOffset, p.Metadata))
            )
            .ToDictionary();
    }

    /// <summary>Commits as a standalone consumer, which the coordinator accepts only for an empty group.</summary>
    internal Task AlterOffsetsAsync(
        string groupId,
        IReadOnlyDictionary<TopicPartition, long> offsets,
        CancellationToken ct
    ) =>
        CommitAsync(
            groupId,
            CommitIdentity.NoMember,
            offsets.ToDictionary(static o => o.Key, static o => (o.Value, "")),
            ct
        );

    internal Task CommitAsync(
        string groupId,
        CommitIdentity member,
        IReadOnlyDictionary<TopicPartition, (long Offset, string Metadata)> offsets,
        CancellationToken ct
    )
    {
        var request = new OffsetCommitRequest
        {
            GroupId = groupId,
            GenerationIdOrMemberEpoch = member.Epoch,
            MemberId = member.MemberId,
        };
        foreach (var topic in offsets.GroupBy(static o => o.Key.Topic))
        {
            request.Topics.Add(
                new OffsetCommitRequest.Topic
                {
                    Name = topic.Key,
                    Partitions =
                    [
                        .. topic.Select(static o => new OffsetCommitRequest.Partition
                        {
                            PartitionIndex = o.Key.Partition,
                            CommittedOffset = o.Value.Offset,
                            CommittedMetadata = o.Value.Metadata,
                        }),
                    ],
                }
            );
        }

        return calls.RequestCoordinatorAsync<OffsetCommitRequest, OffsetCommitResponse>(
            calls.NewDeadline($"Changing the offsets of group {groupId}"),
            new Coordinator(client, groupId),
            request,
            static (response, _) =>
                FirstProblem(
                    response.Topics.SelectMany(static t =>
                        t.Partitions.Select(p => (t.Name, p.PartitionIndex, p.ErrorCode))
                    )
                ),
            ct
        );
    }

    internal Task DeleteOffsetsAsync(string groupId, IEnumerable<TopicPartition> partitions, CancellationToken ct)
    {
        var request = new OffsetDeleteRequest { GroupId = groupId };
        foreach (var topic in partitions.GroupBy(static p => p.Topic))
        {
            request.Topics.Add(
                new OffsetDeleteRequest.Topic
                {
                    Name = topic.Key,
                    Partitions =
                    [
                        .. topic.Select(static p => new OffsetDeleteRequest.Partition { PartitionIndex = p.Partition }),
                    ],
                }
            );
        }

        return calls.RequestCoordinatorAsync<OffsetDeleteRequest, OffsetDeleteResponse>(
            calls.NewDeadline($"Deleting offsets of group {groupId}"),
            new Coordinator(client, groupId),
            request,
            static (response, _) =>
                AdminCalls.ProblemOf(response.ErrorCode, remedy: RemedyFor(response.ErrorCode))
                ?? FirstProblem(
                    response.Topics.SelectMany(static t =>
                        t.Partitions.Select(p => (t.Name, p.PartitionIndex, p.ErrorCode))
                    )
                ),
            ct
        );
    }

    private async Task<GroupDescription?> DescribeConsumersAsync(
        string groupId,
        RetryDeadline retryDeadline,
        CancellationToken ct
    )
    {
        var response = await calls
            .ReadCoordinatorAsync<ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse>(
                retryDeadline,
                new Coordinator(client, groupId),
                new ConsumerGroupDescribeRequest { GroupIds = [groupId] },
                static r =>
                    r.Groups[0].ErrorCode == ErrorCode.GroupIdNotFound
                        ? null
                        : AdminCalls.ProblemOf(r.Groups[0].ErrorCode, r.Groups[0].ErrorMessage),
                ct
            )
            .ConfigureAwait(false);
        return response.Groups[0] is { ErrorCode: ErrorCode.None } group
            ? new GroupDescription
            {
                GroupId = groupId,
                State = group.GroupState,
                Assignor = group.AssignorName,
                Members = [.. group.Members.Select(MemberOf)],
            }
            : null;
    }

    private async Task<GroupDescription> DescribeClassicAsync(
        string groupId,
        RetryDeadline retryDeadline,
        CancellationToken ct
    )
    {
        // The members' assignments are bytes of the response's frame, so they are decoded before it is released.
        GroupDescription? found = null;
        await calls
            .RequestCoordinatorAsync<DescribeGroupsRequest, DescribeGroupsResponse>(
                retryDeadline,
                new Coordinator(client, groupId),
                new DescribeGroupsRequest { Groups = [groupId] },
                (response, _) =>
                {
                    var group = response.Groups[0];

                    // Older brokers report a nonexistent group as Dead.
                    if (group is { ErrorCode: ErrorCode.None, GroupState: "Dead" })
                        return new Problem(ErrorCode.GroupIdNotFound);
                    found = new GroupDescription
                    {
                        GroupId = groupId,
                        State = group.GroupState,
                        Assignor = group.ProtocolData,
                        Members = [.. group.Members.Select(MemberOf)],
                    };
                    return AdminCalls.ProblemOf(group.ErrorCode, group.ErrorMessage);
                },
                ct
            )
            .ConfigureAwait(false);
        return found!; // The result is not null: the successful attempt has set it.
    }

    private static Problem? FirstProblem(IEnumerable<(string Topic, int Partition, ErrorCode Code)> results) =>
        AdminCalls.FirstProblem(results.Select(static r => (r.Topic, r.Partition, r.Code, (string?)null)), RemedyFor);

    private static string? RemedyFor(ErrorCode code) =>
        code
            is ErrorCode.UnknownMemberId
                or ErrorCode.IllegalGeneration
                or ErrorCode.StaleMemberEpoch
                or ErrorCode.NonEmptyGroup
                or ErrorCode.GroupSubscribedToTopic
                or ErrorCode.RebalanceInProgress
            ? StopConsumersRemedy
            : null;

    private static GroupMember MemberOf(ConsumerGroupDescribeResponse.Member member) =>
        new()
        {
            MemberId = member.MemberId,
            InstanceId = member.InstanceId,
            ClientId = member.ClientId,
            Host = member.ClientHost,
            Partitions =
            [
                .. member.Assignment.TopicPartitions.SelectMany(static t =>
                    t.Partitions.Select(p => new TopicPartition(t.TopicName, p))
                ),
            ],
        };

    private static GroupMember MemberOf(DescribeGroupsResponse.DescribedGroupMember member)
    {
        // Other protocol types, such as Kafka Connect's, use a different assignment format.
        var hasPartitions =
            WireFormat.TryReadPrefix(member.MemberAssignment, out var version, out var rest) & version >= 0;
        var highest = ConsumerProtocolAssignment.Versions.Highest;
        var assigned =
            hasPartitions
            && WireFormat.TryDecode<ConsumerProtocolAssignment>(rest, Math.Min(version, highest), out var assignment)
                ? assignment.AssignedPartitions
                : [];
        return new GroupMember
        {
            MemberId = member.MemberId,
            InstanceId = member.GroupInstanceId,
            ClientId = member.ClientId,
            Host = member.ClientHost,
            Partitions = [.. assigned.SelectMany(static t => t.Partitions.Select(p => new TopicPartition(t.Topic, p)))],
        };
    }
}
