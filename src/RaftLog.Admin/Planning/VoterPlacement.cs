using RaftLog.Coordination.Metadata;

namespace RaftLog.Admin.Planning;

/// <summary>Chooses metadata voters for the CLI and the balancer, by the rule of <see cref="RackMap"/>.</summary>
/// <param name="racks">The racks of all brokers.</param>
/// <param name="candidates">The brokers to choose from.</param>
/// <param name="hasReplicas">Returns true if a broker has any replica.</param>
internal sealed class VoterPlacement(
    RackMap racks,
    IEnumerable<PlacementBroker> candidates,
    Func<int, bool> hasReplicas
)
{
    /// <summary>An empty broker may be drained and about to leave. Seeds usually have the lowest ids.</summary>
    private IEnumerable<int> BestFirst(Func<PlacementBroker, bool> isAllowed) =>
        from broker in candidates
        where isAllowed(broker)
        orderby broker.MayStopSoon, hasReplicas(broker.Id) descending, broker.Id
        select broker.Id;

    private IEnumerable<int> Eligible => BestFirst(static broker => broker.IsEligible);

    /// <summary>Picks the broker that joins the voters that stay, or null if none is eligible.</summary>
    internal int? PickSuccessor(IReadOnlyCollection<int> staying) => racks.Pick(staying, Eligible);

    /// <summary>For a voter that leaves in any case: an excluded successor is better than a smaller quorum.</summary>
    internal int? PickSuccessorNow(IReadOnlyCollection<int> staying) =>
        PickSuccessor(staying) ?? racks.Pick(staying, BestFirst(static broker => !broker.IsDown));

    /// <summary>Finds a voter that shares a rack needlessly, and its successor.</summary>
    internal (int Leaving, int Successor)? FindImprovement(IEnumerable<int> voters) =>
        racks.FindImprovement([.. voters.OrderDescending()], Eligible);
}
