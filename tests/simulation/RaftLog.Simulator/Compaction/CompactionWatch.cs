using RaftLog.Replication.Compaction;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Replicas;
using RaftLog.Simulator.Claims;

namespace RaftLog.Simulator.Compaction;

/// <summary>
/// Decides when to check a compacted replica in full, which is too expensive after every event. Also tracks replicas
/// that missed a compaction.
/// </summary>
internal sealed class CompactionWatch(World world, LostMembers lost)
{
    private const int EventsBetweenReads = 500;

    private readonly Dictionary<
        (int Node, int Group),
        (Partition Partition, CompactionProgress Progress, bool Serves)
    > _checked = [];
    private readonly Dictionary<(int Node, int Group), long> _dueAt = [];

    /// <summary>
    /// Treats a replica as corrupt if it missed a compaction, or if it was ordered to compact records that its group
    /// has since lost, as memory mode allows.
    /// </summary>
    internal void FollowOrigin(Node node, int group, bool isInMemory)
    {
        var replica = node.Partitions[group].Replica;
        var isOvertaken = isInMemory && replica.Store.Corruption is { Kind: Storage.Log.CorruptionKind.Diverged };
        if (node.IsBeyondRepair(group) || !(replica.Compaction.HasMissedCompaction || isOvertaken))
            return;
        world.Statistics.Sometimes("copy left behind by compaction");
        lost.Lose(node, group);
        (node.IsCorruptionExpected[group], node.IsRefillExpected[group]) = (true, false);
    }

    /// <summary>
    /// Checks a replica soon after a compaction pass, after it catches up following a restart, and when it starts or
    /// stops serving.
    /// </summary>
    internal void Check(Node node, int group, CommittedPrefixesAgree committed)
    {
        var partition = node.Partitions[group];
        if (partition.Replica.Log.IsLeader && node.IsBeyondRepair(group))
            committed.Compaction?.LedByDamaged();
        if (world.Statistics.Events < _dueAt.GetValueOrDefault((node.Id, group)))
            return;
        var (now, before) = (
            (partition, partition.CompactionProgress, partition.Replica.Log.CanServe),
            _checked.GetValueOrDefault((node.Id, group))
        );
        if (now == before || node.IsDying || partition.Replica.Log.Health >= ReplicaHealth.Failed)
            return;
        if (
            partition != before.Partition
            && partition.Replica.Log.CommitIndex < partition.Replica.Store.LastSegmentIndex
        )
            return;
        if (partition == before.Partition && partition.CompactionProgress != before.Progress)
            world.Statistics.Sometimes("log compacted");
        _checked[(node.Id, group)] = now;
        _dueAt[(node.Id, group)] = world.Statistics.Events + EventsBetweenReads;
        committed.CheckCompacted(node, partition);
    }
}
