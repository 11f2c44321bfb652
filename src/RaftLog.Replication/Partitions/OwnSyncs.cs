using RaftLog.Primitives;

namespace RaftLog.Replication.Partitions;

/// <summary>When a leader's own copy of the batches that wait for their commit began to count. For the pump only.</summary>
internal sealed class OwnSyncs(TimeProvider time)
{
    private Queue<(LogIndex Index, long At)>? _syncs;
    private LogIndex _ackable;

    /// <param name="ackable">How far the own copy counts now.</param>
    /// <param name="awaited">The last entry that a batch waits for; null when none does.</param>
    internal void RoundEnded(LogIndex ackable, LogIndex? awaited)
    {
        if (awaited is not { } last) _syncs?.Clear();
        else if (ackable > _ackable && _ackable < last) (_syncs ??= new()).Enqueue((ackable, time.GetTimestamp()));
        _ackable = ackable;
    }

    /// <summary>The timestamp at which an entry began to count; null when it did not before this round. Entries are asked for in their order.</summary>
    internal long? TakeUpTo(LogIndex index)
    {
        while (_syncs is not null && _syncs.TryPeek(out var sync))
        {
            if (sync.Index >= index) return sync.At;
            _syncs.Dequeue();
        }

        return null;
    }
}
