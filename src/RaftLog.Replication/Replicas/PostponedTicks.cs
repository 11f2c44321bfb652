using RaftLog.Raft;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Saves a follower, and a leader whose appends replace its heartbeats, most pump rounds for ticks (ADR 0010). While no
/// timer can expire, ticks are only counted, and the next round gives them to the core before its own operations. Used
/// only on the pump unless noted.
/// </summary>
internal sealed class PostponedTicks(RaftReplica replica)
{
    /// <summary>Work that begins between two tick rounds waits at most this many ticks for its first tick.</summary>
    internal const int PostponedMax = 4;

    private readonly RaftNode _node = replica.Node;
    private readonly int _heartbeatTicks = replica.Settings.Raft.HeartbeatTicks;

    // The ticks that may be postponed until the next tick round, and those of them that the core's timers allow now.
    private int _budget;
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
            _budget--;
            replica.Quiescence.TickPostponed();
            _node.Tick();
            replica.Consumers.Ticked();
        }
    }

    internal void TickEnded()
    {
        _budget = replica.MayQuiesce ? PostponedMax : 0;
        if (_node.TicksUntilElection > PostponedMax)
            Volatile.Write(ref _allowance, _budget);
    }

    internal void RoundEnded()
    {
        // Only an append moves the heartbeat this far away. An idle leader needs every tick to quiesce its group.
        var untilHeartbeat = (int)_node.TicksUntilHeartbeat;
        if (untilHeartbeat > _heartbeatTicks)
            Volatile.Write(ref _allowance, Math.Min(_budget, untilHeartbeat - 1));
        else if (Volatile.Read(ref _allowance) is > 0 and var allowance && MayMissTimer(allowance))
            Volatile.Write(ref _allowance, 0);
    }

    private bool MayMissTimer(int allowance) =>
        _node.IsLeader ? _node.TicksUntilHeartbeat <= allowance : _node.TicksUntilElection <= PostponedMax;
}
