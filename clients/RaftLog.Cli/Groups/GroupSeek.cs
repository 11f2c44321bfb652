using RaftLog.Admin.Planning;
using RaftLog.Cli.Topics;
using RaftLog.Client.Admin;

namespace RaftLog.Cli.Groups;

/// <summary><c>raftlog group seek</c></summary>
internal sealed class GroupSeek : Verb
{
    private readonly Argument<string> _group = Values.NameArgument(
        "group",
        "The group. A consumer group is created if it does not exist."
    );
    private readonly Option<PositionSpec?> _to = PositionSpec.Option("--to", $"The new position: {PositionSpec.Help}");
    private readonly Option<int?> _by = Values.Number(
        "--by",
        "Shift the committed offsets by N instead. A negative value rewinds.",
        -int.MaxValue
    );
    private readonly Option<string?> _toGroup = Values.Text(
        "--to-group",
        "SOURCE",
        "Copy the committed offsets of the group SOURCE instead, which may be running."
    );
    private readonly Option<string[]> _topics = Values.Repeatable(
        "--topic",
        "TOPIC",
        "Reset only this topic. Can be repeated. Default: all topics with committed offsets.",
        Values.NotEmpty,
        "-t"
    );
    private readonly Option<int[]> _partitions = Partitions.Option("Reset only this partition.");

    public GroupSeek()
        : base(
            "seek",
            "Reset a group's offsets.\nThe group's consumers must be stopped. A preview shows how many records will be skipped or reprocessed.",
            "raftlog group seek billing --to start",
            "raftlog group seek billing --to -2h --dry-run",
            "raftlog group seek billing --by 1 -t orders -p 2",
            "raftlog group seek billing-v2 --to-group billing"
        )
    {
        Add(_group, NameKind.Group);
        Add(_to);
        Add(_by);
        Add(_toGroup, NameKind.Group);
        Add(_topics, NameKind.Topic);
        Add(_partitions);
    }

    internal override async Task RunAsync(Invocation run)
    {
        if (new Option[] { _to, _by, _toGroup }.Count(run.Has) != 1)
            throw run.UsageError("Specify one of --to, --by and --to-group.");
        var (group, admin) = (run.Get(_group), await run.ConnectAdminAsync());
        var positions = new GroupPositions(admin, await EnsureNoMembersAsync(run, admin, group), run.Token);
        var committed = await positions.RequireAsync(partition => IsSelectedTopic(run, partition));
        var resets = new List<OffsetReset>();
        var topics = run.Has(_topics) ? run.Get(_topics) : committed.Keys.Select(static partition => partition.Topic);
        if (run.Get(_toGroup) is { } source)
        {
            resets = await PlanCopyAsync(run, admin, source, committed);
        }
        else
        {
            foreach (var topic in topics.Distinct().Order(StringComparer.Ordinal))
                resets.AddRange(await PlanAsync(run, admin, topic, committed));
        }

        if (resets.Count == 0)
            throw new CliException(
                ExitCode.NotFound,
                $"Cannot reset the offsets of group {group}.",
                "The group has no committed offsets for the selected partitions.",
                "Set initial offsets with --topic and --to."
            );

        var (skipped, repeated, withoutOffset) = (
            resets.Sum(static reset => reset.Skipped),
            resets.Sum(static reset => reset.Repeated),
            resets.Sum(static reset => reset.SkippedWithoutOffset)
        );
        var bound = resets.Exists(static reset => reset.IsUpperBound) ? "up to " : "";
        var effect = $"skipping {bound}{DisplayFormat.Count(skipped, "record")} and reprocessing {bound}{repeated:N0}";
        if (withoutOffset > 0)
            effect +=
                $", and leaving {DisplayFormat.Count(withoutOffset, "record")} unread in partitions without a committed offset";
        var summary = $"group {group} in {DisplayFormat.Count(resets.Count, "partition")}";
        var row = new Row
        {
            { "group", group },
            { "skipped", skipped },
            { "repeated", repeated },
            { "skippedWithoutOffset", withoutOffset },
            { "partitions", Cell.Table(resets.Select(RowOf)) },
        };
        await run.ConfirmAndApplyAsync(
            "GroupSeek",
            new PlannedChange(
                $"reset the offsets of {summary}, {effect}",
                $"Reset the offsets of {summary}.",
                row,
                () => positions.AlterAsync(resets.ToDictionary(static reset => reset.Name, static reset => reset.To))
            )
        );
    }

    private static Row RowOf(OffsetReset reset) =>
        new()
        {
            { "topic", reset.Name.Topic },
            { "partition", reset.Name.Partition },
            { "from", reset.From?.Offset },
            { "to", reset.To },
            { "skipped", reset.Skipped },
            { "repeated", reset.Repeated },
        };

    private bool IsSelectedTopic(Invocation run, TopicPartition partition) =>
        !run.Has(_topics) || run.Get(_topics).Contains(partition.Topic);

    private async Task<GroupDescription> EnsureNoMembersAsync(Invocation run, AdminClient admin, string group)
    {
        var described = new GroupDescription { GroupId = group };
        try
        {
            described = await admin.DescribeGroupAsync(group, run.Token);
            if (described.Members.Count is not (> 0 and var members))
                return described;
            if (run.IsDryRun)
                run.Terminal.WriteInfo(
                    $"Group {group} has {DisplayFormat.Count(members, "member")}, which would have to be stopped first."
                );
            else
                throw new CliException(
                    ExitCode.Conflict,
                    $"Cannot reset the offsets of group {group}.",
                    $"The group has {DisplayFormat.Count(members, "active member")}.",
                    $"{Failures.ReplaceOptionNames(GroupAdmin.StopConsumersRemedy)} List the members: raftlog group describe {Phrases.ShellArgument(group)}"
                );
        }
        catch (RaftLogException e) when (e.ErrorCode == ErrorCode.GroupIdNotFound)
        {
            if (!run.Has(_topics) && !run.Has(_toGroup))
            {
                var missing = Failures.Translate(e);
                throw new CliException(
                    missing.ExitCode,
                    missing.Message,
                    missing.Reason,
                    $"To create the group, add --topic. {missing.Advice}"
                )
                {
                    Code = missing.Code,
                };
            }

            run.Terminal.WriteInfo(
                $"Group {group} does not exist yet, and will be a consumer group. For a share group, use raftlog queue create with --from instead."
            );
        }

        return described;
    }

    private async Task<List<OffsetReset>> PlanCopyAsync(
        Invocation run,
        AdminClient admin,
        string source,
        Dictionary<TopicPartition, GroupOffset> committed
    )
    {
        var positions = new GroupPositions(admin, await admin.DescribeGroupAsync(source, run.Token), run.Token);
        var offsets = (await positions.RequireAsync(partition => IsSelectedTopic(run, partition)))
            .Where(offset => !run.Has(_partitions) || run.Get(_partitions).Contains(offset.Key.Partition))
            .OrderBy(static offset => offset.Key.Topic, StringComparer.Ordinal)
            .ThenBy(static offset => offset.Key.Partition);
        var client = await run.ConnectAsync();
        var topics = await Task.WhenAll(
            offsets
                .GroupBy(static offset => offset.Key.Topic)
                .Select(async topic =>
                {
                    // Only the counts depend on the log, so a copy also works while a partition is offline.
                    var logs = await TopicOffsets.ReadAsync(run, client, topic.Key);
                    return topic.Select(offset =>
                        OffsetReset.Copy(
                            offset.Key,
                            logs?.RangeOf(offset.Key.Partition),
                            committed.GetValueOrDefault(offset.Key),
                            offset.Value.Offset
                        )
                    );
                })
        );
        var resets = topics.SelectMany(static topic => topic).ToList();
        return resets.Count > 0
            ? resets
            : throw new CliException(
                ExitCode.NotFound,
                $"Cannot copy the offsets of group {source}.",
                "That group has no committed offsets for the selected partitions.",
                "List the committed offsets: raftlog group lag"
            );
    }

    private async Task<IEnumerable<OffsetReset>> PlanAsync(
        Invocation run,
        AdminClient admin,
        string topic,
        Dictionary<TopicPartition, GroupOffset> committed
    )
    {
        var (to, shift) = (run.Get(_to), run.Get(_by));
        var targets = await (to ?? PositionSpec.End).ResolveOffsetsAsync(admin, topic, run.Get(_partitions), run.Token);
        var logs = await Partitions.ReadRangesAsync(admin, topic, run.Get(_partitions), run.Token);
        if (
            to is { IsTime: true }
            && await UntimedRecords.FindAsync(
                run,
                topic,
                [.. targets.Select(target => logs[target.Key].TrimBefore(target.Key, target.Value))]
            )
                is { } problem
        )
            run.Terminal.WriteInfo($"Warning: {TrimByTime.ResetWarning(topic, problem)}");
        return from target in targets
            let name = new TopicPartition(topic, target.Key)
            let position = committed.GetValueOrDefault(name)
            where shift is null || position is not null
            select OffsetReset.Plan(
                name,
                logs[target.Key],
                position,
                (Int128?)position?.Offset + shift ?? target.Value
            );
    }
}
