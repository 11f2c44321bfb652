using RaftLog.Raft;

namespace RaftLog.Simulator;

/// <summary>
/// Tracks replicas that have lost flushed data but are still members. Durability requires a majority of intact disks,
/// so faults may hit only a minority of any active voter set. Within that limit, no acknowledged write may ever be
/// lost.
/// </summary>
/// <remarks>
/// A group of one or two voters cannot spare any voter. Its logs may instead "decay": single entries become corrupt,
/// provided that the tail is intact and no other replica needs them. The replica keeps voting and appending, and the
/// group stays available (docs/operating/corruption.md).
/// </remarks>
/// <param name="nodes">The data nodes.</param>
/// <param name="witness">The witness node, or null.</param>
/// <param name="groups">The number of groups.</param>
/// <param name="firstVoters">The initial voters.</param>
internal sealed class LostMembers(
    IReadOnlyList<Node> nodes,
    Node? witness,
    int groups,
    IReadOnlyList<Member> firstVoters
)
{
    private readonly HashSet<(int Group, Member Member)> _lost = [];
    private readonly HashSet<(int Group, Member Member)> _decayed = [];
    private readonly Dictionary<(int Node, int Group), RaftConfiguration[]> _lastSeen = [];

    internal bool IsLost(int group, Member member) => _lost.Contains((group, member));

    /// <summary>True for a partly corrupt member that must keep running because its group needs it.</summary>
    internal bool IsDecayed(int group, Member member) => _decayed.Contains((group, member));

    /// <summary>Called with the group when a replica that it still needs becomes partly corrupt.</summary>
    internal Action<int>? Decayed { get; set; }

    /// <summary>
    /// True for a group that may have forgotten the last batch of a producer together with its records.
    /// </summary>
    internal bool MayForgetProducers(int group) => _decayed.Any(each => each.Group == group);

    /// <summary>Saves a node's active configurations when it goes down, because they still count.</summary>
    internal void Remember(Node node)
    {
        for (var i = 0; i < node.Partitions.Length; i++)
            _lastSeen[(node.Id, i)] = InForce(node.Partitions[i].Replica.Node);
    }

    internal bool MayLose(Node node)
    {
        // If all seed brokers were wiped, they would form a new cluster (ADR 0008).
        if (
            node.KeptFormation() is { IsComplete: true }
            && !nodes.Any(other => other != node && other.IsSeed && other.KeptFormation() is not null)
        )
            return false;
        for (var group = 0; group < groups; group++)
        {
            if (!MayLose(node, group))
                return false;
        }

        return true;
    }

    /// <param name="node">The node that is to lose its replica.</param>
    /// <param name="group">The group.</param>
    /// <param name="isRefilled">
    /// True when a leader will refill the replica under its old identity, which a group of two voters survives too.
    /// </param>
    internal bool MayLose(Node node, int group, bool isRefilled = false)
    {
        // With a witness in the quorum, the newest entries may exist on only one replica (ADR 0012).
        if (witness is not null && node != witness && !HasCopyOfAll(group, except: node))
            return false;
        foreach (var each in nodes)
        {
            var inForce = each.IsUp
                ? InForce(each.Partitions[group].Replica.Node)
                : _lastSeen.GetValueOrDefault((each.Id, group));
            if (inForce is null && !Survives(firstVoters))
                return false;
            if (inForce is not null && !inForce.All(c => Survives(c.Voters) && Survives(c.OutgoingVoters)))
                return false;
        }

        return true;

        bool Survives(IReadOnlyList<Member> voters)
        {
            var lost = voters.Count(voter => voter == node.Member || IsLost(group, voter));
            return lost <= (voters.Count - 1) / 2
                || (isRefilled && voters.Count == 2 && !voters.Any(voter => IsLost(group, voter)));
        }
    }

    /// <summary>
    /// True if the group has one or two voters, none is lost, and any other voter is durable up to the index.
    /// </summary>
    internal bool MayDecay(Node node, int group, LogIndex index)
    {
        var isVoter = false;
        foreach (var each in nodes)
        {
            var inForce = each.IsUp
                ? InForce(each.Partitions[group].Replica.Node)
                : _lastSeen.GetValueOrDefault((each.Id, group));
            foreach (var configuration in inForce ?? [RaftConfiguration.Create(firstVoters)])
            {
                if (
                    configuration.IsJoint
                    || configuration.Voters.Count > 2
                    || configuration.Voters.Any(voter => voter.IsWitness || IsLost(group, voter))
                )
                    return false;
                isVoter |= configuration.Voters.Contains(node.Member);
                if (!configuration.Voters.All(voter => nodes[voter.Node.Value - 1].DurableIndex(group) >= index))
                    return false;
            }
        }

        return isVoter;
    }

    internal void Decay(Node node, int group)
    {
        Lose(node, group);
        _decayed.Add((group, node.Member));
        Decayed?.Invoke(group);
    }

    internal void Lose(Node node)
    {
        for (var group = 0; group < groups; group++)
            Lose(node, group);
    }

    /// <summary>Counts a replica as intact again, after its leader has durably refilled it.</summary>
    internal void Refilled(Node node, int group) => _lost.Remove((group, node.Member));

    internal void Lose(Node node, int group) => _lost.Add((group, node.Member));

    internal bool LeavesMajority(int group, IReadOnlyList<Member> voters) =>
        voters.Count(voter => IsLost(group, voter)) <= (voters.Count - 1) / 2;

    /// <summary>
    /// Returns a replica's current configuration, and the committed one that it reverts to after truncation.
    /// </summary>
    private static RaftConfiguration[] InForce(RaftNode core) => [core.Configuration, core.CommittedConfiguration];

    /// <summary>True if a replica that is eligible to lead has every entry that the witness has.</summary>
    private bool HasCopyOfAll(int group, Node except)
    {
        var (term, index) = witness!.DurableEnd(group);
        return nodes.Any(node =>
            node != except
            && !IsLost(group, node.Member)
            && IsVoter(node, group)
            && node.DurableEnd(group) is var end
            && (end.Term > term || (end.Term == term && end.Index >= index))
        );
    }

    private bool IsVoter(Node node, int group) =>
        node.IsUp
            ? node.Replicas[group].Node.IsVoter
            : _lastSeen.GetValueOrDefault((node.Id, group))?[0].IsVoter(node.Member) ?? false;
}
