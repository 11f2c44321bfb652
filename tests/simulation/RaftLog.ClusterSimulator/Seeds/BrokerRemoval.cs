using RaftLog.Admin.Planning;
using RaftLog.ClusterSimulator.Brokers;
using RaftLog.ClusterSimulator.Clients;

namespace RaftLog.ClusterSimulator.Seeds;

/// <summary>Sends the requests of <c>raftlog cluster node drain</c> and <c>node remove</c>.</summary>
internal sealed class BrokerRemoval(Site site, Machine machine)
{
    private readonly AdminClient _admin = site.Admin;

    internal async Task RunAsync()
    {
        await site.RepeatAsync("the drain", TryDrainAsync);
        await site.RepeatAsync("the removal of the voter", TryRemoveVoterAsync);
        await machine.StopAsync();
        site.Supervisor.Decommission(machine);
        site.Cluster.Removed.Add(machine.Id);
        await site.RepeatAsync("the removal of the broker", async () =>
            (
                await _admin.SendAsync<UnregisterBrokerResponse>(
                    new UnregisterBrokerRequest { BrokerId = machine.Id },
                    0
                )
            ).Error()
                is ErrorCode.None
                    or ErrorCode.BrokerIdNotRegistered
        );
        site.Seeds.Remove(machine.Id);
        site.Seeds.UnionWith(site.Cluster.Machines.Select(static each => each.Id));

        // A delayed request may have placed a replica there meanwhile. The command drains a removed broker too.
        await site.RepeatAsync("the second drain", TryDrainAsync);
    }

    /// <summary>Returns true if the broker has no replica.</summary>
    private async Task<bool> TryDrainAsync()
    {
        var ongoing = new ListPartitionReassignmentsRequest { Topics = null, TimeoutMs = 5000 };
        if (
            await _admin.SendAsync<ListPartitionReassignmentsResponse>(ongoing, 0)
                is not { ErrorCode: ErrorCode.None, Topics: [] }
            || await _admin.SendAsync<MetadataResponse>(new MetadataRequest { Topics = null }, 12) is not { } metadata
        )
            return false;
        var placement = new Placement(
            metadata
                .Brokers.Select(static broker => broker.NodeId)
                .Union([machine.Id])
                .Select(static id => new PlacementBroker(id)),
            from topic in metadata.Topics
            from partition in topic.Partitions
            select new PlacementPartition(new(topic.Name ?? "", partition.PartitionIndex), partition.ReplicaNodes)
        );
        if (placement.Drain(machine.Id).Count > 0)
            return false;
        foreach (var reassignment in placement.Reassignments)
            await _admin.TryReassignAsync(reassignment.Partition, [.. reassignment.To]);
        return !placement.Reassignments.Any();
    }

    /// <summary>
    /// Returns true if the broker is no voter. A successor is added first, so that three voters remain.
    /// </summary>
    private async Task<bool> TryRemoveVoterAsync()
    {
        var describe = new DescribeQuorumRequest
        {
            Topics = [new() { TopicName = "__cluster_metadata", Partitions = [new()] }],
        };
        var quorum = (await _admin.Client.CallAnyAsync<DescribeQuorumResponse>(describe, 2)).Topics[0].Partitions[0];
        if (quorum.CurrentVoters.Find(voter => voter.ReplicaId == machine.Id) is not { } leaving)
            return true;
        if (quorum.CurrentVoters.Count > 3)
            await _admin.SendAsync<RemoveRaftVoterResponse>(
                new RemoveRaftVoterRequest
                {
                    ClusterId = null,
                    VoterId = machine.Id,
                    VoterDirectoryId = leaving.ReplicaDirectoryId,
                },
                0
            );
        else if (quorum.Observers.Find(each => !site.Cluster.Removed.Contains(each.ReplicaId)) is { } successor)
            await _admin.SendAsync<AddRaftVoterResponse>(
                new AddRaftVoterRequest
                {
                    ClusterId = null,
                    TimeoutMs = 5000,
                    VoterId = successor.ReplicaId,
                    VoterDirectoryId = successor.ReplicaDirectoryId,
                },
                0
            );
        return false;
    }
}
