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
        var found = await ConcurrentQueries.ForEachAsync(run, groups, async group =>
        {
            try
            {
                var described = await client.Admin.DescribeGroupAsync(group, run.Token);
                var lags = await lagReader.ReadAsync(described);
                LagColumns.WarnOfRetention(run, group, lags);

                // Operators compare this table between two clusters, so by default it has no figure that changes with
                // time.
                return lags.ConvertAll(lag =>
                    new Row { { "group", group } }.WithPartition(lag, described, ColumnVisibility.Wide)
                );
            }
            catch (RaftLogException e) when (e.ErrorCode == ErrorCode.GroupIdNotFound && named.Length == 0)
            {
                // The group was deleted after the listing, or is not a consumer group.
                return [];
            }
        });
        run.Output.List(
            "LagList",
            found.SelectMany(static rows => rows),
            "No committed offsets or assigned partitions found."
        );
    }
}
