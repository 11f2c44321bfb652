using RaftLog.Admin.Lag;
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
                    : LagColumns.Count(partitions.Where(lag => member.Partitions.Contains(lag.Name)).Total())
            },
        });
        var row = new Row
        {
            { "group", group.GroupId },
            { "state", group.State },
            { "assignor", group.Assignor },
        }.WithLag(partitions);
        row.Add("members", Cell.Table(members));
        row.Add("partitions", Cell.Table(partitions.Select(lag => new Row().WithPartition(lag, group))));
        run.Output.Item("Group", row);
        LagColumns.WarnOfRetention(run, group.GroupId, partitions);
    }
}
