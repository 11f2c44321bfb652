using RaftLog.Cli.Status;

namespace RaftLog.Cli.Groups;

/// <summary><c>raftlog group describe</c></summary>
internal sealed class GroupDescribe : Verb
{
    private readonly Argument<string> _group = Values.NameArgument("group", "The group.");

    public GroupDescribe()
        : base("describe", "Show a group's members, committed offsets and lag.", "raftlog group describe billing") =>
        Add(_group, NameKind.Group);

    internal override async Task RunAsync(Invocation run)
    {
        var client = await run.ConnectAsync();
        var group = await ClusterQueries.RunAsync(run, client.Admin, ct =>
            client.Admin.DescribeGroupAsync(run.Get(_group), ct)
        );
        var partitions = await new GroupLagReader(run, client).ReadAsync(group);
        var members = group.Members.Select(member => new Row
        {
            { "member", member.MemberId },
            { "instance", member.InstanceId },
            { "client", member.ClientId },
            { "host", member.Host },
            { "partitions", member.Partitions.Count },
            {
                "lag",
                member.Partitions.Count == 0
                    ? 0
                    : PartitionLag.Total(partitions.Where(partition => ReferenceEquals(partition.Member, member)))
            },
        });
        run.Output.Item(
            "Group",
            new Row
            {
                { "group", group.GroupId },
                { "state", group.State },
                { "assignor", group.Assignor },
                { "lag", PartitionLag.Total(partitions) },
                { "members", Cell.Table(members) },
                { "partitions", Cell.Table(partitions.Select(static partition => partition.AddTo([]))) },
            }
        );
    }
}
