using RaftLog.Replication.Mirroring;
using RaftLog.Replication.Partitions;
using RaftLog.Server.Cluster;

namespace RaftLog.Server.Mirroring.Copying;

/// <summary>A partition of a mirrored or recently promoted topic that this broker leads.</summary>
internal sealed record LedPartition(MirrorImage Mirror, TopicMirror Origin, Partition Partition)
{
    internal bool IsPromoted => Origin.PromotedAtMs != 0;

    internal bool IsCopied => !IsPromoted && !Mirror.IsStopped && Partition.Mirror.State.Phase <= MirrorPhase.Copying;

    internal static IEnumerable<LedPartition> Of(MetadataImage image, MirrorImage mirror, IPartitionLookup partitions)
    {
        foreach (var topic in image.TopicsOfMirror(mirror.Source))
        {
            foreach (var each in topic.Partitions)
            {
                if (
                    topic.Mirror is { } origin
                    && partitions.TryGet(topic.GroupOf(each.Index), out var partition)
                    && partition.Status.CanServe
                )
                    yield return new(mirror, origin, partition);
            }
        }
    }

    /// <summary>Describes the replicated state. A partition that is being copied counts as starting.</summary>
    internal MirrorPartition Describe()
    {
        var (status, state) = (Partition.Status, Partition.Mirror.State);
        var condition = state.Phase switch
        {
            // The phase includes uncommitted commands, so the abort markers may not be committed yet.
            MirrorPhase.Promoted when status.LastStableOffset < state.CopiedEnd => MirrorCondition.Promoting,
            MirrorPhase.Promoted => MirrorCondition.Promoted,
            MirrorPhase.None when IsPromoted && !Partition.Settings.IsMirrored => MirrorCondition.Promoted,
            _ when IsPromoted || state.Phase == MirrorPhase.Promoting => MirrorCondition.Promoting,
            MirrorPhase.Failed => MirrorCondition.Failed,
            _ => Mirror.IsStopped ? MirrorCondition.Stopped : MirrorCondition.Starting,
        };
        var isOver = condition == MirrorCondition.Promoted || state.Phase >= MirrorPhase.Promoting;
        return new(
            Partition.Name.Topic,
            Partition.Name.Partition,
            condition,
            EndOffset: (isOver ? state.CopiedEnd : status.HighWatermark).Value,
            CompleteAt: state.WasComplete ? state.InSyncAtMs : null,
            LastStableOffset: (isOver ? state.CopiedEnd : status.LastStableOffset).Value,
            AbortedTransactions: state.AbortedCount,
            Problem: condition == MirrorCondition.Failed ? Problems.Diverged(state.Failure) : null,
            Aborted:
            [
                .. Partition
                    .Mirror.ListAbortedByPromotion()
                    .Select(static each => new MirrorTransaction(each.ProducerId, each.FirstOffset.Value)),
            ],
            NewestRecordAt: Partition.MaxTimestampMs is >= 0 and var newest ? newest : null
        );
    }
}
