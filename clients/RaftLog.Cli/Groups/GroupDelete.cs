using RaftLog.Server.AdminApi.Explaining;

namespace RaftLog.Cli.Groups;

/// <summary><c>raftlog group delete</c></summary>
internal sealed class GroupDelete : Verb
{
    private readonly Argument<string[]> _groups = Values.Names("group", "The groups. Their consumers have to be stopped.");
    private readonly Option<string?> _topic = Values.Text("--topic", "TOPIC", "Only forget the offsets in this topic, which no member may read.", "-t");

    public GroupDelete()
        : base("delete", "Delete groups with their offsets.", "raftlog group delete billing", "raftlog group delete billing -t orders")
    {
        Add(_groups, NameKind.Group);
        Add(_topic, NameKind.Topic);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var (admin, topic) = ((await run.ConnectAsync()).Admin, run.Get(_topic));
        var changes = new List<Change>();
        foreach (var group in run.Get(_groups).Distinct())
        {
            await admin.DescribeGroupAsync(group, run.Token);
            TopicPartition[] partitions = [.. (await admin.ListGroupOffsetsAsync(group, run.Token)).Keys.Where(partition => topic is null || partition.Topic == topic)];
            if (topic is not null && partitions.Length == 0)
                throw new CliException(ExitCode.NotFound, "There is nothing to forget.", $"Group {group} has no offsets in topic {topic}.", $"raftlog group describe {Phrases.Word(group)}");
            var offsets = DisplayFormat.Count(partitions.Length, "offset");
            var what = topic is null ? $"group {group} with {offsets}" : $"{offsets} of group {group} in topic {topic}";
            var row = new Row { { "group", group }, { "topic", topic }, { "offsets", partitions.Length } };
            changes.Add(new Change(
                $"delete {what}", $"Deleted {what}.", row, () => topic is null ? admin.DeleteGroupAsync(group, run.Token) : admin.DeleteGroupOffsetsAsync(group, partitions, run.Token)));
        }

        await run.ConfirmAndApplyAsync("GroupDelete", changes);
    }
}
