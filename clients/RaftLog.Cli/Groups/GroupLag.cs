using RaftLog.Cli.Status;

namespace RaftLog.Cli.Groups;

/// <summary><c>raftlog group lag</c></summary>
internal sealed class GroupLag : Verb
{
    private readonly Argument<string[]> _groups = Values.NamesArgument(
        "group",
        "The groups. Default: all groups that you are authorized to describe.",
        isOptional: true
    );

    public GroupLag()
        : base("lag", "Show consumer lag per partition.", "raftlog group lag billing", "raftlog group lag -o wide") =>
        Add(_groups, NameKind.Group);

    internal override async Task RunAsync(Invocation run)
    {
        var client = await run.ConnectAsync();
        var named = run.Get(_groups) ?? [];
        List<string> groups =
            named.Length > 0
                ? [.. named.Distinct()]
                : (await ClusterQueries.ListGroupsAsync(run, client.Admin)).ConvertAll(static group => group.GroupId);
        var lagReader = new GroupLagReader(run, client);
        var found = await lagReader.ForEachAsync(groups, async group =>
        {
            try
            {
                return await lagReader.ReadAsync(await client.Admin.DescribeGroupAsync(group, run.Token));
            }
            catch (RaftLogException e) when (e.ErrorCode == ErrorCode.GroupIdNotFound && named.Length == 0)
            {
                // The group was deleted after the listing, or is not a consumer group.
                return [];
            }
        });
        var rows = groups.SelectMany(
            (group, i) => found[i].Select(partition => partition.AddTo(new Row { { "group", group } }))
        );
        run.Output.List("LagList", rows, "No committed offsets or assigned partitions found.");
    }
}
