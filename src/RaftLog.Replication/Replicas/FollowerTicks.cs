using RaftLog.Raft;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Saves an awake follower most pump rounds for ticks (ADR 0010). While no timer can expire, ticks are only counted,
/// and the next round gives them to the core before its own operations. Used only on the pump unless noted.
/// </summary>
internal sealed class FollowerTicks(RaftReplica replica)
{
    /// <summary>Work that begins between two tick rounds waits at most this many ticks for its first tick.</summary>
    internal const int PostponedMax = 4;

    private readonly RaftNode _node = replica.Node;
    private int _allowance;
    private int _postponed;

    /// <summary>Returns false if the tick needs a round. Called by the thread that ticks.</summary>
    internal bool TryPostpone()
    {
        if (Volatile.Read(ref _allowance) <= 0 || Interlocked.Decrement(ref _allowance) < 0)
            return false;
        Interlocked.Increment(ref _postponed);
        return true;
    }

    internal void RoundBegan()
    {
        if (Volatile.Read(ref _postponed) == 0)
            return;
        for (var ticks = Interlocked.Exchange(ref _postponed, 0); ticks > 0 && !_node.IsAsleep; ticks--)
        {
            _node.Tick();
            replica.Consumers.Ticked();
        }
    }

    internal void TickEnded()
    {
        if (_node.TicksUntilElection > PostponedMax && replica.MayQuiesce)
            Volatile.Write(ref _allowance, PostponedMax);
    }

    internal void RoundEnded()
    {
        if (Volatile.Read(ref _allowance) > 0 && _node.TicksUntilElection <= PostponedMax)
            Volatile.Write(ref _allowance, 0);
    }
}
