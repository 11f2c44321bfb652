using System.Globalization;
using RaftLog.Cli.Topics;
using RaftLog.Coordination.Configs;
using RaftLog.Replication.Shares;

namespace RaftLog.Cli.Queues;

/// <summary>
/// <c>raftlog queue create</c>. Repeating it changes only the given options, and keeps the group's progress.
/// </summary>
internal sealed class QueueCreate : Verb
{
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
    private readonly Option<PositionSpec?> _from = PositionSpec.Option(
        "--from",
        $"Where a new queue starts: {PositionSpec.Help} Default: start."
    );

    public QueueCreate()
        : base(
            "create",
            "Set up a share group with a dead-letter topic, or change its options.\nNeeds RaftLog.",
            "raftlog queue create mailers orders",
            "raftlog queue create mailers orders --attempts 4 --backoff 1s,10s,5m --scheduling"
        )
    {
        Add(_group, NameKind.Group);
        Add(_topic, NameKind.Topic);
        foreach (var option in (Option[])[_deadLetters, _attempts, _lock, _backoff, _scheduling, _from])
            Add(option);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var (group, topic, admin) = (run.Get(_group), run.Get(_topic), (await run.ConnectAsync()).Admin);
        var deadLetters = run.Get(_deadLetters)
            ?? await ShareGroups.DeadLetterTopicAsync(run, admin, group)
            ?? $"dlq.{group}";
        if (deadLetters == topic)
            throw run.UsageError(
                $"The dead-letter topic must differ from {topic}. Choose another with --dead-letters."
            );
        var isRunning = await ShareGroups.FindAsync(run, admin, group) is { Members.Count: > 0 };
        var configs = ConfigsOf(run, deadLetters);
        var current = await admin.DescribeGroupConfigAsync(group, run.Token);

        // Without this, the group would skip the backlog of a topic that is created again or added while it runs.
        if (
            (run.Get(_from) ?? PositionSpec.Start) == PositionSpec.Start
            && current.GetValueOrDefault(GroupConfigs.ShareAutoOffsetReset).Source != Client.ConfigSource.Group
        )
            configs[GroupConfigs.ShareAutoOffsetReset] = "earliest";
        var row = new Row
        {
            { "group", group },
            { "topic", topic },
            { "deadLetters", deadLetters },
        };
        var summary = $"queue {group} on topic {topic}, with dead letters in {deadLetters}";
        await run.ApplyAsync("QueueCreate", new Change($"set up {summary}", $"Set up {summary}.", row, async () =>
            {
                await admin.CreateTopicAsync(new NewTopic(topic), ifNotExists: true, run.Token);
                await CheckBackoffAsync(run, admin, topic, name =>
                    configs.GetValueOrDefault(name) ?? current.GetValueOrDefault(name).Value
                );

                // The broker validates the group's configs, so they precede the other changes.
                await admin.AlterGroupConfigAsync(group, configs, run.Token);
                await EnsureTopicAsync(run, admin, deadLetters, ShareConfigs.TopicAcceptsDeadLetters);
                if (run.Get(_scheduling))
                    await EnsureTopicAsync(run, admin, topic, ShareConfigs.TopicSchedulingEnable);
                if (
                    (await admin.ListShareOffsetsAsync(group, run.Token)).Keys.Any(partition =>
                        partition.Topic == topic
                    )
                )
                    return;
                if (isRunning)
                    run.Terminal.WriteInfo(
                        $"Group {group} has members, so its config {GroupConfigs.ShareAutoOffsetReset} decides where it starts."
                    );
                else
                    await SetStartAsync(run, admin, group, topic);
            }));
    }

    /// <summary>The controller cannot check this, because a group's configs do not name its topics.</summary>
    private static async Task CheckBackoffAsync(
        Invocation run,
        AdminClient admin,
        string topic,
        Func<string, string?> groupConfig
    )
    {
        if (groupConfig(GroupConfigs.ShareRetryBackoffMs) is not { Length: > 0 } backoff)
            return;
        var configs = await admin.DescribeTopicConfigAsync(topic, run.Token);
        var retentionMs = Number(configs[Coordination.Configs.TopicConfigs.RetentionMs].Value);
        var totalMs = new ShareSettings
        {
            RetryBackoffMs =
            [
                .. backoff
                    .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                    .Select(Number),
            ],
            DeliveryCountLimit = (int)Number(groupConfig(GroupConfigs.ShareDeliveryCountLimit)),
        }.TotalBackoffMs;
        if (
            retentionMs >= 0
            && totalMs > retentionMs
            && configs[Coordination.Configs.TopicConfigs.CleanupPolicy].Value != "compact"
        )
            throw new CliException(
                ExitCode.Conflict,
                "The queue was not set up.",
                $"The backoff of all attempts adds up to {totalMs} ms, but retention.ms of {topic} is {retentionMs}. A failing record would be deleted before it becomes a dead letter.",
                "Lower --backoff or --attempts, or raise the topic's retention.ms."
            );

        static long Number(string? text) => long.Parse(text.AsSpan(), CultureInfo.InvariantCulture);
    }

    private static async Task EnsureTopicAsync(Invocation run, AdminClient admin, string topic, string enabledConfig)
    {
        await admin.CreateTopicAsync(new NewTopic(topic), ifNotExists: true, run.Token);
        await admin.AlterTopicConfigAsync(
            topic,
            new Dictionary<string, string?> { [enabledConfig] = "true" },
            run.Token
        );
    }

    private static string Ms(TimeSpan time) => ((long)time.TotalMilliseconds).ToString(CultureInfo.InvariantCulture);

    private async Task SetStartAsync(Invocation run, AdminClient admin, string group, string topic)
    {
        var starts = await (run.Get(_from) ?? PositionSpec.Start).ResolveOffsetsAsync(admin, topic, run.Token);
        await admin.AlterShareOffsetsAsync(
            group,
            starts.ToDictionary(start => new TopicPartition(topic, start.Key), static start => start.Value),
            run.Token
        );
    }

    private Dictionary<string, string?> ConfigsOf(Invocation run, string deadLetters)
    {
        Dictionary<string, string?> configs = new()
        {
            [GroupConfigs.DeadLetterTopic] = deadLetters,
            [GroupConfigs.DeadLetterCopyEnable] = "true",
        };
        if (run.Get(_attempts) is { } attempts)
            configs[GroupConfigs.ShareDeliveryCountLimit] = attempts.ToString(CultureInfo.InvariantCulture);
        if (run.Get(_lock) is { } duration)
            configs[GroupConfigs.ShareLockDurationMs] = Ms(duration);
        if (run.Get(_backoff) is { Length: > 0 } delays)
            configs[GroupConfigs.ShareRetryBackoffMs] = string.Join(',', delays.Select(Ms));
        return configs;
    }
}
