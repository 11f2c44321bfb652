using RaftLog.Primitives;

namespace RaftLog.Replication.Writing;

/// <summary>
/// Records when batches that await their commit became acknowledgeable in the leader's local log. Used only on the
/// pump.
/// </summary>
internal sealed class LocalFsyncTimes(TimeProvider time)
{
    private Queue<(LogIndex Index, long At)>? _syncs;
    private LogIndex _ackable;

    /// <param name="ackable">The highest locally acknowledgeable index.</param>
    /// <param name="awaited">The log index of the newest batch awaiting commit; null if no batch is waiting.</param>
    internal void RoundEnded(LogIndex ackable, LogIndex? awaited)
    {
        if (awaited is not { } last)
            _syncs?.Clear();
        else if (ackable > _ackable && _ackable < last)
            (_syncs ??= new()).Enqueue((ackable, time.GetTimestamp()));
        _ackable = ackable;
    }

    /// <summary>
    /// Returns when the entry became acknowledgeable, or null if not before this round. Must be called in index order.
    /// </summary>
    internal long? TakeUpTo(LogIndex index)
    {
        while (_syncs is not null && _syncs.TryPeek(out var sync))
        {
            if (sync.Index >= index)
                return sync.At;
            _syncs.Dequeue();
        }

        return null;
    }
}
