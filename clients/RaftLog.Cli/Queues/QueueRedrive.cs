using RaftLog.Admin.Redrive;
using RaftLog.Cli.Groups;
using RaftLog.Cli.Topics;

namespace RaftLog.Cli.Queues;

/// <summary><c>raftlog queue redrive</c></summary>
internal sealed class QueueRedrive : Verb
{
    private const string Kind = "QueueRedrive";

    private readonly Argument<string> _group = Values.NameArgument(
        "group",
        "The share group, or the consumer group of a hosted handler."
    );
    private readonly Option<string?> _deadLetters = Values.Text(
        "--dead-letters",
        "TOPIC",
        "The dead-letter topic. Required for a hosted handler. Default: the share group's."
    );
    private readonly Option<int?> _count = Values.Number("--count", "Send at most N dead letters.", 1);
    private readonly Option<string[]> _topics = Values.Repeatable(
        "--topic",
        "TOPIC",
        "Select the letters from this source topic, even if the group has no position in it. Can be repeated.",
        Values.NotEmpty,
        "-t"
    );
    private readonly Option<int[]> _partitions = Partitions.Option("Select the letters from this source partition.");
    private readonly Option<(long, long)[]> _offsets = Values.Repeatable(
        "--offset",
        "N[-M]",
        "Select the letters of these source offsets. Can be repeated.",
        ParseOffsets
    );
    private readonly Option<DateTimeOffset?> _since = TimeOption("--since", "at or after");
    private readonly Option<DateTimeOffset?> _until = TimeOption("--until", "before");
    private readonly Option<string?> _reason = Values.Text(
        "--reason",
        "TEXT",
        "Select the letters whose cause, reason, message or exception contains this text, in any case."
    );
    private readonly Option<bool> _recreated = new("--recreated")
    {
        Description = "Also send copies to a topic that was deleted and created again since the failure.",
    };
    private readonly Option<bool> _unknownOutcome = new("--unknown-outcome")
    {
        Description = "Also send copies of deleted records whose transaction may have been aborted.",
    };
    private readonly Option<bool> _discard = new("--discard")
    {
        Description = "Mark the selected letters as finished without sending them.",
    };

    public QueueRedrive()
        : base(
            "redrive",
            "Send a group's dead letters back to their topics.\nThey become new records, which every group of those topics receives. The group GROUP.redrive remembers the letters that were sent.",
            "raftlog queue redrive mailers",
            "raftlog queue redrive mailers --count 1",
            "raftlog queue redrive mailers --since -2h --reason timeout",
            "raftlog queue redrive mailers -t orders -p 1 --offset 40-42 --discard"
        )
    {
        Add(_group, NameKind.Group);
        Add(_deadLetters, NameKind.Topic);
        Add(_topics, NameKind.Topic);
        foreach (
            var option in (Option[])
                [_partitions, _offsets, _since, _until, _reason, _count, _recreated, _unknownOutcome, _discard]
        )
            Add(option);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var (group, client) = (run.Get(_group), await run.ConnectAsync());
        var sourceTopics = await SourceTopicsAsync(run, client.Admin, group);
        var topic = run.Get(_deadLetters)
            ?? await ShareGroups.DeadLetterTopicAsync(run, client.Admin, group)
            ?? throw new CliException(
                ExitCode.NotFound,
                "Nothing was sent.",
                $"Group {group} has no dead-letter topic.",
                "Name a hosted handler's topic with --dead-letters, or set one up with: raftlog queue create --help"
            );
        var topics = await client
            .Admin.DescribeTopicsAsync(run.Token)
            .ToDictionaryAsync(
                static t => t.Name,
                static t => new SourceTopic(t.Id, [.. t.Partitions.Select(static p => p.Leader >= 0)]),
                cancellationToken: run.Token
            );
        if (!run.Get(_discard) && run.Get(_topics).FirstOrDefault(name => !topics.ContainsKey(name)) is { } missing)
            throw new CliException(
                ExitCode.NotFound,
                "Nothing was sent.",
                $"Topic {missing} does not exist, or you are not authorized to describe it.",
                "raftlog topic list"
            );
        await using var cluster = new ClientRedriveCluster(run, client);
        var redrive = new DeadLetterRedrive(cluster, group, topic)
        {
            Selection = new(
                run.Get(_topics),
                run.Get(_partitions),
                run.Get(_offsets),
                run.Get(_since),
                run.Get(_until),
                run.Get(_reason)
            ),
            Sources = run.Get(_discard)
                ? null
                : new(cluster, topics, sourceTopics, run.Get(_recreated))
                {
                    AllowsUnknownOutcome = run.Get(_unknownOutcome),
                },
        };
        try
        {
            await ConfirmAndRunAsync(run, redrive, topic);
        }
        catch (RedriveException e)
        {
            throw new CliException(e.IsCorruption ? ExitCode.Failed : ExitCode.Conflict, e.Message, e.Reason, e.Advice);
        }
    }

    private async Task ConfirmAndRunAsync(Invocation run, DeadLetterRedrive redrive, string topic)
    {
        var count = run.Get(_count) ?? int.MaxValue;
        if (run.IsDryRun || !run.Get(run.Root.Globals.Yes))
        {
            var preview = await redrive.PreviewAsync(count);
            if (run.IsDryRun || preview.Finished == 0)
            {
                await run.ApplyAsync(Kind, ChangeOf(run, topic, preview));
                return;
            }

            await ChangeRunner.ConfirmAsync(
                run,
                [ChangeOf(run, topic, preview)],
                run.Connection.Settings.BootstrapServers
            );
        }

        var report = await redrive.RunAsync(count, Guid.NewGuid(), () =>
            run.Terminal.WriteInfo(
                $"Waiting for another redrive of group {run.Get(_group)}. A killed run blocks until its session expires, by default after 45 s."
            )
        );
        await run.ApplyAsync(Kind, ChangeOf(run, topic, report));
    }

    private static Option<DateTimeOffset?> TimeOption(string name, string relation) =>
        Values.Of<DateTimeOffset?>(
            name,
            "TIME",
            $"Select the letters written {relation} this time: -2h, or a timestamp such as 2026-01-31T10:00Z.",
            static text =>
                PositionSpec.TimeOf(text)
                ?? throw new FormatException(
                    "a relative time (-2h), or a timestamp with a time zone (2026-01-31T10:00Z)"
                )
        );

    private static (long, long) ParseOffsets(string text)
    {
        var parts = text.Split('-', 2);
        var first = Values.ParseNumber(parts[0], 0);
        return (first, Values.ParseNumber(parts[^1], first));
    }

    /// <summary>Returns the topics that the group consumes, and those that the operator names.</summary>
    private async Task<HashSet<string>> SourceTopicsAsync(Invocation run, AdminClient admin, string group)
    {
        HashSet<string> topics = [.. run.Get(_topics)];
        try
        {
            var positions = new GroupPositions(admin, await admin.DescribeGroupAsync(group, run.Token), run.Token);
            topics.UnionWith((await positions.ListAsync()).Keys.Select(static partition => partition.Topic));
        }
        catch (RaftLogException e) when (e.ErrorCode == ErrorCode.GroupIdNotFound && run.Has(_deadLetters))
        {
            run.Terminal.WriteInfo($"Group {group} does not exist.");
        }

        return topics;
    }

    /// <summary>Describes a preview or a completed run, which fails if it has left letters out.</summary>
    private PlannedChange ChangeOf(Invocation run, string topic, RedriveReport report)
    {
        var summary = $"{DisplayFormat.Count(report.Finished, "dead letter")} of group {run.Get(_group)} from {topic}";
        var (plan, done) = run.Get(_discard) ? ("discard", "Discarded") : ("send back", "Sent back");
        var reasons = report.Reasons.Select(static each => new Row
        {
            { "letters", each.Letters },
            { "first", each.First },
            { "reason", each.Reason },
        });
        var row = new Row
        {
            { "group", run.Get(_group) },
            { "deadLetters", topic },
            { "letters", report.Finished },
            { "leftOut", Cell.Table(reasons) },
        };
        var leftOut = report.LeftOut == 0 ? "" : $", and leave out {report.LeftOut:N0}";
        return new PlannedChange($"{plan} {summary}{leftOut}", $"{done} {summary}.", row, () =>
            report.LeftOut == 0
                ? Task.CompletedTask
                : throw new CliException(
                    ExitCode.Failed,
                    $"{report.LeftOut:N0} of {report.LeftOut + report.Finished:N0} dead letters were skipped; {report.Finished:N0} were sent back.",
                    report.Explanation,
                    run.Has(_count)
                        ? "The next run tries the skipped letters again. To give them up, repeat the command without --count, and then with --discard."
                        : "The next run tries the skipped letters again. To give them up, add --discard."
                )
        );
    }
}
