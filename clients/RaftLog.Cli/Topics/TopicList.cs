namespace RaftLog.Cli.Topics;

/// <summary><c>raftlog topic list</c></summary>
internal sealed class TopicList : Verb
{
    private readonly Option<bool> _internal = new("--internal") { Description = "Also those in which brokers keep their own state." };

    public TopicList()
        : base("list", "List the topics that you may see.", "raftlog topic list", "raftlog topic list --internal -o wide")
    {
        Aliases.Add("ls");
        Add(_internal);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var client = await run.ConnectAsync();
        var topics = await client.Admin.ListTopicsAsync(run.Token).Where(topic => !topic.IsInternal || run.Get(_internal)).ToListAsync(run.Token);
        run.Output.List("TopicList", topics.Select(RowOf), "There are no topics that you may see. To make one: raftlog topic create NAME");
    }

    private static Row RowOf(TopicListing topic) => new()
    {
        { "name", topic.Name },
        { "partitions", topic.Partitions },
        { "internal", topic.IsInternal, Shown.Wide },
        { "id", topic.Id, Shown.Wide },
    };
}
