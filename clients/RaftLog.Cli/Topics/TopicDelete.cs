namespace RaftLog.Cli.Topics;

/// <summary><c>raftlog topic delete</c></summary>
internal sealed class TopicDelete : Verb
{
    private readonly Argument<string[]> _topics = Values.Names("topic", "The topics. If one of them does not exist, none is deleted.");

    public TopicDelete()
        : base("delete", "Delete topics with all their records.", "raftlog topic delete orders", "raftlog topic delete orders --dry-run") =>
        Add(_topics, NameKind.Topic);

    internal override async Task RunAsync(Invocation run)
    {
        var admin = (await run.ConnectAsync()).Admin;
        var changes = new List<Change>();
        foreach (var name in run.Get(_topics).Distinct())
        {
            var partitions = (await admin.DescribeTopicAsync(name, run.Token)).Partitions.Count;
            var row = new Row { { "name", name }, { "partitions", partitions } };
            changes.Add(new Change($"delete topic {name} with {Wording.Count(partitions, "partition")}", $"Deleted topic {name}.", row, () => admin.DeleteTopicAsync(name, run.Token)));
        }

        await run.ConfirmAndApplyAsync("TopicDelete", changes);
    }
}
