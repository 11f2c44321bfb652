namespace RaftLog.Simulator.Transactions;

/// <summary>
/// Delivers transaction requests, responses and markers. Drops, duplicates or delays some until the network is healed.
/// </summary>
internal sealed class TransactionTransport(World world, Network network, IReadOnlyList<Node> nodes, Clients clients)
{
    private readonly double _troubleRate = 0.01 + (world.Random.Next(15) / 100.0);

    /// <summary>True once message delivery has stopped.</summary>
    internal bool IsClosed { get; set; }

    /// <summary>Picks usually the leader, sometimes a stale leader or a random node.</summary>
    internal Node Find(int group) => clients.SomeLeader(group) ?? nodes[world.Random.Next(nodes.Count)];

    internal void ToClient(Action deliver)
    {
        foreach (var delay in Delays())
            world.At(delay, deliver, counts: false);
    }

    internal void To(Node node, Action deliver)
    {
        foreach (var delay in Delays())
        {
            world.AtAnyIncarnation(
                node,
                delay,
                () =>
                {
                    if (node.IsUp && !node.IsDying && !IsClosed)
                        deliver();
                },
                counts: false
            );
        }
    }

    /// <summary>Returns one delay per delivery: none for a lost message, and two for a duplicated message.</summary>
    private long[] Delays()
    {
        var soon = World.Ms(world.Random.Next(500) / 100.0);
        if (network.IsHealed || !world.Random.Chance(_troubleRate))
            return [soon];
        var late = World.Ms(world.Random.Next(world.Random.Chance(0.5) ? 300 : 2000));
        return world.Random.Next(5) switch
        {
            0 => [],
            1 or 2 => [late],
            _ => [soon, late],
        };
    }
}
