namespace RaftLog.Cli.Groups;

/// <summary><c>raftlog group remove-member</c></summary>
internal sealed class GroupRemoveMember : Verb
{
    private readonly Argument<string> _group = Values.NameArgument("group", "The group.");
    private readonly Argument<string[]> _members = Values.NamesArgument(
        "member",
        "Member ids or instance ids, as group describe shows them."
    );

    public GroupRemoveMember()
        : base(
            "remove-member",
            "Remove members from a group to trigger a rebalance.\nUse this for a stopped consumer whose session has not timed out yet. A running consumer rejoins.",
            "raftlog group remove-member billing worker-1"
        )
    {
        Add(_group, NameKind.Group);
        Add(_members);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var admin = await run.ConnectAdminAsync();
        var group = await admin.DescribeGroupAsync(run.Get(_group), run.Token);
        if (group.IsShareGroup)
            throw new CliException(
                ExitCode.Conflict,
                $"Cannot remove a member of {group.GroupId}.",
                "It is a share group, whose members can only leave or time out.",
                "Stop the worker, or wait until its session expires."
            );
        await run.ConfirmAndApplyAsync(
            "GroupMemberRemove",
            [.. run.Get(_members).Select(Find).DistinctBy(static member => member.MemberId).Select(Plan)]
        );

        GroupMember Find(string name) =>
            group.Members.FirstOrDefault(member => member.MemberId == name || member.InstanceId == name)
            ?? throw new CliException(
                ExitCode.NotFound,
                $"Group {group.GroupId} has no member {name}.",
                $"It has {DisplayFormat.Count(group.Members.Count, "member")}, but none with that id.",
                $"raftlog group describe {Phrases.ShellArgument(group.GroupId)}"
            );

        PlannedChange Plan(GroupMember member) =>
            new(
                $"remove member {member.InstanceId ?? member.MemberId} at {member.Host}, which has {DisplayFormat.Count(member.Partitions.Count, "partition")}, from group {group.GroupId}",
                $"Removed member {member.InstanceId ?? member.MemberId} from group {group.GroupId}.",
                new Row
                {
                    { "group", group.GroupId },
                    { "member", member.MemberId },
                    { "instance", member.InstanceId },
                },
                () => admin.RemoveGroupMembersAsync(group.GroupId, [member], run.Token)
            );
    }
}
