using RaftLog.Storage.Node;

namespace RaftLog.Simulator.Claims;

/// <summary>
/// Despite faults during bootstrap and later wipes, all active nodes use one cluster id and one set of initial voters.
/// Before any node used them, every voter that has not been wiped since had them on disk.
/// </summary>
internal sealed class OneClusterIsFormed(IReadOnlyList<Node> nodes)
{
    private Formation? _formed;

    /// <returns>True if this node is the first to use the cluster's formation.</returns>
    internal bool Formed(Node node, Formation formation)
    {
        if (_formed is not null)
        {
            if (_formed.IsSameAs(formation))
                return false;
            throw new ViolationException(
                nameof(OneClusterIsFormed),
                $"node {node.Id} acts in {Describe(formation)}, others in {Describe(_formed)}"
            );
        }

        foreach (var each in nodes)
        {
            if (
                !formation.IsVoter(each.Member.Node, each.Member.ReplicaUuid)
                || each.KeptFormation()?.IsSameAs(formation) == true
            )
                continue;
            throw new ViolationException(
                nameof(OneClusterIsFormed),
                $"node {node.Id} acts in {Describe(formation)}, which node {each.Id} does not keep"
            );
        }

        _formed = formation;
        return true;
    }

    private static string Describe(Formation formation) =>
        $"{formation.ClusterId} of {string.Join(", ", formation.Voters)}";
}
