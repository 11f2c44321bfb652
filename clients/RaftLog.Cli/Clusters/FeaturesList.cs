namespace RaftLog.Cli.Clusters;

/// <summary><c>raftlog cluster features list</c></summary>
internal sealed class FeaturesList : Verb
{
    public FeaturesList()
        : base(
            "list",
            "List the features with their finalized and supported levels.",
            "raftlog cluster features list"
        ) => Aliases.Add("ls");

    internal override async Task RunAsync(Invocation run) =>
        run.Output.List(
            "FeatureList",
            ClusterRows.Features(await (await run.ConnectAdminAsync()).DescribeFeaturesAsync(run.Token)),
            "The cluster has no features."
        );
}
