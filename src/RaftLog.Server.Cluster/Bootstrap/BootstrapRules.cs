using System.Collections.Immutable;
using RaftLog.Primitives;
using RaftLog.Storage.Node;

namespace RaftLog.Server.Cluster.Bootstrap;

/// <summary>
/// The pull-only protocol by which seeds agree on one cluster (ADR 0008). Pure: computes one broker's next step from
/// its persisted formation and the other seeds' responses.
/// </summary>
/// <remarks>
/// <para>
/// Once all seeds are reachable and empty, the lowest seed persists a formation: a cluster id and every seed's node
/// uuid. Each other seed copies the formation if it lists that seed's current uuid. A seed marks the formation complete
/// when it sees that every voter has persisted it. No seed votes under an incomplete formation, and a seed with any
/// formation cannot help form another cluster. Therefore:
/// </para>
/// <list type="number">
/// <item>A complete formation was on every voter's disk, so it is rediscovered as long as one voter is not wiped.
/// Two wiped seeds out of three never form a second cluster.</item>
/// <item>A wiped seed has a new uuid. It is not a voter in any earlier formation, and joins as a new broker.</item>
/// <item>After a crash between any two steps, the next poll resumes from the persisted state.</item>
/// </list>
/// <para>
/// If the lowest seed is wiped while another seed is still copying its formation, it begins a second one. All seeds
/// then switch to the formation that <see cref="Formation.Supersedes"/> the other, and none completes a formation while
/// it sees a competing one.
/// </para>
/// </remarks>
internal sealed class BootstrapRules(
    NodeId self,
    Guid selfUuid,
    ImmutableArray<NodeId> seeds,
    string? wantedId,
    Func<string> newId
)
{
    /// <summary>Returns the next step.</summary>
    /// <param name="own">This broker's persisted formation, or null.</param>
    /// <param name="others">The other seeds' responses by broker id. Unreachable seeds are absent.</param>
    internal BootstrapStep Decide(Formation? own, IReadOnlyDictionary<NodeId, SeedDescription> others)
    {
        if (own is { IsComplete: true })
            return new BootstrapStep.Done(own);
        var known = others
            .Values.Where(static o => o.Formation is not null)
            .OrderByDescending(static o => o.Formation!.IsComplete)
            .ToList();
        foreach (var other in known)
        {
            if (Conflict(own, known[0], other) is { } reason)
                return new BootstrapStep.Reject(reason);
        }

        // A complete formation takes precedence: this broker joins that cluster, as an original voter or as a new
        // broker.
        if (known.Count > 0 && known[0].Formation is { IsComplete: true } complete)
            return Join(own, complete);
        if (!seeds.Contains(self))
            return new BootstrapStep.Wait($"no seed has formed a cluster yet; {DescribeReachability(others)}");
        if (own is not null && known.Find(o => o.Formation!.Supersedes(own)) is { Formation: { } winner })
            return new BootstrapStep.Persist(winner);
        if (own is not null)
            return Complete(own, others);
        return known.Count > 0 ? Adopt(known[0].Formation!, known[0].Node) : Begin(others);
    }

    private string? Conflict(Formation? own, SeedDescription first, SeedDescription other)
    {
        var formation = other.Formation!;
        if (own is not null && !own.IsSameAs(formation) && !own.CompetesWith(formation))
        {
            return $"seed {other.Node} belongs to cluster {formation.ClusterId}, and this broker took part in forming cluster {own.ClusterId}, which was never"
                + " completed. If this broker's data directory holds nothing of value, empty it: the broker then joins the other cluster.";
        }

        if (!first.Formation!.IsSameAs(formation) && !first.Formation.CompetesWith(formation))
        {
            if (first.Formation.ClusterId == formation.ClusterId)
            {
                return $"Cluster history mismatch: seeds {first.Node} and {other.Node} both have cluster id {formation.ClusterId}, but their clusters were"
                    + " bootstrapped separately. Stop the seed with the obsolete data directory, and start this broker again.";
            }

            return $"seed {first.Node} belongs to cluster {first.Formation.ClusterId} and seed {other.Node} to cluster {formation.ClusterId}."
                + " Correct cluster.seeds, or empty the data directory of the seed that is in the wrong cluster.";
        }

        if (wantedId is not null && wantedId != formation.ClusterId)
        {
            return $"cluster.id is {wantedId}, and seed {other.Node} belongs to cluster {formation.ClusterId}. Correct cluster.id or cluster.seeds.";
        }

        return null;
    }

    private BootstrapStep Join(Formation? own, Formation complete)
    {
        // A formation is completed only after every voter has persisted it. If a voter's data directory lacks the
        // formation, the directory must be an old copy.
        return own is null && complete.IsVoter(self, selfUuid)
            ? new BootstrapStep.Reject(
                $"this broker helped to form cluster {complete.ClusterId}, but its data directory has no record of that: the directory is an old copy, which must not vote."
                    + " Restore the latest state of the directory, or empty it: the broker then rejoins as a new broker."
            )
            : new BootstrapStep.Persist(complete);
    }

    private BootstrapStep Complete(Formation own, IReadOnlyDictionary<NodeId, SeedDescription> others)
    {
        var missing = new List<string>();
        foreach (var voter in own.Voters)
        {
            if (voter.Node == self)
                continue;
            if (!others.TryGetValue(voter.Node, out var other))
                missing.Add($"{voter.Node}");
            else if (other.Formation?.CompetesWith(own) ?? other.NodeUuid == voter.NodeUuid)
                missing.Add($"{voter.Node} (has not persisted it yet)");

            // A seed that has since been wiped can never persist the formation or vote, so do not wait for it.
        }

        return missing.Count == 0
            ? new BootstrapStep.Persist(own with { IsComplete = true })
            : new BootstrapStep.Wait($"completing cluster {own.ClusterId} needs seeds {string.Join(", ", missing)}");
    }

    private BootstrapStep Adopt(Formation seen, NodeId where)
    {
        if (
            !seen
                .Voters.Select(static v => v.Node.Value)
                .Order()
                .SequenceEqual(seeds.Select(static s => s.Value).Order())
        )
        {
            return new BootstrapStep.Reject(
                $"seed {where} is forming a cluster with seeds {string.Join(", ", seen.Voters.Select(static v => v.Node.Value).Order())}, and this broker's"
                    + $" cluster.seeds are {string.Join(", ", seeds.Select(static s => s.Value).Order())}. They must be the same on all seeds."
            );
        }

        return seen.IsVoter(self, selfUuid)
            ? new BootstrapStep.Persist(seen with { IsComplete = false })
            : new BootstrapStep.Wait(
                $"cluster {seen.ClusterId} is being formed with an earlier data directory of this broker; the other seeds complete it"
            );
    }

    private BootstrapStep Begin(IReadOnlyDictionary<NodeId, SeedDescription> others)
    {
        if (seeds.Any(seed => seed != self && !others.ContainsKey(seed)))
            return new BootstrapStep.Wait($"forming a cluster needs all seeds; {DescribeReachability(others)}");
        var lowest = seeds.MinBy(static s => s.Value);
        if (lowest != self)
            return new BootstrapStep.Wait($"seed {lowest} has not started the bootstrap yet");
        var voters = seeds
            .OrderBy(static s => s.Value)
            .Select(seed => new FormationVoter(seed, seed == self ? selfUuid : others[seed].NodeUuid));
        return new BootstrapStep.Persist(new Formation(wantedId ?? newId(), [.. voters], IsComplete: false));
    }

    private string DescribeReachability(IReadOnlyDictionary<NodeId, SeedDescription> others)
    {
        var missing = seeds.Where(seed => seed != self && !others.ContainsKey(seed)).ToList();
        return missing.Count == 0 ? "all seeds are reachable" : $"unreachable: {string.Join(", ", missing)}";
    }
}
