using System.Collections.Concurrent;

namespace RaftLog.Cli.Groups;

/// <summary><c>raftlog group lag</c></summary>
internal sealed class GroupLag : Verb
{
    private const int ConcurrentGroupsMax = 16;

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
                : await client
                    .Admin.ListGroupsAsync(run.Token)
                    .Select(static group => group.GroupId)
                    .ToListAsync(run.Token);
        var lagReader = new GroupLagReader(run, client);
        var found = new ConcurrentDictionary<string, List<PartitionLag>>(StringComparer.Ordinal);
        await Parallel.ForEachAsync(
            groups,
            new ParallelOptions { MaxDegreeOfParallelism = ConcurrentGroupsMax, CancellationToken = run.Token },
            async (group, _) =>
            {
                try
                {
                    found[group] = await lagReader.ReadAsync(await client.Admin.DescribeGroupAsync(group, run.Token));
                }
                catch (RaftLogException e) when (e.ErrorCode == ErrorCode.GroupIdNotFound && named.Length == 0)
                {
                    // The group was deleted after the listing, or is not a consumer group.
                    found[group] = [];
                }
            }
        );
        var rows = groups.SelectMany(group =>
            found[group].Select(partition => partition.AddTo(new Row { { "group", group } }))
        );
        run.Output.List("LagList", rows, "No committed offsets or assigned partitions found.");
    }
}
