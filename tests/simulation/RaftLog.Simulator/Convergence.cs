using RaftLog.Replication.Replicas;
using RaftLog.Simulator.Claims;
using RaftLog.Simulator.Outages;

namespace RaftLog.Simulator;

/// <summary>
/// Reports what a healed cluster still lacks: a leader, an acknowledgement, a finished reassignment or equal replicas.
/// </summary>
internal sealed class Convergence(
    Swarm swarm,
    List<Node> machines,
    List<RaftGroupId> groups,
    Clients clients,
    LostMembers lost,
    Invariants invariants,
    Reassignments reassignments,
    HashSet<int> unrecoverable
)
{
    /// <summary>Empty for a group that has no log left.</summary>
    internal string LeaderOf(int group) =>
        unrecoverable.Contains(group) ? ""
        : clients.Leader(group) is { } leader ? $"{leader.Id} in term {leader.Partitions[group].Replica.Node.Term}"
        : "nobody";

    internal string Difference(long[] acknowledged)
    {
        if (machines.Find(node => !node.IsUp) is { } waiting)
            return $"node {waiting.Id} {(waiting.IsRunning ? "has no cluster yet" : "is down")}";
        for (var group = 0; group < groups.Count; group++)
        {
            if (unrecoverable.Contains(group))
                continue;
            if (clients.Leader(group) is not { } leader)
                return Leaderless(group);
            var led = leader.Partitions[group].Replica;
            var configuration = led.Node.Configuration;
            if (configuration.IsJoint)
                return $"{groups[group]} stays in a joint phase: {configuration}";
            if (reassignments.Unfinished(group, configuration) is { Length: > 0 } unfinished)
                return $"{groups[group]} {unfinished}";

            // A removed voter can still be elected. It commits its own removal and then steps down.
            if (!configuration.IsVoter(leader.Member) || led.Log.Health != ReplicaHealth.Healthy)
                return $"{groups[group]} is led by {leader.Id}, which has to hand over";

            // A broker sees freed space only at its next measurement, and tries to hand over until then.
            if (leader.Host is { AcceptsProduces: false })
                return $"{groups[group]} is led by {leader.Id}, which counts its disk as full";
            var sound = configuration.Voters.Count(voter =>
                !voter.IsWitness && (!lost.IsLost(group, voter) || lost.IsDecayed(group, voter))
            );
            if (
                Math.Min(swarm.MinInSync, configuration.SmallestVoterSet) <= sound
                && clients.AcknowledgementsOf(group) == acknowledged[group]
            )
                return $"{groups[group]} acknowledges nothing";
            if (
                machines.Find(node =>
                    !node.IsWitness && configuration.IsVoter(node.Member) && lost.IsDecayed(group, node.Member)
                )
                    is { } decayed
                && Difference(decayed, leader, group) is { Length: > 0 } behind
            )
                return $"node {decayed.Id}, which is needed though its log decays, {groups[group]} {behind}";

            // A learner can replicate from a partly corrupt leader only up to the corruption.
            var isHeldUp = lost.IsDecayed(group, leader.Member);
            var members = machines.FindAll(node =>
                !node.IsWitness
                && !lost.IsLost(group, node.Member)
                && (isHeldUp ? configuration.IsVoter(node.Member) : configuration.IsMember(node.Member))
            );
            foreach (var node in members)
            {
                if (Difference(node, leader, group) is { Length: > 0 } difference)
                    return $"node {node.Id} {groups[group]} {difference}";
            }

            if (
                machines[^1] is { IsWitness: true } witness
                && configuration.IsVoter(witness.Member)
                && !lost.IsLost(group, witness.Member)
                && witness.Replicas[group].Log.CommitIndex != led.Log.CommitIndex
            )
                return $"witness {witness.Id} {groups[group]} is at {witness.Replicas[group].Log.CommitIndex}, the leader at {led.Log.CommitIndex}";

            ReplicasAreByteEqual.Check(members, group, invariants.Committed[groups[group]]);
        }

        return "";
    }

    /// <summary>True if the node is one of several voters in every group, and has intact logs.</summary>
    internal bool CanGoOn(Node node)
    {
        for (var group = 0; group < groups.Count; group++)
        {
            if (!node.IsUp || node.IsCorruptionExpected[group] || lost.IsLost(group, node.Member))
                return false;
            var replica = node.Partitions[group].Replica;
            var configuration = replica.Node.Configuration;
            if (replica.Log.Health != ReplicaHealth.Healthy || replica.Node.IsSuspect || !replica.Node.IsVoter)
                return false;
            if (configuration.IsJoint || configuration.Voters.Count < 2)
                return false;
        }

        return true;
    }

    internal string Leaderless(int group) =>
        $"{groups[group]} has no leader: {string.Join("; ", machines.Select(node => Describe(node, group)))}";

    internal string Describe(Node node, int group)
    {
        if (!node.IsUp)
            return $"node {node.Id} is down";
        var core = node.Replicas[group].Node;
        var marks =
            $"{(core.IsSuspect ? " suspect" : "")}{(core.IsRefilling ? " refilling" : "")}{(lost.IsLost(group, node.Member) ? " lost" : "")}{(node.WasWiped ? " wiped" : "")}";
        return $"node {node.Id} {node.Replicas[group].Log.Health} {core.Role} of term {core.Term} at {core.LastIndex} of term {node.Replicas[group].Store.LastTerm}{marks} {core.Configuration}";
    }

    private static string Difference(Node node, Node leader, int group)
    {
        var (own, led) = (node.Partitions[group].Replica, leader.Partitions[group].Replica);
        if (own.Log.Health != ReplicaHealth.Healthy)
            return $"is {own.Log.Health}: {node.Errors.Last}";
        if (own.Node.LeaderId.Value != leader.Id)
            return $"follows {own.Node.LeaderId}, not {leader.Id}";
        if (own.Log.CommitIndex != led.Log.CommitIndex || own.Store.LastIndex != led.Store.LastIndex)
            return $"is at {own.Log.CommitIndex} of {own.Store.LastIndex}, the leader at {led.Log.CommitIndex} of {led.Store.LastIndex}";
        if (own.Store.LastTerm != led.Store.LastTerm)
            return $"ends in term {own.Store.LastTerm}, the leader in term {led.Store.LastTerm}";
        if (!own.Node.Configuration.Equals(led.Node.Configuration))
            return $"has {own.Node.Configuration}, the leader {led.Node.Configuration}";
        return "";
    }
}
