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
        var admin = (await run.ConnectAsync()).Admin;
        var starts = await admin.ListOffsetsAsync(topic, Position.Earliest, run.Token);

        // Resolve the offsets now, so that only the previewed records are deleted, whatever is produced during the
        // prompt. Fetch the end offsets first and use them as an upper limit. A timestamp with no later record resolves
        // to the log end, and a newer record may have arrived by then.
        var ends = await admin.ListOffsetsAsync(topic, Position.End, run.Token);
        var found = await before.ResolveOffsetsAsync(admin, topic, run.Get(_partitions), run.Token);
        var offsets = found.ToDictionary(
            static cut => cut.Key,
            cut => Math.Min(cut.Value, ends.GetValueOrDefault(cut.Key))
        );
        var cuts = offsets
            .Select(cut => (Partition: cut.Key, Start: starts.GetValueOrDefault(cut.Key), Before: cut.Value))
            .ToList();
        var rows = cuts.Select(static cut => new Row
        {
            { "partition", cut.Partition },
            { "start", cut.Start },
            { "newStart", cut.Before },
            { "records", cut.Before - cut.Start },
        });
        var records = cuts.Sum(static cut => cut.Before - cut.Start);
        var what = $"{DisplayFormat.Count(records, "record")} of topic {topic}";
        var row = new Row
        {
            { "name", topic },
            { "records", records },
            { "partitions", Cell.Table(rows) },
        };
        await run.ConfirmAndApplyAsync(
            "TopicTrim",
            new Change($"delete {what}", $"Deleted {what}.", row, () =>
                admin.DeleteRecordsAsync(topic, Position.AtOffsets(offsets), run.Token)
            )
        );
        if (
            !run.IsDryRun
            && run.Output.IsHumanReadable
            && cuts.Exists(cut => cut.Before > cut.Start && cut.Before < ends.GetValueOrDefault(cut.Partition))
        )
            run.Terminal.WriteInfo("Disk space is freed only for segments whose records are all deleted.");
    }
}
