namespace RaftLog.Simulator.Claims;

/// <summary>
/// A phase after recovery: a leader's disk hangs. Every group that has enough other replicas must get another leader
/// and keep acknowledging records.
/// </summary>
internal sealed class HungDisksAreBypassed(World world, Swarm swarm, List<Node> nodes, Clients clients)
{
    private const int HandoverMaxMs = 15_000;
    private const int AcknowledgementMaxMs = 3000;

    /// <param name="isIntact">True if a node is a voter with an intact log in every group.</param>
    /// <param name="runUntil">Runs until a condition holds or a timeout in ms expires; false on timeout.</param>
    /// <param name="converge">Null once the cluster has recovered; otherwise the reason.</param>
    internal void Check(Predicate<Node> isIntact, Func<int, Func<bool>, bool> runUntil, Func<long, string?> converge)
    {
        var intact = nodes.FindAll(isIntact);
        if (clients.Leader(0) is not { } victim || !intact.Remove(victim))
            return;
        List<int> groups = [.. Enumerable.Range(0, swarm.Groups).Where(group => CanCommit(group, intact))];
        if (!groups.Contains(0))
            return;

        world.Note("leader's disk hangs", victim.Id, 0, 0, 0);
        victim.HungUntil = long.MaxValue;
        var always = Enumerable.Repeat(long.MaxValue, swarm.Groups).ToArray();
        if (!Await(HandoverMaxMs, group => clients.Leader(group) is { } leader && leader != victim))
            throw Violation($"still leads a group, or a group has no leader, after {HandoverMaxMs} ms");
        var acknowledged = Enumerable.Range(0, swarm.Groups).Select(clients.AcknowledgementsOf).ToList();
        if (!Await(AcknowledgementMaxMs, group => clients.AcknowledgementsOf(group) > acknowledged[group]))
            throw Violation($"has handed over, but a group acknowledges nothing for {AcknowledgementMaxMs} ms");
        victim.HungUntil = 0;
        if (converge(world.Now) is { } difference)
            throw Violation($"has recovered, but {difference}");
        world.Statistics.Sometimes("hung leader replaced");

        bool Await(int withinMs, Predicate<int> holds) => runUntil(withinMs, () =>
            {
                clients.ProduceUntilAcknowledged(always);
                return groups.TrueForAll(holds);
            });

        ViolationException Violation(string what) =>
            new(nameof(HungDisksAreBypassed), $"node {victim.Id}, whose disk hung, {what}");
    }

    /// <summary>True if the voters among these nodes are a majority and satisfy <c>min.insync.replicas</c>.</summary>
    private bool CanCommit(int group, List<Node> healthy)
    {
        // A node that was removed may still consider itself a voter.
        if (clients.Leader(group)?.Partitions[group].Replica.Node.Configuration is not { } configuration)
            return false;
        var voters = healthy.Count(node => configuration.IsVoter(node.Member));
        return 2 * voters > configuration.Voters.Count && voters >= swarm.MinInSync;
    }
}
