using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Replication.Partitions;

/// <summary>The leader's next step in a reassignment.</summary>
/// <param name="Kind">The type of step.</param>
/// <param name="Change">For <see cref="ReassignmentStepKind.Change"/>: the change to propose.</param>
internal readonly record struct ReassignmentStep(ReassignmentStepKind Kind, RaftConfigurationChange? Change = null)
{
    /// <summary>
    /// The unhealthy voters that the step waits for, because the group would have no quorum without them. Null if the
    /// step is not waiting for a quorum.
    /// </summary>
    internal IReadOnlyList<Member>? AwaitedVoters { get; init; }

    /// <summary>
    /// Chooses the next step from a committed, non-joint configuration. New members join as learners. Once all have
    /// caught up, voters are added and removed in one joint change. A departing leader transfers leadership, and the
    /// new leader then removes the old leader.
    /// </summary>
    /// <remarks>
    /// A group that lacks a usable witness gets its new witness first, because a witness catches up at once (ADR 0012),
    /// while full replicas may take hours. Otherwise the witness is replaced together with the replicas, because the
    /// new witness may be in the rack of a departing replica. If the witness is assigned to a broker with a full
    /// replica, that replica stays until its replacements have caught up.
    /// </remarks>
    /// <param name="current">The active configuration.</param>
    /// <param name="target">The target voters; null cancels the reassignment and removes the learners.</param>
    /// <param name="isCaughtUp">Whether a learner has caught up.</param>
    /// <param name="isHealthy">
    /// Whether the new voters may depend on a member; null for all. A step that would leave them without a quorum
    /// waits.
    /// </param>
    /// <param name="isUnavailable">Whether a member is known to be down, or lags on a full disk; null for none.</param>
    /// <param name="replicaCount">
    /// The smaller of the old and new replication factors. A group with fewer voting replicas promotes each new replica
    /// as soon as it has caught up, so that a broker that stays down does not keep the others out of the ISR.
    /// </param>
    internal static ReassignmentStep Next(
        RaftConfiguration current,
        IReadOnlyList<Member>? target,
        Member self,
        Func<Member, bool> isCaughtUp,
        Func<Member, bool>? isHealthy = null,
        Func<Member, bool>? isUnavailable = null,
        int replicaCount = 0
    )
    {
        bool IsHealthy(Member member) => member == self || isHealthy?.Invoke(member) != false;
        var step = Plan(current, target, self, isCaughtUp, isUnavailable ?? (static _ => false), replicaCount);
        if (step.Change?.KeepsQuorum(current, IsHealthy) == false)
            return new(ReassignmentStepKind.CatchUp)
            {
                AwaitedVoters = [.. (step.Change.TargetFrom(current)?.Voters ?? []).Where(voter => !IsHealthy(voter))],
            };

        // The Raft core makes the same check before it transfers the leadership.
        if (step.Kind != ReassignmentStepKind.HandOver)
            return step;
        var result = ElectionQuorum.Evaluate(current, voter =>
            IsHealthy(voter) ? VoterState.Clean : VoterState.Unavailable
        );
        return result == QuorumResult.Complete
            ? step
            : step with
            {
                AwaitedVoters = [.. current.Voters.Where(voter => !IsHealthy(voter))],
            };
    }

    private static ReassignmentStep Plan(
        RaftConfiguration current,
        IReadOnlyList<Member>? target,
        Member self,
        Func<Member, bool> isCaughtUp,
        Func<Member, bool> isUnavailable,
        int replicaCount
    )
    {
        if (target is null)
            return current.Learners.Count == 0
                ? new(ReassignmentStepKind.Done)
                : Propose(remove: [.. current.Learners.Select(m => m.Node)]);

        if (
            !CanKeepWitness(current, target, isUnavailable) && PlanWitnessStep(current, target, isCaughtUp) is { } first
        )
            return first;

        // Remove a member with an outdated UUID (a wiped disk, or a witness becoming a full replica) before adding it
        // with its new UUID.
        var wrong = current
            .AllMembers()
            .Where(m =>
                target.Any(t => t.Node == m.Node && t != m && !IsDemotion(m, t))
                || (current.Learners.Contains(m) && !target.Contains(m))
            )
            .Where(m => m != self)
            .ToList();
        if (wrong.Count > 0 && current.Voters.Any(v => !wrong.Contains(v)))
            return Remove(current, target, wrong, isUnavailable);
        var newcomers = target.Where(t => current.Find(t.Node) is null).ToList();
        if (newcomers.Count > 0)
            return Propose(addLearners: newcomers);

        // Only learners with the target UUID are promoted. If the target has this leader under a new UUID, that member
        // is added later, once the leader has left the group.
        var entering = target.Where(t => !current.Voters.Contains(t) && current.Find(t.Node) == t).ToList();
        if (!entering.TrueForAll(m => isCaughtUp(m)))
        {
            var missing = replicaCount - current.SmallestVoterSet;
            var ready = entering.Where(m => !m.IsWitness && isCaughtUp(m)).Take(missing).ToList();
            return ready.Count > 0 ? Propose(addVoters: ready) : new(ReassignmentStepKind.CatchUp);
        }

        var leaving = current.Voters.Where(v => v != self && !target.Contains(v)).Select(v => v.Node).ToList();
        if (entering.Count > 0 || leaving.Count > 0)
            return Propose(remove: leaving, addVoters: entering);
        return target.Contains(self) ? new(ReassignmentStepKind.Done) : new(ReassignmentStepKind.HandOver);
    }

    /// <summary>
    /// True if full replicas are being added, and the current witness can vote until they have caught up.
    /// </summary>
    private static bool CanKeepWitness(
        RaftConfiguration current,
        IReadOnlyList<Member> target,
        Func<Member, bool> isUnavailable
    ) =>
        target.Any(t => !t.IsWitness && current.Voters.All(v => v.Node != t.Node))
        && current.Voters.Any(v => v.IsWitness && !isUnavailable(v) && target.All(t => t.Node != v.Node));

    /// <summary>
    /// Returns the next step in adding a new witness and removing the old witness; null if none is needed or possible
    /// yet.
    /// </summary>
    private static ReassignmentStep? PlanWitnessStep(
        RaftConfiguration current,
        IReadOnlyList<Member> target,
        Func<Member, bool> isCaughtUp
    )
    {
        // An odd number of full replicas needs no witness, and adding one would make the voter count even.
        if (current.Voters.Count(static v => !v.IsWitness) % 2 == 1)
            return null;
        foreach (var witness in target)
        {
            if (!witness.IsWitness || current.Voters.Contains(witness))
                continue;
            if (current.Find(witness.Node) is not { } present)
                return Propose(addLearners: [witness]);
            if (present != witness)
                return null;
            return isCaughtUp(witness)
                ? Propose(
                    remove: [.. current.Voters.Where(static v => v.IsWitness).Select(static v => v.Node)],
                    addVoters: [witness]
                )
                : new(ReassignmentStepKind.CatchUp);
        }

        return null;
    }

    /// <summary>
    /// Removes members. If the remaining voters would have no quorum, also removes unavailable voters that are not in
    /// the target. With two full replicas and a witness, that extra removal is needed as soon as one full replica is
    /// lost.
    /// </summary>
    private static ReassignmentStep Remove(
        RaftConfiguration current,
        IReadOnlyList<Member> target,
        List<Member> leaving,
        Func<Member, bool> isUnavailable
    )
    {
        var change = new RaftConfigurationChange { Remove = [.. leaving.Select(m => m.Node)] };
        return change.KeepsQuorum(current, voter => !isUnavailable(voter))
            ? new(ReassignmentStepKind.Change, change)
            : Propose(
                remove:
                [
                    .. leaving
                        .Union(current.Voters.Where(v => !target.Contains(v) && isUnavailable(v)))
                        .Select(m => m.Node),
                ]
            );
    }

    private static bool IsDemotion(Member present, Member wanted) => wanted.IsWitness && !present.IsWitness;

    private static ReassignmentStep Propose(
        IReadOnlyList<NodeId>? remove = null,
        IReadOnlyList<Member>? addLearners = null,
        IReadOnlyList<Member>? addVoters = null
    ) =>
        new(
            ReassignmentStepKind.Change,
            new RaftConfigurationChange
            {
                Remove = remove ?? [],
                AddLearners = addLearners ?? [],
                AddVoters = addVoters ?? [],
            }
        );
}
