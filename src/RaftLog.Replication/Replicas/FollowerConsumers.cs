using RaftLog.Raft;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Tracks whether consumers fetch from a follower (ADR 0033). Such a follower asks its leader to announce each commit,
/// and keeps its writes in the page cache. Used only on the pump unless noted.
/// </summary>
internal sealed class FollowerConsumers(RaftNode node, PartitionLog log)
{
    /// <summary>
    /// The ticks after a read for which consumers count as present. A quiesced group gets no ticks, so the consumers of
    /// an idle partition stay present although their fetch sessions skip the partition.
    /// </summary>
    internal const int PresenceTicks = 1200;

    private volatile bool _wasRead;
    private int _ticksLeft;

    /// <summary>Thread-safe.</summary>
    internal void RecordRead() => _wasRead = true;

    internal void RoundBegan()
    {
        if (!_wasRead)
            return;
        (_wasRead, _ticksLeft) = (false, PresenceTicks);
        Apply();
    }

    internal void Ticked()
    {
        if (_ticksLeft > 0 && --_ticksLeft == 0)
            Apply();
    }

    /// <summary>Adapts the replica to its role and its consumers.</summary>
    internal void Apply()
    {
        var arePresent = _ticksLeft > 0;
        node.WantsCommits = arePresent;
        log.KeepWritesCached(arePresent || node.IsLeader || log.Options.IsCompacted);
    }
}
