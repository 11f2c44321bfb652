using RaftLog.Client.Consuming;

namespace RaftLog.Cli.Topics;

/// <summary><c>raftlog topic list</c></summary>
internal sealed class TopicList : Verb
{
    private readonly Option<TopicPattern?> _regex = Values.Of<TopicPattern?>(
        "--regex",
        "REGEX",
        "List only the topics whose whole name matches, such as 'orders-.*'.",
        TopicSelection.ParsePattern,
        "-r"
    );
    private readonly Option<bool> _internal = new("--internal")
    {
        Description = "Include internal topics such as __consumer_offsets.",
    };

    public TopicList()
        : base(
            "list",
            "List the topics that you are authorized to describe.",
            "raftlog topic list",
            "raftlog topic list --internal -o wide"
        )
    {
        Aliases.Add("ls");
        Add(_internal);
        Add(_regex);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var admin = (await run.ConnectAsync()).Admin;
        var topics = await admin
            .DescribeTopicsAsync(run.Token)
            .Where(topic => !topic.IsInternal || run.Get(_internal))
            .Where(topic => run.Get(_regex)?.IsMatch(topic.Name) != false)
            .ToListAsync(run.Token);
        var sizes =
            run.Terminal.IsQuiet && run.Output.IsHumanReadable
                ? ReplicaSizes.Unknown
                : await ReplicaSizes.ReadAsync(run, admin, topics);
        run.Output.List(
            "TopicList",
            topics.Select(topic => RowOf(topic, sizes)),
            run.Has(_regex)
                ? "No topic matches --regex."
                : run.WithConnectionFlags(
                    "There are no topics that you are authorized to describe. To create one: raftlog topic create NAME"
                )
        );
    }

    /// <summary>Returns the worst state among the topic's partitions.</summary>
    internal static string StateOf(TopicDescription topic) =>
        topic.Partitions.Any(static partition => partition.Leader < 0) ? "offline"
        : topic.Partitions.Any(static partition => partition.InSyncReplicas.Count < partition.Replicas.Count)
            ? "under-replicated"
        : "ok";

    private static Row RowOf(TopicDescription topic, ReplicaSizes sizes) =>
        new()
        {
            { "name", topic.Name },
            { "partitions", topic.Partitions.Count },
            { "replicas", topic.Partitions.Min(static partition => (int?)partition.Replicas.Count) },
            { "sizeBytes", Cell.Bytes(sizes.Of(topic)) },
            { "state", StateOf(topic) },
            { "internal", topic.IsInternal, ColumnVisibility.Wide },
            { "id", topic.Id, ColumnVisibility.Wide },
        };
}
