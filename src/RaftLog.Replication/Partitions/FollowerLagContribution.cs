using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Replication.Partitions;

/// <summary>
/// One partition's contribution to the broker's follower lag totals. Updated on each tick, so that a metrics scrape
/// need not query or wake any group. Used only on the pump.
/// </summary>
internal sealed class FollowerLagContribution(FollowerLags sums)
{
    private readonly List<(NodeId Follower, long Entries)> _lags = [];

    /// <param name="self">This broker.</param>
    /// <param name="end">The last index.</param>
    /// <param name="peers">The members' progress; empty on a non-leader.</param>
    internal void Ticked(NodeId self, LogIndex end, ReadOnlySpan<PeerProgress> peers)
    {
        var followers = 0;
        foreach (ref readonly var peer in peers)
        {
            if (peer.Member.Node == self)
                continue;
            followers++;
            Set(peer.Member.Node, end - peer.AckableIndex);
        }

        if (_lags.Count > followers)
            Clear(); // a follower was removed; the next tick recounts the rest
    }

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
