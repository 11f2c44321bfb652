namespace RaftLog.Cli.Groups;

/// <summary><c>raftlog group list</c></summary>
internal sealed class GroupList : Verb
{
    public GroupList()
        : base("list", "List the consumer groups that you are authorized to describe.", "raftlog group list") =>
        Aliases.Add("ls");

    internal override async Task RunAsync(Invocation run)
    {
        var groups = await (await run.ConnectAsync()).Admin.ListGroupsAsync(run.Token).ToListAsync(run.Token);
        var rows = groups.Select(static group => new Row
        {
            { "group", group.GroupId },
            { "state", group.State },
            { "protocol", group.Type },
        });
        run.Output.List("GroupList", rows, "There are no groups that you are authorized to describe.");
    }
}
