using RaftLog.Cli.Status;

namespace RaftLog.Cli.Topics;

/// <summary><c>raftlog topic create</c></summary>
internal sealed class TopicCreate : Verb
{
    private readonly Argument<string[]> _topics = Values.NamesArgument(
        "topic",
        "The topic names, each of 1 to 249 letters, digits, dots, underscores and hyphens."
    );
    private readonly Option<int?> _partitions = Values.Number(
        "--partitions",
        "The number of partitions. Default: the cluster's default.",
        1,
        int.MaxValue,
        "-p"
    );
    private readonly Option<int?> _replicas = Values.Number(
        "--replicas",
        "The replication factor. Default: the cluster's default.",
        1,
        short.MaxValue,
        "-r",
        "--replication-factor"
    );
    private readonly Option<KeyValuePair<string, string>[]> _configs = Values.Repeatable(
        "--config",
        "NAME=VALUE",
        TopicConfigs.Help,
        TopicConfigs.Parse,
        "-c"
    );
    private readonly Option<bool> _ifNotExists = new("--if-not-exists")
    {
        Description = "If a topic already exists, leave it unchanged and succeed.",
    };

    public TopicCreate()
        : base(
            "create",
            "Create topics and wait until they accept writes.",
            "raftlog topic create payments",
            "raftlog topic create payments -p 6 -r 3 -c retention.ms=7d"
        )
    {
        Add(_topics);
        Add(_partitions);
        Add(_replicas);
        Add(_configs);
        Add(_ifNotExists);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var configs = TopicConfigs.RequireUnique(run, run.Get(_configs));
        var admin = await run.ConnectAdminAsync();
        var given = configs.ToDictionary(static each => each.Key, static string? (each) => each.Value);
        new RetentionChange(static _ => null, given).WarnOfIneffectiveLimits(run);
        var mayExist = run.Get(_ifNotExists);
        var existing = mayExist
            ? await admin.ListTopicsAsync(run.Token).Select(static topic => topic.Name).ToListAsync(run.Token)
            : [];
        await run.ApplyAsync(
            "TopicCreate",
            [
                .. run.Get(_topics)
                    .Distinct()
                    .Select(name => existing.Contains(name) ? LeaveUnchanged(name) : Create(name)),
            ]
        );

        static PlannedChange LeaveUnchanged(string name) =>
            new(
                $"leave topic {name} unchanged",
                $"Topic {name} already exists.",
                new Row { { "name", name }, { "existed", true } },
                static () => Task.CompletedTask
            );

        PlannedChange Create(string name)
        {
            var topic = new NewTopic(name)
            {
                Partitions = run.Get(_partitions),
                ReplicationFactor = (short?)run.Get(_replicas),
                Config = configs,
            };
            var what = topic.Partitions is { } count
                ? $"topic {name} with {DisplayFormat.Count(count, "partition")}"
                : $"topic {name}";
            var (row, outcome) = (new Row { { "name", name }, { "existed", false } }, (string?)null);
            return new PlannedChange($"create {what}", $"Created {what}.", row, async () =>
            {
                await ClusterQueries.WaitAsync(
                    run,
                    admin,
                    $"The creation of topic {name} was not confirmed, and may still complete.",
                    ct => admin.CreateTopicAsync(topic, mayExist, ct)
                );
                if (
                    await BestEffortQuery.RunAsync(run, "the new topic", ct => admin.DescribeTopicAsync(name, ct))
                    is not { } made
                )
                    return;
                var (partitions, replicas) = (made.Partitions.Count, made.Partitions[0].Replicas.Count);
                row.Add("partitions", partitions);
                row.Add("replicas", replicas);
                outcome =
                    $"Created topic {name} with {DisplayFormat.Count(partitions, "partition")} and {DisplayFormat.Count(replicas, "replica")}.";
            }) { OtherOutcome = () => outcome };
        }
    }
}
