using RaftLog.Cli.Status;

namespace RaftLog.Cli.Topics;

/// <summary><c>raftlog topic describe</c></summary>
internal sealed class TopicDescribe : Verb
{
    private readonly Argument<string> _topic = Values.NameArgument("topic", "The topic.");

    public TopicDescribe()
        : base(
            "describe",
            "Show a topic's partitions, leaders, ISR, offsets, sizes and config overrides.",
            "raftlog topic describe orders"
        ) => Add(_topic, NameKind.Topic);

    internal override async Task RunAsync(Invocation run)
    {
        var client = await run.ConnectAsync();
        var topic = await client.Admin.DescribeTopicAsync(run.Get(_topic), run.Token);
        var status = await LiveStatus.ReadTopicsAsync(run, client.Admin, topic.Name);
        topic = status.Correct(topic);
        var sizesTask = ReplicaSizes.ReadAsync(run, client.Admin, [topic]);
        var configsTask = BestEffortQuery.RunAsync(run, "the topic configs", ct =>
            client.Admin.DescribeTopicConfigAsync(topic.Name, ct)
        );
        var (offsets, sizes, configs) = (
            await TopicOffsets.ReadAsync(run, client, topic),
            await sizesTask,
            await configsTask
        );
        var partitions = topic.Partitions.Select(
            (partition, index) =>
                new Row
                {
                    { "partition", index },
                    { "leader", partition.Leader < 0 ? (int?)null : partition.Leader },
                    { "replicas", Cell.List(partition.Replicas) },
                    { "inSync", Cell.List(partition.InSyncReplicas) },
                    { "start", offsets.StartOf(index) },
                    { "end", offsets.EndOf(index) },
                    { "sizeBytes", Cell.Bytes(sizes.Of(topic.Name, index)) },
                }
        );
        run.Output.Item(
            "Topic",
            new Row
            {
                { "name", topic.Name },
                { "id", topic.Id },
                { "state", status.StateOf(topic) },
                { "stale", status.IsStale(topic), ColumnVisibility.Wide },
                { "records", offsets.Records },
                { "sizeBytes", Cell.Bytes(sizes.Of(topic)) },
                { "partitions", Cell.Table(partitions) },
                {
                    "configs",
                    configs is null
                        ? default(Cell)
                        : Cell.Table(TopicConfigGet.RowsOf(configs.Where(static config => config.Value.IsOverridden)))
                },
            }
        );
    }
}
