using RaftLog.Coordination.ConsumerGroups.Classic;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>Describes, lists and deletes groups.</summary>
internal sealed class GroupAdministration(GroupContext context, OffsetRules offsets, RebalanceRules rebalances)
{
    private const string Dead = "Dead";

    internal void DecideDescribe(in GroupCaller caller, string groupId) =>
        context.Decision.Respond(
            caller.Handle,
            context.Find<ClassicGroup>(groupId) is { } group ? Describe(group) : NotFound(groupId)
        );

    internal void DecideList(in GroupCaller caller)
    {
        List<ListGroupsResponse.ListedGroup> rows =
        [
            .. context.Groups.Values.Select(static group => new ListGroupsResponse.ListedGroup
            {
                GroupId = group.Id,
                ProtocolType = group.ProtocolType,
                GroupState = group.StateName,
                GroupType = group.Type.ProtocolName(),
            }),
        ];
        context.Decision.Respond(caller.Handle, rows);
    }

    internal void DecideDelete(in GroupCaller caller, string groupId)
    {
        var error = context.TryFind(groupId, out var group) ? group.CheckDelete() : ErrorCode.GroupIdNotFound;
        if (error == ErrorCode.None)
        {
            var deletedOffsets = offsets.DeleteAllOffsets(groupId);
            if (deletedOffsets > 0)
                context.Observer.OffsetsRemoved(groupId, deletedOffsets);
            // group is not null: a missing group would have caused an error above.
            group!.AppendTombstones(context.Decision);
            if (group is ClassicGroup classic)
                rebalances.StopTimers(classic);
        }

        context.Decision.Respond(
            caller.Handle,
            new DeleteGroupsResponse.DeletableGroupResult { GroupId = groupId, ErrorCode = error }
        );
    }

    internal void DecideSample(in GroupCaller caller, Func<string, bool> isWanted, bool withOffsets)
    {
        List<GroupSample> samples = [];
        foreach (var (id, group) in context.Groups)
        {
            if (!isWanted(id))
                continue;
            var committed = withOffsets ? offsets.Sample(id) : [];
            samples.Add(
                new(id, group.Type, group.StateName, group.MembersCount, committed)
                {
                    Uncommitted = withOffsets && group.MembersCount > 0 ? ListUncommitted(group, committed) : [],
                    CommittedAtMs = context.Offsets.CommittedAtMs(id),
                }
            );
        }

        context.Decision.SkipCommitWait();
        context.Decision.Respond(caller.Handle, samples);
    }

    private List<TopicPartition> ListUncommitted(Group group, List<OffsetSample> committed) =>
        [
            .. group
                .AssignedPartitions(context.Topics)
                .Except(
                    from offset in committed
                    where offset.Position >= 0
                    select new TopicPartition(offset.Topic, offset.Partition)
                ),
        ];

    private static DescribeGroupsResponse.DescribedGroup Describe(ClassicGroup group)
    {
        // Subscriptions and assignments are reported only while the group is stable (KP-68).
        var isStable = group.State == ClassicGroupState.Stable;
        return new DescribeGroupsResponse.DescribedGroup
        {
            GroupId = group.Id,
            GroupState = group.StateName,
            ProtocolType = group.ProtocolType,
            ProtocolData = isStable ? group.ProtocolName ?? "" : "",
            Members =
            [
                .. group.Members.Select(member => new DescribeGroupsResponse.DescribedGroupMember
                {
                    MemberId = member.Id,
                    GroupInstanceId = member.InstanceId,
                    ClientId = member.ClientId,
                    ClientHost = member.ClientHost,
                    MemberMetadata = isStable ? member.MetadataFor(group.ProtocolName) : default,
                    MemberAssignment = isStable ? member.Assignment : default,
                }),
            ],
        };
    }

    private DescribeGroupsResponse.DescribedGroup NotFound(string groupId) =>
        new()
        {
            GroupId = groupId,
            GroupState = Dead,
            ErrorCode = ErrorCode.GroupIdNotFound,
            ErrorMessage = context.TryFind(groupId, out _)
                ? $"Group {groupId} is not a classic group."
                : $"Group {groupId} not found.",
        };
}
