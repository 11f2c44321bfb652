using RaftLog.Raft;
using RaftLog.Replication.Replicas;

namespace RaftLog.Simulator.Claims;

/// <summary>
/// Decides whether a group must elect a leader without an operator: a voter holds every committed entry, and all voters
/// run or a majority has lost nothing. It shares no code with <see cref="ElectionQuorum"/>.
/// </summary>
internal sealed class GroupsWithTheirDataElect(Swarm swarm, IReadOnlyList<Node> machines, LostMembers lost)
{
    internal bool Applies(int group, CommittedPrefixesAgree committed)
    {
        var running = machines
            .Where(node => node.IsUp && node.Replicas[group].Log.Health == ReplicaHealth.Healthy)
            .ToList();

        // A replica that has lost its whole log holds nothing, even if nothing is committed yet.
        var complete = running.FindAll(node =>
            !node.IsWitness
            && node.Replicas[group] is not { Node.IsRefilling: true, Store.LastIndex.Value: 0 }
            && committed.HeldBy(node.Replicas[group]) == committed.LastIndex
        );

        // A witness only gets entries that its acknowledgement commits, even if no leader has seen that
        // acknowledgement.
        var witnessed =
            running.Find(static node => node.IsWitness) is { } witness
            && committed.Configuration.IsVoter(witness.Member)
                ? EndOf(witness.Replicas[group])
                : default;

        // A partly corrupt (decayed) log counts as intact while the other voter has good copies of the corrupt entries.
        // In memory mode, a power cut may have lost those copies.
        var hasLostCopy = swarm.MemoryGroups[group] && complete.Count < committed.Configuration.Voters.Count;
        var readable = complete.FindAll(node =>
            !node.IsBeyondRepair(group) || (lost.IsDecayed(group, node.Member) && !hasLostCopy)
        );
        if (
            !readable.Exists(node =>
                committed.Configuration.IsVoter(node.Member) && EndOf(node.Replicas[group]).CompareTo(witnessed) >= 0
            )
        )
            return false;

        // An uncommitted configuration is in force at the replicas that have it.
        var intact = running.FindAll(node =>
            !node.Replicas[group].Node.IsSuspect
            || !(swarm.MemoryGroups[group] || node.IsCorruptionExpected[group] || node.WasSuspectAfterTornWrite)
        );
        return complete
            .Select(node => node.Replicas[group].Node.Configuration)
            .Append(committed.Configuration)
            .All(configuration =>
                (AreAll(running, configuration.Voters) && AreAll(running, configuration.OutgoingVoters))
                || (
                    AreMajority(intact, configuration.Voters)
                    && (!configuration.IsJoint || AreMajority(intact, configuration.OutgoingVoters))
                )
            );
    }

    internal static (int Term, long Index) EndOf(RaftReplica replica) =>
        (replica.Store.LastTerm.Value, replica.Store.LastIndex.Value);

    private static bool AreAll(List<Node> nodes, IReadOnlyList<Member> voters) =>
        nodes.Count(node => voters.Contains(node.Member)) == voters.Count;

    private static bool AreMajority(List<Node> nodes, IReadOnlyList<Member> voters) =>
        2 * nodes.Count(node => voters.Contains(node.Member)) > voters.Count;
}
