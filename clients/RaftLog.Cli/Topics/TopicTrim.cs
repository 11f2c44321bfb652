using RaftLog.Admin.Models;

namespace RaftLog.Cli.Topics;

/// <summary><c>raftlog topic trim</c></summary>
internal sealed class TopicTrim : Verb
{
    /// <summary>The offsets before a cut in which to look for a record, among markers and gaps.</summary>
    private const int CheckedOffsets = 16;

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
        if (before.IsTime)
            await RequireTimestampsAsync(run, topic, cuts.FindAll(static cut => cut.Deleted > 0));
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

    /// <summary>
    /// A lookup by time passes over records without a timestamp, however new they are. The last record that would be
    /// deleted shows whether all are old.
    /// </summary>
    private static async Task RequireTimestampsAsync(Invocation run, string topic, List<TrimmedPartition> cuts)
    {
        if (cuts.Count == 0)
            return;
        var from = cuts.ToDictionary(
            static cut => cut.Partition,
            static cut => Math.Max(cut.StartOffset.Value, cut.NewStartOffset.Value - CheckedOffsets)
        );
        var until = cuts.ToDictionary(static cut => cut.Partition, static cut => cut.NewStartOffset.Value);
        await using var reader = (await run.ConnectAsync()).CreateReader(
            topic,
            new ReaderOptions<byte[], byte[]> { Isolation = Isolation.ReadUncommitted }
        );
        var isUntimed = await BestEffortQuery.RunAsync(run, "the last records to delete", async ct =>
        {
            SortedDictionary<int, bool> last = [];
            await foreach (var record in reader.ReadAsync(Position.AtOffsets(from), Position.AtOffsets(until), ct))
                last[record.Partition] = record.Timestamp < DateTimeOffset.UnixEpoch;
            return last;
        });
        if (isUntimed?.Where(static each => each.Value).Select(static each => each.Key).ToList() is [var first, ..])
            throw new CliException(
                ExitCode.Conflict,
                $"Topic {topic} cannot be trimmed by time.",
                $"The newest record to delete in partition {first} has no timestamp, so its age is unknown.",
                "Trim by offset, or let retention.ms delete the records by their append time."
            );
    }
}
