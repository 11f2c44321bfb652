using RaftLog.Cli.Status;

namespace RaftLog.Cli.Clusters;

/// <summary><c>raftlog cluster raft</c></summary>
internal sealed class ClusterRaft()
    : Verb("raft", "Show the metadata quorum: leader, voters, observers and their lag.", "raftlog cluster raft")
{
    internal override async Task RunAsync(Invocation run)
    {
        var admin = await run.ConnectAdminAsync();
        run.Output.Item(
            "ClusterRaft",
            ClusterRows.Raft(await ClusterQueries.RunAsync(run, admin, admin.DescribeQuorumAsync))
        );
    }
}
