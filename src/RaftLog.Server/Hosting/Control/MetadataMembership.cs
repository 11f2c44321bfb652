using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Server.Hosting.Control;

/// <summary>
/// Decides which change of members the metadata group's leader makes next, until every registered broker has the log and the intended ones vote. One
/// step at a time; pure.
/// </summary>
internal static class MetadataMembership
{
    /// <summary>The next change; null when all is as it should be, or has to wait.</summary>
    /// <param name="current">The group's configuration.</param>
    /// <param name="image">The committed metadata: who is registered, and who is to vote.</param>
    /// <param name="members">What the leader knows of the members.</param>
    /// <param name="self">The leader.</param>
    internal static RaftConfigurationChange? NextChange(
        RaftConfiguration current, MetadataImage image, IReadOnlyList<PeerProgress> members, NodeId self)
    {
        if (current.IsJoint) return null;
        RaftConfigurationChange?[] due =
        [
            .. RemoveReplaced(current, image, self), .. RemoveUnregistered(current, image, self), AddUnlisted(current, image),
            Promote(current, image, members), .. Demote(current, image, self),
        ];

        // A change that would cost the quorum waits, and must not hold up the later ones: they may bring the voters that it waits for.
        return Array.Find(due, change => change?.KeepsQuorum(current, IsAvailable) == true);

        // A dead voter looks healthy for up to an election timeout. A voter that has the whole log was alive after the change was requested.
        bool IsAvailable(Member voter) => members.Any(m => m.Member == voter && m.IsHealthy && m.MatchIndex >= members.Max(static other => other.MatchIndex));
    }

    /// <summary>
    /// A broker that is registered with another data directory than the one that is a member: the old one will not come back. It goes first, by
    /// a change of its own, so that no acknowledgement passes from the old to the new.
    /// </summary>
    private static IEnumerable<RaftConfigurationChange> RemoveReplaced(RaftConfiguration current, MetadataImage image, NodeId self) => current.AllMembers()
        .Where(member => member.Node != self && image.TryGetBroker(member.Node, out var broker) && broker.NodeUuid != member.ReplicaUuid)
        .Select(Without);

    /// <summary>A broker that was unregistered; a voter that never registered may still be on its way.</summary>
    private static IEnumerable<RaftConfigurationChange> RemoveUnregistered(RaftConfiguration current, MetadataImage image, NodeId self) => current.AllMembers()
        .Where(member => member.Node != self && !image.TryGetBroker(member.Node, out _) && !image.MetadataVoters.Contains(member.Node.Value))
        .Select(Without);

    private static RaftConfigurationChange? AddUnlisted(RaftConfiguration current, MetadataImage image)
    {
        var unlisted = image.Brokers.Values.Where(broker => current.Find(broker.Id) is null).Select(static b => new Member(b.Id, b.NodeUuid)).ToList();
        return unlisted.Count == 0 ? null : new RaftConfigurationChange { AddLearners = unlisted };
    }

    /// <summary>
    /// Only learners that keep up become voters: one that does not would take a vote away from the majority. They do so together, and in a
    /// number that leaves the voters odd as long as others are awaited: two voters stop when either is lost, one only when it is lost itself.
    /// </summary>
    private static RaftConfigurationChange? Promote(RaftConfiguration current, MetadataImage image, IReadOnlyList<PeerProgress> members)
    {
        var ready = current.Learners.Where(learner => IsWanted(learner) && members.Any(m => m.Member == learner && m.IsActive && m.IsInSync)).ToList();
        var voters = current.Voters.Count(IsWanted) + ready.Count;
        if (ready.Count > 0 && voters % 2 == 0 && voters < image.MetadataVoters.Count) ready.RemoveAt(ready.Count - 1);
        return ready.Count == 0 ? null : new RaftConfigurationChange { AddVoters = ready };

        bool IsWanted(Member member) => image.MetadataVoters.Contains(member.Node.Value);
    }

    /// <summary>A voter that should not vote becomes a learner, once an intended voter votes.</summary>
    private static IEnumerable<RaftConfigurationChange> Demote(RaftConfiguration current, MetadataImage image, NodeId self) =>
        current.Voters.Any(voter => image.MetadataVoters.Contains(voter.Node.Value) && voter.Node != self)
            ? current.Voters.Where(voter => !image.MetadataVoters.Contains(voter.Node.Value)).Select(static voter => Without(voter) with { AddLearners = [voter] })
            : [];

    private static RaftConfigurationChange Without(Member member) => new() { Remove = [member.Node] };
}
