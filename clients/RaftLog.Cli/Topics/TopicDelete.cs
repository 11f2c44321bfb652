namespace RaftLog.Cli.Topics;

/// <summary><c>raftlog topic delete</c></summary>
internal sealed class TopicDelete : Verb
{
    private readonly Argument<string[]> _topics = Values.NamesArgument(
        "topic",
        "The topics. If one of them does not exist, none is deleted."
    );

    public TopicDelete()
        : base(
            "delete",
            "Delete topics with all their records.",
            "raftlog topic delete orders",
            "raftlog topic delete orders --dry-run"
        ) => Add(_topics, NameKind.Topic);

    internal override async Task RunAsync(Invocation run)
    {
        var client = await run.ConnectAsync();
        var topics = new List<TopicDescription>();
        foreach (var name in run.Get(_topics).Distinct())
            topics.Add(await client.Admin.DescribeTopicAsync(name, run.Token));
        var sizes = await ReplicaSizes.ReadAsync(run, client.Admin, topics);
        await run.ConfirmAndApplyAsync("TopicDelete", await Task.WhenAll(topics.Select(PlanAsync)));

        async Task<Change> PlanAsync(TopicDescription topic)
        {
            var (records, bytes) = ((await TopicOffsets.ReadAsync(run, client, topic)).Records, sizes.Of(topic));
            var content =
                (records is { } count ? DisplayFormat.Count(count, "record") : "all records")
                + (bytes is { } size ? $" ({DisplayFormat.Bytes(size)})" : "");
            return new Change(
                $"delete topic {topic.Name} with {content} in {DisplayFormat.Count(topic.Partitions.Count, "partition")}",
                $"Deleted topic {topic.Name}.",
                new Row
                {
                    { "name", topic.Name },
                    { "partitions", topic.Partitions.Count },
                    { "records", records },
                    { "sizeBytes", Cell.Bytes(bytes) },
                },
                () => client.Admin.DeleteTopicAsync(topic.Name, run.Token)
            );
        }
    }
}
