using System.Globalization;
using RaftLog.Cli.Topics;
using RaftLog.Configs;
using TopicConfigs = RaftLog.Configs.TopicConfigs;

namespace RaftLog.Cli.Queues;

/// <summary>
/// <c>raftlog queue create</c>. The cluster validates every change before the first is applied. Repeating the command
/// changes only the given options, and keeps the group's progress.
/// </summary>
internal sealed class QueueCreate : Verb
{
    private const string Earliest = "earliest";

    private readonly Argument<string> _group = Values.NameArgument("group", "The share group.");
    private readonly Argument<string> _topic = Values.NameArgument(
        "topic",
        "The topic. It is created if it does not exist."
    );
    private readonly Option<string?> _deadLetters = Values.Text(
        "--dead-letters",
        "TOPIC",
        "The dead-letter topic. Default: dlq.GROUP."
    );
    private readonly Option<int?> _attempts = Values.Number(
        "--attempts",
        "The deliveries before a record becomes a dead letter. Default: 5.",
        2
    );
    private readonly Option<TimeSpan?> _lock = Values.Duration(
        "--lock",
        "The time in which a worker must acknowledge a record or renew its lock. Default: 30s."
    );
    private readonly Option<TimeSpan[]?> _backoff = Values.Of<TimeSpan[]?>(
        "--backoff",
        "DURATIONS",
        "The delay after each failed delivery, separated by commas. The last delay repeats.",
        static text => [.. text.Split(',').Select(Values.ParseDuration)]
    );
    private readonly Option<bool> _scheduling = new("--scheduling")
    {
        Description = "Deliver the topic's records at the time in their raftlog-deliver-at header.",
    };
    private readonly Option<string?> _retentionPolicy = Values.Text(
        "--retention-policy",
        "POLICY",
        "How the topic's retention treats unfinished records: wait, dead-letter or delete. Default: wait."
    );
    private readonly Option<PositionSpec?> _from = PositionSpec.Option(
        "--from",
        $"Where a new queue starts: {PositionSpec.Help} Default: start."
    );

    public QueueCreate()
        : base(
            "create",
            "Set up a share group with a dead-letter topic, or change its options.\nDead letters, backoff, scheduling and the retention policy need RaftLog.",
            "raftlog queue create mailers orders",
            "raftlog queue create mailers orders --attempts 4 --backoff 1s,10s,5m --scheduling"
        )
    {
        Add(_group, NameKind.Group);
        Add(_topic, NameKind.Topic);
        foreach (
            var option in (Option[])[_deadLetters, _attempts, _lock, _backoff, _scheduling, _retentionPolicy, _from]
        )
            Add(option);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var (group, admin) = (run.Get(_group), await run.ConnectAdminAsync());
        var described = await ShareGroups.FindAsync(run, admin, group);
        var hasPosition = (await admin.Shares.ListAvailableOffsetsAsync(group, run.Token)).Keys.Any(partition =>
            partition.Topic == run.Get(_topic)
        );
        var hasMembers = described?.Members.Count > 0;
        var current = await admin.DescribeGroupConfigAsync(group, run.Token);
        var isSetUp =
            described is not null
            && (
                current.GetValueOrDefault(GroupConfigs.DeadLetterTopic).IsOverridden
                || current.GetValueOrDefault(GroupConfigs.DeadLetterCopyEnable).IsOverridden
            );
        var configs = ConfigsOf(run, current, isSetUp, startsByConfig: hasMembers && !hasPosition);
        if (GroupConfig(GroupConfigs.DeadLetterTopic) == run.Get(_topic))
            throw run.UsageError(
                $"The dead-letter topic must differ from {run.Get(_topic)}. Choose another with --dead-letters."
            );
        await admin.Configs.ValidateGroupAsync(group, configs, run.Token);

        var readsTopic = hasPosition || IsAssigned(described, run.Get(_topic));
        var topic = await PlanTopicAsync(run, admin, isNewQueue: !(isSetUp && readsTopic));
        CheckBackoff(topic, GroupConfig);
        if (hasPosition && (run.Has(_from) || !isSetUp))
            run.Terminal.WriteInfo(
                $"Group {group} keeps its position in {topic.Name}, and --from has no effect. Workers that ran before the setup may have skipped the earlier records. To deliver all records, stop the workers and run: raftlog group seek {group} -t {topic.Name} --to start"
            );
        if (hasMembers && !hasPosition)
            WarnOfOtherStart(run, GroupConfig(GroupConfigs.ShareAutoOffsetReset));
        var deadLetters = GroupConfig(GroupConfigs.DeadLetterTopic) is { Length: > 0 } name
            ? await PlanDeadLettersAsync(run, admin, name, isChosenNow: !isSetUp || run.Has(_deadLetters))
            : null;

        var row = new Row
        {
            { "group", group },
            { "topic", topic.Name },
            { "deadLetters", deadLetters?.Name },
            { "retentionPolicy", topic[TopicConfigs.ShareRetentionPolicy] },
        };
        var summary =
            $"queue {group} on topic {topic.Name}, {(deadLetters is null ? "without dead letters" : $"with dead letters in {deadLetters.Name}")}";
        var mayDelete = await topic.NeedsConfirmationAsync(run);
        var plan = mayDelete ? $"set up {summary}, which may delete records permanently" : $"set up {summary}";
        var change = new PlannedChange(plan, $"Set up {summary}.", row, async () =>
        {
            await topic.ApplyAsync();
            if (deadLetters is not null)
                await deadLetters.ApplyAsync();
            await admin.AlterGroupConfigAsync(group, configs, run.Token);
            if (!hasPosition && !hasMembers)
                await SetStartAsync(run, admin, topic.Name);
        });
        await run.ConfirmIfNeededAndApplyAsync("QueueCreate", change, mayDelete);

        string? GroupConfig(string config) =>
            configs.GetValueOrDefault(config) ?? current.GetValueOrDefault(config).Value;
    }

    /// <summary>A member has its partitions before the group has a position in them.</summary>
    private static bool IsAssigned(GroupDescription? group, string topic) =>
        group?.Members.Any(member => member.Partitions.Any(partition => partition.Topic == topic)) == true;

    private static async Task<PlannedTopic> PlanDeadLettersAsync(
        Invocation run,
        AdminClient admin,
        string name,
        bool isChosenNow
    )
    {
        var topic = await PlannedTopic.ReadAsync(admin, name, run.Token);
        if (topic.CleanupPolicy.HasFlag(CleanupPolicy.Compact))
        {
            if (topic.Exists)
                throw new CliException(
                    ExitCode.Conflict,
                    "The queue was not set up.",
                    $"The dead-letter topic {name} is compacted, which would delete letters that share a key.",
                    $"Choose another topic with --dead-letters, or run: raftlog topic config set {name} cleanup.policy=delete"
                );
            await topic.SetAsync(TopicConfigs.CleanupPolicy, "delete");
        }

        foreach (var limit in (string[])[TopicConfigs.RetentionMs, TopicConfigs.RetentionBytes])
        {
            if (!topic.Exists)
                await topic.SetAsync(limit, "-1");
            else if (topic[limit] is { } value and not "-1")
                run.Terminal.WriteInfo(
                    $"Retention deletes the dead letters in {name} at {limit}={value}. To keep them, run: raftlog topic config set {name} {limit}=-1"
                );
        }

        if (isChosenNow || !topic.Exists)
            await topic.SetAsync(TopicConfigs.AcceptsDeadLetters, "true");
        else if (bool.TryParse(topic[TopicConfigs.AcceptsDeadLetters], out var accepts) && !accepts)
            run.Terminal.WriteInfo(
                $"Topic {name} does not accept dead letters, so failed records will stall the queue. To enable it, add --dead-letters {name}."
            );
        return topic;
    }

    /// <summary>The controller cannot check this, because a group's configs do not name its topics.</summary>
    private static void CheckBackoff(PlannedTopic topic, Func<string, string?> groupConfig)
    {
        if (groupConfig(GroupConfigs.ShareRetryBackoffMs) is not { Length: > 0 } backoff)
            return;
        var retentionMs = Number(topic[TopicConfigs.RetentionMs] ?? "-1");
        var totalMs = GroupConfigs.TotalBackoffMs(
            [
                .. backoff
                    .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                    .Select(Number),
            ],
            (int)Number(groupConfig(GroupConfigs.ShareDeliveryCountLimit))
        );
        if (
            retentionMs >= 0
            && totalMs > retentionMs
            && topic.CleanupPolicy.HasFlag(CleanupPolicy.Delete)
            && topic[TopicConfigs.ShareRetentionPolicy] != TopicConfigs.ShareRetentionWait
        )
            throw new CliException(
                ExitCode.Conflict,
                "The queue was not set up.",
                $"The backoff of all attempts adds up to {totalMs} ms, but retention.ms of {topic.Name} is {retentionMs}. A failing record would exceed its retention before it becomes a dead letter.",
                "Lower --backoff or --attempts, raise the topic's retention.ms, or use --retention-policy wait."
            );

        static long Number(string? text) => long.Parse(text.AsSpan(), CultureInfo.InvariantCulture);
    }

    private static string Ms(TimeSpan time) => ((long)time.TotalMilliseconds).ToString(CultureInfo.InvariantCulture);

    private async Task<PlannedTopic> PlanTopicAsync(Invocation run, AdminClient admin, bool isNewQueue)
    {
        var topic = await PlannedTopic.ReadAsync(admin, run.Get(_topic), run.Token);
        if (run.Has(_scheduling))
            await topic.SetAsync(TopicConfigs.ShareSchedulingEnable, run.Get(_scheduling) ? "true" : "false");
        if (run.Get(_retentionPolicy) is { } policy)
        {
            await topic.SetAsync(TopicConfigs.ShareRetentionPolicy, policy);
        }
        else if ((isNewQueue || !topic.Exists) && !topic.IsOverridden(TopicConfigs.ShareRetentionPolicy))
        {
            try
            {
                await topic.SetAsync(TopicConfigs.ShareRetentionPolicy, TopicConfigs.ShareRetentionWait);
            }
            catch (RaftLogException e)
                when (e.ErrorCode is ErrorCode.InvalidConfig or ErrorCode.TopicAuthorizationFailed)
            {
                run.Terminal.WriteInfo(
                    $"Retention of topic {topic.Name} will not wait for the queue: {e.Problem.Description}"
                );
            }
        }
        else if (topic[TopicConfigs.ShareRetentionPolicy] == "delete")
        {
            run.Terminal.WriteInfo(
                $"Retention of topic {topic.Name} deletes unfinished records. To keep them, add --retention-policy wait."
            );
        }

        if (topic.CleanupPolicy.HasFlag(CleanupPolicy.Compact))
            run.Terminal.WriteInfo(
                $"Topic {topic.Name} is compacted, so an unfinished record is deleted once a later record has its key."
            );
        return topic;
    }

    /// <summary>A group with members cannot be reset, so its config decides where it starts in a new topic.</summary>
    private void WarnOfOtherStart(Invocation run, string? reset)
    {
        var (group, topic) = (run.Get(_group), run.Get(_topic));
        if (reset == Earliest && (run.Get(_from) ?? PositionSpec.Start) == PositionSpec.Start)
            return;
        var effect = reset == Earliest ? "receive all records" : "skip the older records";
        run.Terminal.WriteLines(
            $"Warning: group {group} has members, so {GroupConfigs.ShareAutoOffsetReset}={reset} decides its start, and it will {effect} of {topic}. To choose the start, stop the workers and repeat the command before a worker subscribes to {topic}."
        );
    }

    private async Task SetStartAsync(Invocation run, AdminClient admin, string topic)
    {
        var starts = await (run.Get(_from) ?? PositionSpec.Start).ResolveOffsetsAsync(admin, topic, run.Token);
        await admin.AlterShareOffsetsAsync(
            run.Get(_group),
            starts.ToDictionary(start => new TopicPartition(topic, start.Key), static start => start.Value),
            run.Token
        );
    }

    /// <summary>Returns the group configs to change: the options, and a new queue's unset defaults.</summary>
    private Dictionary<string, string?> ConfigsOf(
        Invocation run,
        IReadOnlyDictionary<string, ConfigValue> current,
        bool isSetUp,
        bool startsByConfig
    )
    {
        Dictionary<string, string?> configs = [];
        if (!isSetUp)
        {
            SetDefault(GroupConfigs.DeadLetterTopic, $"dlq.{run.Get(_group)}");
            SetDefault(GroupConfigs.DeadLetterCopyEnable, "true");
            SetDefault(GroupConfigs.ShareIsolationLevel, "read_committed");
        }

        // Without this, the group would skip the backlog of a topic that is created again or added while it runs.
        var from = run.Get(_from);
        if (from == PositionSpec.Start || (startsByConfig ? from is null : !isSetUp))
            SetDefault(GroupConfigs.ShareAutoOffsetReset, Earliest);
        if (run.Get(_deadLetters) is { } deadLetters)
            configs[GroupConfigs.DeadLetterTopic] = deadLetters;
        if (run.Get(_attempts) is { } attempts)
            configs[GroupConfigs.ShareDeliveryCountLimit] = attempts.ToString(CultureInfo.InvariantCulture);
        if (run.Get(_lock) is { } duration)
            configs[GroupConfigs.ShareLockDurationMs] = Ms(duration);
        if (run.Get(_backoff) is { Length: > 0 } delays)
            configs[GroupConfigs.ShareRetryBackoffMs] = string.Join(',', delays.Select(Ms));
        return configs;

        // Apache Kafka does not list the configs for dead letters.
        void SetDefault(string name, string value)
        {
            if (current.TryGetValue(name, out var config) && !config.IsOverridden)
                configs[name] = value;
        }
    }
}
