using System.Collections.Immutable;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Server.Cluster.Controller;

/// <summary>
/// Chooses the metadata group's next membership change, one step at a time, until every registered broker is a member
/// and the intended brokers are voters. Has no side effects.
/// </summary>
internal static class MetadataMembership
{
    /// <summary>Returns the next change, or null if none is needed or currently possible.</summary>
    /// <param name="current">The group's configuration.</param>
    /// <param name="image">The committed metadata, with the registered brokers and intended voters.</param>
    /// <param name="members">The leader's view of each member's progress.</param>
    internal static RaftConfigurationChange? NextChange(
        RaftConfiguration current,
        MetadataImage image,
        IReadOnlyList<PeerProgress> members,
        NodeId self
    )
    {
        if (current.IsJoint)
            return null;
        RaftConfigurationChange?[] due =
        [
            .. RemoveReplaced(current, image, self),
            .. RemoveUnregistered(current, image, self),
            AddUnlisted(current, image),
            Promote(current, image, members),
            .. Demote(current, image, self),
        ];

        // Skip changes that would lose the quorum, instead of waiting for them. A later change in the list may add the
        // voters that a skipped change needs.
        return Array.Find(due, change => change?.KeepsQuorum(current, IsAvailable) == true);

        // A dead voter looks healthy for up to an election timeout, so also require the voter to have the whole log.
        // That proves that the voter was alive after the change was requested.
        bool IsAvailable(Member voter) =>
            members.Any(m =>
                m.Member == voter && m.IsHealthy && m.MatchIndex >= members.Max(static other => other.MatchIndex)
            );
    }

    /// <summary>
    /// Returns the intended voters, without those that were unregistered while they had no vote, as after a metadata
    /// recovery. Waiting for such a broker would keep the other intended voters from being promoted.
    /// </summary>
    internal static ImmutableSortedSet<int> RemainingVoters(RaftConfiguration current, MetadataImage image) =>
        [
            .. image.MetadataVoters.Where(id =>
                image.Brokers.ContainsKey(id) || (current.Find(new NodeId(id)) is { } member && current.IsVoter(member))
            ),
        ];

    /// <summary>
    /// Removes members whose broker has registered with a new data directory. The old member is removed first, in a
    /// separate change, so that the new member inherits none of the old member's acknowledgements.
    /// </summary>
    private static IEnumerable<RaftConfigurationChange> RemoveReplaced(
        RaftConfiguration current,
        MetadataImage image,
        NodeId self
    ) =>
        current
            .AllMembers()
            .Where(member =>
                member.Node != self
                && image.TryGetBroker(member.Node, out var broker)
                && broker.NodeUuid != member.ReplicaUuid
            )
            .Select(Without);

    /// <summary>
    /// Removes unregistered brokers. Intended voters are kept, because they may not have registered yet.
    /// </summary>
    private static IEnumerable<RaftConfigurationChange> RemoveUnregistered(
        RaftConfiguration current,
        MetadataImage image,
        NodeId self
    ) =>
        current
            .AllMembers()
            .Where(member =>
                member.Node != self
                && !image.TryGetBroker(member.Node, out _)
                && !image.MetadataVoters.Contains(member.Node.Value)
            )
            .Select(Without);

    private static RaftConfigurationChange? AddUnlisted(RaftConfiguration current, MetadataImage image)
    {
        var unlisted = image
            .Brokers.Values.Where(broker => current.Find(broker.Id) is null)
            .Select(static b => new Member(b.Id, b.NodeUuid))
            .ToList();
        return unlisted.Count == 0 ? null : new RaftConfigurationChange { AddLearners = unlisted };
    }

    /// <summary>
    /// Promotes in-sync learners in one change; a lagging voter would make the majority harder to reach. Keeps the
    /// voter count odd while more voters are expected, because two voters are less available than one: losing either
    /// stops the group.
    /// </summary>
    private static RaftConfigurationChange? Promote(
        RaftConfiguration current,
        MetadataImage image,
        IReadOnlyList<PeerProgress> members
    )
    {
        var ready = current
            .Learners.Where(learner =>
                IsWanted(learner) && members.Any(m => m.Member == learner && m.IsActive && m.IsInSync)
            )
            .ToList();
        var voters = current.Voters.Count(IsWanted) + ready.Count;
        if (ready.Count > 0 && voters % 2 == 0 && voters < image.MetadataVoters.Count)
            ready.RemoveAt(ready.Count - 1);
        return ready.Count == 0 ? null : new RaftConfigurationChange { AddVoters = ready };

        bool IsWanted(Member member) => image.MetadataVoters.Contains(member.Node.Value);
    }

    /// <summary>
    /// Demotes unwanted voters to learners, once an intended voter other than the leader is voting, or if the leader is
    /// the only intended voter.
    /// </summary>
    private static IEnumerable<RaftConfigurationChange> Demote(
        RaftConfiguration current,
        MetadataImage image,
        NodeId self
    ) =>
        current.Voters.Any(voter => image.MetadataVoters.Contains(voter.Node.Value) && voter.Node != self)
        || image.MetadataVoters.SetEquals([self.Value])
            ? current
                .Voters.Where(voter => !image.MetadataVoters.Contains(voter.Node.Value))
                .Select(static voter => Without(voter) with { AddLearners = [voter] })
            : [];

    private static RaftConfigurationChange Without(Member member) => new() { Remove = [member.Node] };
}
