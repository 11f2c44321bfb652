namespace RaftLog.Cli.Clusters;

/// <summary><c>raftlog cluster raft</c></summary>
internal sealed class ClusterRaft() : Verb("raft", "Show who leads the cluster's metadata, who votes, and how far behind each is.", "raftlog cluster raft")
{
    internal override async Task RunAsync(Invocation run) =>
        run.Output.Item("ClusterRaft", ClusterRows.Raft(await (await run.ConnectAsync()).Admin.DescribeQuorumAsync(run.Token)));
}
