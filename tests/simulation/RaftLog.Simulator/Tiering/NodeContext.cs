namespace RaftLog.Simulator.Tiering;

/// <summary>Runs the continuations of one incarnation's asynchronous code as simulated events.</summary>
internal sealed class NodeContext(World world, Node node) : SynchronizationContext
{
    private readonly int _incarnation = node.Incarnation;

    public override void Post(SendOrPostCallback d, object? state)
    {
        if (node.Incarnation == _incarnation)
            world.At(node, 0, () => d(state), counts: false);
    }

    /// <summary>
    /// Lets a check finish in later events. Its violation is thrown from an event, which ends the run.
    /// </summary>
    internal static void Observe(Task check)
    {
        var awaiter = check.GetAwaiter();
        if (check.IsCompleted)
            awaiter.GetResult();
        else
            awaiter.OnCompleted(awaiter.GetResult);
    }
}
