namespace RaftLog.Cli.Topics;

/// <summary><c>raftlog topic delete</c></summary>
internal sealed class TopicDelete : Verb
{
    private readonly TopicSelection _selection = new("The topics. If one of them does not exist, none is deleted.");

    public TopicDelete()
        : base(
            "delete",
            "Delete topics with all their records.",
            "raftlog topic delete orders",
            "raftlog topic delete --regex 'orders.*' --dry-run"
        )
    {
        Add(_selection.Topics, NameKind.Topic);
        Add(_selection.Regex);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var topics = await _selection.DescribeAsync(run);
        var client = await run.ConnectAsync();
        var sizes = await ReplicaSizes.ReadAsync(run, client.Admin, topics);
        await run.ConfirmAndApplyAsync("TopicDelete", await Task.WhenAll(topics.Select(PlanAsync)));

        async Task<PlannedChange> PlanAsync(TopicDescription topic)
        {
            var (records, bytes) = ((await TopicOffsets.ReadAsync(run, client, topic)).Records, sizes.Of(topic));
            var content =
                (records is { } count ? DisplayFormat.Count(count, "record") : "all records")
                + (bytes is { } size ? $" ({DisplayFormat.Bytes(size)})" : "");
            return new PlannedChange(
                $"delete topic {topic.Name} with {content} in {DisplayFormat.Count(topic.Partitions.Count, "partition")}",
                $"Deleted topic {topic.Name}.",
                new Row
                {
                    { "name", topic.Name },
                    { "partitions", topic.Partitions.Count },
                    { "records", records },
                    { "sizeBytes", Cell.Bytes(bytes) },
                },
                async () =>
                {
                    await PreviewedTopic.RequireSameAsync(run, client.Admin, topic);
                    await client.Admin.DeleteTopicAsync(topic.Name, run.Token);
                }
            );
        }
    }
}
