using RaftLog.Admin.Planning;

namespace RaftLog.Cli.Clusters;

/// <summary><c>raftlog partition transfer-leader</c></summary>
internal sealed class PartitionTransferLeader : PartitionVerb
{
    private readonly Option<int?> _to = Values.Number("--to", "The id of a broker with an in-sync replica.", 0);

    public PartitionTransferLeader()
        : base(
            "transfer-leader",
            "Transfer a partition's leadership to another replica, without copying data.\nThat replica also becomes the preferred leader, so that the leadership does not move back.",
            "raftlog partition transfer-leader orders-0 --to 2"
        )
    {
        _to.Required = true;
        Add(_to);
    }

    protected override Task RunAsync(
        Invocation run,
        AdminClient admin,
        ClusterStateSnapshot snapshot,
        TopicPartition name,
        PartitionDescription state
    )
    {
        var leader = snapshot.BrokerOf(run.Get(_to).GetValueOrDefault()).Id;
        if (snapshot.Reassignments?.ContainsKey(name) == true)
            throw CliException.Unchanged(
                $"Partition {name} is being reassigned.",
                "Wait for the reassignment: raftlog cluster reassignments list"
            );
        if (!state.Replicas.Contains(leader))
            throw CliException.Unchanged(
                $"Broker {leader} has no replica of {name}.",
                $"raftlog partition reassign {name} --to {string.Join(',', state.Replicas.Skip(1).Prepend(leader))}"
            );
        if (!state.InSyncReplicas.Contains(leader))
            throw CliException.Unchanged(
                $"The replica of {name} on broker {leader} is not in sync.",
                $"Choose a broker in the ISR: raftlog topic describe {name.Topic}"
            );

        var order = new PlannedReassignment(name, state.Replicas, [.. state.Replicas.Prepend(leader).Distinct()]);
        var row = new Row
        {
            { "topic", name.Topic },
            { "partition", name.Partition },
            { "from", state.Leader },
            { "to", leader },
        };
        return run.ApplyAsync(
            "LeaderTransfer",
            new PlannedChange(
                $"make broker {leader} the leader of {name}",
                $"Broker {leader} is the leader of {name}.",
                row,
                TransferAsync
            )
        );

        async Task TransferAsync()
        {
            if (state.Replicas[0] != leader)
                await new ReassignmentRunner(snapshot, [order]).RunAsync(run, admin, []);
            await admin.ElectPreferredLeadersAsync([name], run.Token);
        }
    }
}
