namespace RaftLog.Cli.Clusters;

/// <summary><c>raftlog cluster config unset</c></summary>
internal sealed class ClusterConfigUnset : ClusterConfigChange
{
    private readonly Argument<string[]> _names = Values.NamesArgument("name", "The config names.");

    public ClusterConfigUnset()
        : base(
            "unset",
            "Remove broker configs that were set at run time.",
            "raftlog cluster config unset log.cleaner.backoff.ms",
            "raftlog cluster config unset max.connections --broker 2"
        ) => Add(_names);

    protected override Dictionary<string, string?> ChangesOf(Invocation run) =>
        run.Get(_names).Distinct().ToDictionary(static name => name, static string? (_) => null);
}
