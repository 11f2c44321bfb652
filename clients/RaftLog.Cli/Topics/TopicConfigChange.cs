namespace RaftLog.Cli.Topics;

/// <summary>Base class of <c>topic config set</c> and <c>unset</c>. The configs change atomically.</summary>
internal abstract class TopicConfigChange : Verb
{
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
        var retention = new RetentionChange(name => configs.GetValueOrDefault(name).Value, changes);
        retention.WarnOfIneffectiveLimits(run);
        var mayDelete = await retention.NeedsConfirmationAsync(run, topic);
        var plan = mayDelete ? $"change {what}, which may delete records permanently" : $"change {what}";
        var all = new PlannedChange(plan, $"Changed {what}.", row, () =>
            admin.AlterTopicConfigAsync(topic, changes, run.Token)
        );
        await run.ConfirmIfNeededAndApplyAsync("TopicConfigChange", all, mayDelete);
    }

    /// <summary>Returns the new values by name. Null restores the cluster default.</summary>
    protected abstract Dictionary<string, string?> ChangesOf(Invocation run);
}
