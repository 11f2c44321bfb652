namespace RaftLog.Cli.Groups;

/// <summary><c>raftlog group delete</c></summary>
internal sealed class GroupDelete : Verb
{
    private readonly Argument<string[]> _groups = Values.NamesArgument(
        "group",
        "The groups. Their consumers must be stopped."
    );
    private readonly Option<string?> _topic = Values.Text(
        "--topic",
        "TOPIC",
        "Delete only the committed offsets for this topic. No member may be subscribed to it.",
        "-t"
    );

    public GroupDelete()
        : base(
            "delete",
            "Delete consumer groups and their committed offsets.",
            "raftlog group delete billing",
            "raftlog group delete billing -t orders"
        )
    {
        Add(_groups, NameKind.Group);
        Add(_topic, NameKind.Topic);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var (admin, topic) = (await run.ConnectAdminAsync(), run.Get(_topic));
        var changes = new List<PlannedChange>();
        foreach (var group in run.Get(_groups).Distinct())
        {
            var positions = new GroupPositions(admin, await admin.DescribeGroupAsync(group, run.Token), run.Token);
            var selected = await positions.RequireAsync(partition => topic is null || partition.Topic == topic);
            TopicPartition[] partitions = [.. selected.Keys];
            if (topic is not null && partitions.Length == 0)
                throw new CliException(
                    ExitCode.NotFound,
                    "Nothing was deleted.",
                    $"Group {group} has no committed offsets for topic {topic}.",
                    $"raftlog group describe {Phrases.ShellArgument(group)}"
                );
            var offsets = DisplayFormat.Count(partitions.Length, "offset");
            var summary = topic is null
                ? $"group {group} with {offsets}"
                : $"{offsets} of group {group} in topic {topic}";
            var backlog = selected.Values.Sum(static position => position.Unfinished) is > 0 and var unfinished
                ? $", abandoning {DisplayFormat.Count(unfinished, "unfinished record")}"
                : "";
            var row = new Row
            {
                { "group", group },
                { "topic", topic },
                { "offsets", partitions.Length },
            };
            changes.Add(
                new PlannedChange($"delete {summary}{backlog}", $"Deleted {summary}{backlog}.", row, () =>
                    topic is null ? admin.DeleteGroupAsync(group, run.Token) : positions.DeleteAsync(topic, partitions)
                )
            );
        }

        await run.ConfirmAndApplyAsync("GroupDelete", changes);
    }
}
