using System.Diagnostics;
using RaftLog.Admin.Status;
using RaftLog.Cli.Status;
using RaftLog.Client.Consuming;

namespace RaftLog.Cli.Topics;

/// <summary><c>raftlog topic list</c></summary>
internal sealed class TopicList : Verb
{
    private static readonly TimeSpan MaxStatusAge = TimeSpan.FromSeconds(1);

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
        var admin = await run.ConnectAdminAsync();
        var all = await HedgedRead.RunAsync(ct => admin.DescribeTopicsAsync(ct).ToListAsync(ct).AsTask(), run.Token);
        var topics = all.Where(topic => !topic.IsInternal || run.Get(_internal))
            .Where(topic => run.Get(_regex)?.IsMatch(topic.Name) != false)
            .ToList();
        var namesOnly = run.Terminal.IsQuiet && run.Output.IsHumanReadable;
        var status = namesOnly ? null : await LiveStatus.ReadAsync(admin, new StatusQuery(), run.Token);
        var statusAge = Stopwatch.StartNew();
        var sizes = namesOnly
            ? ReplicaSizes.Unknown
            : await ReplicaSizes.ReadAsync(run, admin, topics.Select(status.Correct));

        // A long wait for the sizes suggests that a leader has just failed.
        if (status is not null && statusAge.Elapsed > MaxStatusAge)
            status = await LiveStatus.ReadAsync(admin, new StatusQuery(), run.Token);
        status.WarnIfStale(run);
        run.Output.List(
            "TopicList",
            topics.Select(topic => RowOf(topic, sizes, status)),
            run.Has(_regex)
                ? "No topic matches --regex."
                : run.WithConnectionFlags(
                    "There are no topics that you are authorized to describe. To create one: raftlog topic create NAME"
                )
        );
    }

    private static Row RowOf(TopicDescription topic, ReplicaSizes sizes, StatusReport? status) =>
        new()
        {
            { "name", topic.Name },
            { "partitions", topic.Partitions.Count },
            { "replicas", topic.Partitions.Min(static partition => (int?)partition.Replicas.Count) },
            { "sizeBytes", Cell.Bytes(sizes.Of(topic)) },
            { "state", status.StateOf(topic) },
            { "internal", topic.IsInternal, ColumnVisibility.Wide },
            { "id", topic.Id, ColumnVisibility.Wide },
            { "stale", status.IsStale(topic), ColumnVisibility.Wide },
        };
}
