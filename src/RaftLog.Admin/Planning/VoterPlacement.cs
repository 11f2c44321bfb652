using RaftLog.Coordination.Metadata;

namespace RaftLog.Admin.Planning;

/// <summary>Chooses metadata voters for the CLI and the balancer, by the rule of <see cref="RackMap"/>.</summary>
/// <param name="racks">The racks of all brokers.</param>
/// <param name="candidates">The brokers to choose from. Those that are not eligible are skipped.</param>
/// <param name="hasReplicas">Returns true if a broker has any replica.</param>
internal sealed class VoterPlacement(
    RackMap racks,
    IEnumerable<PlacementBroker> candidates,
    Func<int, bool> hasReplicas
)
{
    /// <summary>An empty broker may be drained and about to leave. Seeds usually have the lowest ids.</summary>
    private IEnumerable<int> BestFirst =>
        from broker in candidates
        where broker.IsEligible
        orderby hasReplicas(broker.Id) descending, broker.Id
        select broker.Id;

    /// <summary>Picks the broker that joins the voters that stay, or null if none is eligible.</summary>
    internal int? PickSuccessor(IReadOnlyCollection<int> staying) => racks.Pick(staying, BestFirst);

    /// <summary>Finds a voter that shares a rack needlessly, and its successor.</summary>
    internal (int Leaving, int Successor)? FindImprovement(IEnumerable<int> voters) =>
        racks.FindImprovement([.. voters.OrderDescending()], BestFirst);
}
