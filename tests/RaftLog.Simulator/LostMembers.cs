using RaftLog.Raft;

namespace RaftLog.Simulator;

/// <summary>
/// Which replicas have lost flushed bytes, or all of them, and stay members until they are replaced. What is promised
/// takes a majority of sound disks, so no more than a minority of any voters in force may lose theirs; then nothing
/// acknowledged may be lost, however often.
/// </summary>
/// <remarks>
/// A group of one or two voters has no minority to spare. There a log may decay in places, as long as its end is sound
/// and nobody else needs those places: its replica goes on voting and storing, and the group goes on
/// (docs/operating/corruption.md).
/// </remarks>
/// <param name="nodes">The machines with copies.</param>
/// <param name="witness">The machine with witnesses; null when there is none.</param>
/// <param name="groups">How many groups there are.</param>
/// <param name="firstVoters">Who votes at first.</param>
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

    /// <summary>True for a lost member that is needed all the same, and has to go on.</summary>
    internal bool IsDecayed(int group, Member member) => _decayed.Contains((group, member));

    /// <summary>Told of a group whose replica decays and is needed all the same.</summary>
    internal Action<int>? Decayed { get; set; }

    /// <summary>
    /// True for a group that may have forgotten the last batch of a producer together with its records.
    /// </summary>
    internal bool MayForgetProducers(int group) => _decayed.Any(each => each.Group == group);

    /// <summary>Called when a node goes down: what it had in force still counts.</summary>
    internal void Remember(Node node)
    {
        for (var i = 0; i < node.Partitions.Length; i++)
            _lastSeen[(node.Id, i)] = InForce(node.Partitions[i].Replica.Node);
    }

    internal bool MayLose(Node node)
    {
        // Seeds that are all wiped know of no cluster, and form another one (ADR 0008).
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
        // While a witness counts, one copy alone may have the newest entries (ADR 0012).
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
    /// True when the voters are one or two, none of which is lost, and the other one durably holds everything up to an
    /// index.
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

    /// <summary>Its leader has filled it again, durably: it is as good as any other, and counts.</summary>
    internal void Refilled(Node node, int group) => _lost.Remove((group, node.Member));

    internal void Lose(Node node, int group) => _lost.Add((group, node.Member));

    internal bool LeavesMajority(int group, IReadOnlyList<Member> voters) =>
        voters.Count(voter => IsLost(group, voter)) <= (voters.Count - 1) / 2;

    /// <summary>What a replica goes by, and what it goes back to if it loses what is not committed yet.</summary>
    private static RaftConfiguration[] InForce(RaftNode core) => [core.Configuration, core.CommittedConfiguration];

    /// <summary>True when a copy that may lead has everything that the witness knows of.</summary>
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
