namespace RaftLog.Cli.Topics;

/// <summary>Base class of <c>topic config set</c> and <c>unset</c>. The configs change atomically.</summary>
internal abstract class TopicConfigChange : Verb
{
    /// <summary>The configs that can cause records to be deleted.</summary>
    internal static readonly string[] DestructiveConfigs = ["retention.ms", "retention.bytes", "cleanup.policy"];

    private readonly Argument<string> _topic = Values.NameArgument("topic", "The topic.");

    protected TopicConfigChange(string name, string description, string example)
        : base(name, description, example) => Add(_topic, NameKind.Topic);

    internal sealed override async Task RunAsync(Invocation run)
    {
        var (topic, changes) = (run.Get(_topic), ChangesOf(run));
        var admin = await run.ConnectAdminAsync();
        var configs = await admin.DescribeTopicConfigAsync(topic, run.Token);

        // Leave name validation to the broker: Kafka lists some configs only after they are set.
        var rows = changes.Select(change => new Row
        {
            { "name", change.Key },
            { "before", configs.GetValueOrDefault(change.Key).Value },
            { "after", ((Cell)change.Value).WithText(change.Value ?? "(cluster default)") },
        });
        var what = $"{DisplayFormat.Count(changes.Count, "config")} of topic {topic}";
        var row = new Row { { "name", topic }, { "configs", Cell.Table(rows) } };
        var mayDelete = DestructiveConfigs.Any(changes.ContainsKey) || DeletesTieredRecords(configs, changes);
        var plan = mayDelete ? $"change {what}, which may delete records permanently" : $"change {what}";
        var all = new Change(plan, $"Changed {what}.", row, () =>
            admin.AlterTopicConfigAsync(topic, changes, run.Token)
        );
        await (
            mayDelete ? run.ConfirmAndApplyAsync("TopicConfigChange", all) : run.ApplyAsync("TopicConfigChange", all)
        );
    }

    /// <summary>Returns the new values by name. Null restores the cluster default.</summary>
    protected abstract Dictionary<string, string?> ChangesOf(Invocation run);

    /// <summary>True if the change may disable tiered storage with deletion, which loses the evicted records.</summary>
    private static bool DeletesTieredRecords(
        IReadOnlyDictionary<string, ConfigValue> configs,
        Dictionary<string, string?> changes
    )
    {
        const string Enable = "remote.storage.enable";
        const string Delete = "remote.log.delete.on.disable";
        return (changes.ContainsKey(Enable) || changes.ContainsKey(Delete))
            && WillBeTrue(Delete)
            && !WillBeTrue(Enable);

        bool WillBeTrue(string name) =>
            bool.TryParse(changes.GetValueOrDefault(name, configs.GetValueOrDefault(name).Value), out var value)
            && value;
    }
}
