using System.Collections.Immutable;
using RaftLog.Primitives;

namespace RaftLog.Storage.Node;

/// <summary>One of a cluster's initial voters.</summary>
/// <param name="Node">The voter's node id.</param>
/// <param name="NodeUuid">
/// The uuid of the voter's data directory at bootstrap. A wiped node has a new uuid and is no longer this voter.
/// </param>
public readonly record struct FormationVoter(NodeId Node, Guid NodeUuid);

/// <summary>
/// A cluster's bootstrap record: its id and the initial voters of its metadata group (ADR 0008). Immutable, with value
/// equality.
/// </summary>
/// <param name="ClusterId">The id, 22 characters.</param>
/// <param name="Voters">At least one voter, sorted by node id, without duplicates.</param>
/// <param name="IsComplete">
/// True once every voter is known to have persisted this record. Until then, its only effect is to prevent this node
/// from bootstrapping a different cluster.
/// </param>
public sealed record Formation(string ClusterId, ImmutableArray<FormationVoter> Voters, bool IsComplete)
{
    /// <summary>True if both the node id and the directory uuid match a voter.</summary>
    public bool IsVoter(NodeId node, Guid nodeUuid) => Voters.Contains(new FormationVoter(node, nodeUuid));

    /// <summary>True if both records have the same cluster id and voters, whether complete or not.</summary>
    public bool IsSameAs(Formation other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return ClusterId == other.ClusterId && Voters.SequenceEqual(other.Voters);
    }

    /// <summary>
    /// True if both records come from the bootstrap of one cluster, which the seed with the lowest id restarted after
    /// its data directory was wiped. At most one of the two records becomes complete.
    /// </summary>
    public bool CompetesWith(Formation other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return !(IsComplete && other.IsComplete)
            && Voters.Select(static v => v.Node).SequenceEqual(other.Voters.Select(static v => v.Node))
            && Voters[0] != other.Voters[0]
            && Voters.Any(other.Voters.Contains);
    }

    /// <summary>
    /// True if this record replaces a competing one. The order is arbitrary but the same on all seeds, and a complete
    /// record wins.
    /// </summary>
    public bool Supersedes(Formation other) =>
        CompetesWith(other)
        && (IsComplete, Voters[0].NodeUuid).CompareTo((other.IsComplete, other.Voters[0].NodeUuid)) > 0;

    /// <inheritdoc/>
    public bool Equals(Formation? other) => other is not null && IsSameAs(other) && IsComplete == other.IsComplete;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(ClusterId, Voters.Length, IsComplete);
}
