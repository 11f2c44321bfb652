using RaftLog.Coordination.ConsumerGroups.Records;

namespace RaftLog.Coordination.ConsumerGroups.Consumer;

/// <summary>
/// Reconciles a member's current assignment with its target (KIP-848). The member first revokes the partitions outside
/// its target. Once the member has acknowledged the revocation, it receives new partitions as other members release
/// them.
/// </summary>
internal static class Reconciliation
{
    /// <summary>Computes a member's next assignment state.</summary>
    /// <param name="group">The member's group, with the latest target assignment.</param>
    /// <param name="owned">The partitions the member reports as owned; null if not reported.</param>
    /// <returns>
    /// The next state; the current state if no progress is possible yet; null if the member must rejoin.
    /// </returns>
    internal static MemberAssignment? Next(ConsumerGroup group, ConsumerMember member, PartitionSet? owned)
    {
        var current = member.Current;
        switch (current.State)
        {
            case MemberState.Stable:
                return current.Epoch == group.TargetEpoch ? current : Advance(group, member, current.Epoch, owned);
            case MemberState.UnrevokedPartitions:
                if (owned is null || owned.Overlaps(current.PendingRevocation))
                    return current;

                // Each revocation round gets a new epoch, so that stale offset commits are rejected.
                return Advance(group, member, current.Epoch + 1, owned);
            case MemberState.UnreleasedPartitions:
                return Advance(group, member, current.Epoch, owned);
            default:
                // A later release wrote a state that this release does not know. Continuing is safe only if the member
                // owns no partitions.
                return owned is { IsEmpty: true } ? Advance(group, member, group.TargetEpoch, owned) : null;
        }
    }

    /// <summary>True if other members still own all of this member's missing target partitions.</summary>
    internal static bool HasUnreleasedPartitions(ConsumerGroup group, ConsumerMember member)
    {
        foreach (var partition in member.Target.Except(member.Current.Assigned).Partitions)
        {
            if (group.IsFreeFor(member, partition))
                return false;
        }

        return true;
    }

    private static MemberAssignment Advance(ConsumerGroup group, ConsumerMember member, int epoch, PartitionSet? owned)
    {
        var current = member.Current;
        var kept = current.Assigned.Intersect(member.Target);
        var toRevoke = current.Assigned.Except(kept);
        if (!toRevoke.IsEmpty && (owned is null || owned.Overlaps(toRevoke)))
        {
            return new MemberAssignment(epoch, current.Epoch, MemberState.UnrevokedPartitions, kept, toRevoke)
            {
                Since = current.Since.Next(current.Assigned, PartitionSet.Empty, epoch),
            };
        }

        var missing = member.Target.Except(kept);
        var free = new List<TopicIdPartition>();
        foreach (var partition in missing.Partitions)
        {
            if (group.IsFreeFor(member, partition))
                free.Add(partition);
        }

        var state = free.Count < missing.Count ? MemberState.UnreleasedPartitions : MemberState.Stable;
        var gained = PartitionSet.Of(free);
        var next = new MemberAssignment(group.TargetEpoch, current.Epoch, state, kept.Union(gained), PartitionSet.Empty)
        {
            Since = current.Since.Next(kept, gained, group.TargetEpoch),
        };

        // If only PreviousEpoch would change, keep the current state: the member may still send that epoch.
        return next with { PreviousEpoch = current.PreviousEpoch } == current ? current : next;
    }
}
