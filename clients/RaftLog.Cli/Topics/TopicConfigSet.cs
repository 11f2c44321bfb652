namespace RaftLog.Cli.Topics;

/// <summary><c>raftlog topic config set</c></summary>
internal sealed class TopicConfigSet : TopicConfigChange
{
    private readonly Argument<KeyValuePair<string, string>[]> _configs = Values.ListArgument(
        "name=value",
        TopicConfigs.Help,
        TopicConfigs.Parse
    );

    public TopicConfigSet()
        : base(
            "set",
            "Set topic configs. Other configs are unchanged.",
            "raftlog topic config set orders retention.ms=30d max.message.bytes=4MiB"
        ) => Add(_configs);

    protected override Dictionary<string, string?> ChangesOf(Invocation run) =>
        TopicConfigs.ToChanges(run, run.Get(_configs));
}
