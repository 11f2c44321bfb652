using System.Collections.Immutable;
using RaftLog.Primitives;

namespace RaftLog.Coordination.Metadata;

/// <summary>
/// A partition's Raft group: its initial voters, its assignment, and the state its leader last reported. Immutable.
/// </summary>
/// <remarks>
/// The group's Raft configuration determines the actual voters. <see cref="Assignment"/> is the desired replica set,
/// <see cref="Target"/> the goal of a reassignment in progress, and <see cref="State"/> the reported state. They
/// converge when the reassignment completes.
/// <list type="number">
/// <item><see cref="Assignment"/> is never empty; it and <see cref="Target"/> list a broker at most once.</item>
/// <item>
/// A witness (ADR 0012) is the last element of <see cref="Assignment"/> and <see cref="Target"/>, and never the only
/// element.
/// </item>
/// <item>The leader epoch of <see cref="State"/> never decreases, and each epoch has one leader.</item>
/// </list>
/// </remarks>
/// <param name="Index">The zero-based partition index.</param>
/// <param name="InitialVoters">The voters it was created with, preferred leader first; never empty.</param>
public sealed record PartitionImage(int Index, ImmutableArray<ReplicaIdentity> InitialVoters)
{
    /// <summary>
    /// The assigned replicas, preferred leader first. Set at creation and by each completed reassignment.
    /// </summary>
    public ImmutableArray<ReplicaIdentity> Assignment { get; init; } = InitialVoters;

    /// <summary>
    /// The target of the reassignment in progress, preferred leader first; empty if there is none. Equals
    /// <see cref="Assignment"/> while a cancelled reassignment is rolled back.
    /// </summary>
    public ImmutableArray<ReplicaIdentity> Target { get; init; } = [];

    /// <summary>The state that the leader last reported; a leaderless state before the first report.</summary>
    public ReportedState State { get; init; } = ReportedState.Initial(InitialVoters);

    /// <summary>The replica chosen by the last unclean election; null if there has been none.</summary>
    public PartitionSurvivor? Survivor { get; init; }

    /// <summary>
    /// The voters that a replica assumes until its log contains a Raft configuration. These are the initial voters or,
    /// after an unclean election, only the surviving replica.
    /// </summary>
    public ImmutableArray<ReplicaIdentity> FirstVoters => Survivor is { } survivor ? [survivor.Replica] : InitialVoters;

    /// <summary>The leader last reported; <see cref="NodeId.None"/> before the first report.</summary>
    public NodeId Leader => State.Leader;

    /// <summary>The epoch of <see cref="Leader"/>; -1 before the first report.</summary>
    public Term LeaderEpoch => State.LeaderEpoch;

    /// <summary>True while a reassignment, including a witness change or a rollback, is in progress.</summary>
    public bool HasTarget => !Target.IsEmpty;

    /// <summary>The target during a reassignment, and otherwise the assignment.</summary>
    public ImmutableArray<ReplicaIdentity> Wanted => HasTarget ? Target : Assignment;

    /// <summary>During a reassignment, the smaller of the old and new replication factors; otherwise 0.</summary>
    public int ReassignmentReplicaCount => Math.Min(Assignment.CopyCount(), Target.CopyCount());

    /// <summary>
    /// True while data replicas are being reassigned. Clients see only these reassignments, not witness changes.
    /// </summary>
    public bool IsReassigning =>
        HasTarget && !(Target.Copies().SequenceEqual(Assignment.Copies()) && HasCopiesOf(Assignment));

    /// <summary>
    /// True during a reassignment to other brokers. A rollback and the refill of a lost replica cannot be cancelled,
    /// because their target already is the assigned brokers.
    /// </summary>
    public bool CanCancelReassignment => HasTarget && !Nodes(Target).SequenceEqual(Nodes(Assignment));

    /// <summary>
    /// True if the number of voters is even because no broker was available for a witness. Losing half of the voters
    /// takes the partition offline.
    /// </summary>
    public bool LacksWitness => Assignment.Length % 2 == 0;

    /// <summary>The preferred leader: the first assigned replica.</summary>
    public NodeId PreferredLeader => Assignment[0].Node;

    /// <summary>
    /// The replica list that clients see: the desired replicas in order, then any that a reassignment has yet to
    /// remove. Lists each broker once, includes the leader and excludes witnesses.
    /// </summary>
    public ImmutableArray<NodeId> Replicas
    {
        get
        {
            if (!HasTarget && State.Learners.IsEmpty && ContainsAll(Assignment, State.Voters))
                return Nodes(Assignment);
            return
            [
                .. Nodes(Target)
                    .Concat(Nodes(Assignment))
                    .Concat(Nodes(State.Voters))
                    .Concat(Nodes(State.Learners))
                    .Distinct(),
            ];
        }
    }

    /// <summary>
    /// The brokers that the current reassignment adds (ListPartitionReassignments); empty if there is none.
    /// </summary>
    public ImmutableArray<NodeId> Adding => [.. Nodes(Target).Except(Nodes(Assignment))];

    /// <summary>The brokers that the current reassignment removes; empty if there is none.</summary>
    public ImmutableArray<NodeId> Removing => HasTarget ? [.. Replicas.Except(Nodes(Target))] : [];

    /// <summary>
    /// True when the group's reported configuration is exactly <paramref name="replicas"/>, all of them voters.
    /// </summary>
    public bool HasExactVoters(ImmutableArray<ReplicaIdentity> replicas) =>
        State.Learners.IsEmpty && State.Voters.Length == replicas.Length && ContainsAll(replicas, State.Voters);

    /// <summary>
    /// True if the replica is in the assignment, the target, or the last reported committed configuration. A replica
    /// may be deleted only if this is false and the leader has reported at least once (ADR 0008).
    /// </summary>
    public bool IsPlacedOn(ReplicaIdentity replica) =>
        Assignment.Contains(replica)
        || Target.Contains(replica)
        || State.Voters.Contains(replica)
        || State.Learners.Contains(replica);

    /// <summary>True when this broker has, or is to have, a replica or a witness.</summary>
    public bool HasReplicaOn(NodeId node) =>
        Assignment.Concat(Target).Concat(State.Voters).Concat(State.Learners).Any(replica => replica.Node == node);

    private bool HasCopiesOf(ImmutableArray<ReplicaIdentity> replicas)
    {
        var copies = State.Voters.Copies();
        return State.Learners.CopyCount() == 0
            && copies.Length == replicas.CopyCount()
            && ContainsAll(replicas, copies);
    }

    private static bool ContainsAll(ImmutableArray<ReplicaIdentity> all, ImmutableArray<ReplicaIdentity> some)
    {
        foreach (var replica in some)
        {
            if (!all.Contains(replica))
                return false;
        }

        return true;
    }

    private static ImmutableArray<NodeId> Nodes(ImmutableArray<ReplicaIdentity> replicas) =>
        ImmutableArray.CreateRange(replicas.Copies(), static replica => replica.Node);
}
