using RaftLog.Primitives;
using RaftLog.Replication.Replicas;

namespace RaftLog.Replication.Partitions;

/// <summary>
/// One partition's contribution to the broker's follower lag totals. Updated on each tick, so that a metrics scrape
/// need not query or wake any group. Used only on the pump.
/// </summary>
internal sealed class FollowerLagContribution(RaftReplica replica, FollowerLags sums)
{
    private readonly List<(NodeId Follower, long Entries)> _lags = [];

    internal void Ticked()
    {
        if (!replica.Node.IsLeader)
        {
            Clear();
            return;
        }

        var (end, followers) = (replica.Node.LastIndex, 0);
        foreach (ref readonly var peer in replica.Members.CopyProgress())
        {
            if (peer.Member.Node == replica.Node.SelfId)
                continue;
            followers++;
            Set(peer.Member.Node, end - peer.AckableIndex);
        }

        if (_lags.Count > followers)
            Clear(); // a follower was removed; the next tick recounts the rest
    }

    /// <summary>Removes this partition's contribution from the totals.</summary>
    internal void Clear()
    {
        foreach (var (follower, entries) in _lags)
            sums.Add(follower, -entries);
        _lags.Clear();
    }

    private void Set(NodeId follower, long entries)
    {
        for (var i = 0; i < _lags.Count; i++)
        {
            if (_lags[i].Follower != follower)
                continue;
            if (_lags[i].Entries != entries)
                sums.Add(follower, entries - _lags[i].Entries);
            _lags[i] = (follower, entries);
            return;
        }

        sums.Add(follower, entries);
        _lags.Add((follower, entries));
    }
}
