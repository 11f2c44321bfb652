using RaftLog.Admin.Planning;

namespace RaftLog.Cli.Topics;

/// <summary><c>raftlog topic trim</c></summary>
internal sealed class TopicTrim : Verb
{
    private readonly Argument<string> _topic = Values.NameArgument("topic", "The topic.");
    private readonly Option<PositionSpec?> _before = PositionSpec.Option(
        "--before",
        $"Delete the records before this position: {PositionSpec.Help}"
    );
    private readonly Option<int[]> _partitions = Partitions.Option("Trim only this partition.");

    public TopicTrim()
        : base(
            "trim",
            "Delete the oldest records of a topic.",
            "raftlog topic trim orders --before -1h",
            "raftlog topic trim orders --before @1 -p 0"
        )
    {
        Add(_topic, NameKind.Topic);
        Add(_before);
        Add(_partitions);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var (topic, before) = (
            run.Get(_topic),
            run.Get(_before) ?? throw run.UsageError("--before is missing. To empty the topic: --before end")
        );
        var admin = await run.ConnectAdminAsync();
        var previewed = await admin.DescribeTopicAsync(topic, run.Token);

        // Resolve the offsets now, so that only the previewed records are deleted, whatever is produced during the
        // prompt. Fetch the end offsets first and use them as an upper limit. A timestamp with no later record resolves
        // to the log end, and a newer record may have arrived by then.
        var logs = await Partitions.ReadRangesAsync(admin, topic, run.Get(_partitions), run.Token);
        var found = await before.ResolveOffsetsAsync(admin, topic, run.Get(_partitions), run.Token);
        var cuts = found.Select(cut => logs.GetValueOrDefault(cut.Key).TrimBefore(cut.Key, cut.Value)).ToList();
        var offsets = cuts.ToDictionary(static cut => cut.Partition, static cut => cut.NewStartOffset.Value);
        if (before.IsTime && await UntimedRecords.FindAsync(run, topic, cuts) is { } problem)
            throw new CliException(
                ExitCode.Conflict,
                $"Topic {topic} cannot be trimmed by time.",
                problem,
                TrimByTime.Remedy
            );
        var rows = cuts.Select(static cut => new Row
        {
            { "partition", cut.Partition },
            { "start", cut.StartOffset.Value },
            { "newStart", cut.NewStartOffset.Value },
            { "records", cut.Deleted },
        });
        var records = cuts.Sum(static cut => cut.Deleted);
        var what = $"{DisplayFormat.Count(records, "record")} of topic {topic}";
        var row = new Row
        {
            { "name", topic },
            { "records", records },
            { "partitions", Cell.Table(rows) },
        };
        await run.ConfirmAndApplyAsync(
            "TopicTrim",
            new PlannedChange($"delete {what}", $"Deleted {what}.", row, async () =>
            {
                await PreviewedTopic.RequireSameAsync(run, admin, previewed);
                await admin.DeleteRecordsAsync(topic, Position.AtOffsets(offsets), run.Token);
            })
        );
        if (
            !run.IsDryRun
            && run.Output.IsHumanReadable
            && cuts.Exists(static cut => cut is { Deleted: > 0, Kept: > 0 })
        )
            run.Terminal.WriteInfo("Disk space is freed only for segments whose records are all deleted.");
    }
}
