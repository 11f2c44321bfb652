namespace RaftLog.Cli.Topics;

/// <summary><c>raftlog topic config unset</c></summary>
internal sealed class TopicConfigUnset : TopicConfigChange
{
    private readonly Argument<string[]> _names = Values.NamesArgument("name", "The config names.");

    public TopicConfigUnset()
        : base(
            "unset",
            "Reset topic configs to the cluster defaults.",
            "raftlog topic config unset orders retention.ms"
        ) => Add(_names);

    protected override Dictionary<string, string?> ChangesOf(Invocation run) =>
        run.Get(_names).Distinct().ToDictionary(static name => name, static string? (_) => null);
}
