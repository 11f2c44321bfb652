using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Mirroring;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Replicas.Disks;
using RaftLog.Replication.State;

namespace RaftLog.Replication.Writing;

/// <summary>
/// Decides whether a leader accepts a batch now, later or not at all, and when enough replicas have it. Used only on
/// the pump.
/// </summary>
/// <param name="partition">Provides <c>min.insync.replicas</c>.</param>
/// <param name="node">The Raft core.</param>
/// <param name="log">The replica's log.</param>
/// <param name="mirror">Makes a mirrored partition read-only.</param>
/// <param name="inSyncCount">Returns the ISR size.</param>
/// <param name="disk">The broker's disk space.</param>
/// <param name="uncommitted">The broker's bytes that are uncommitted or not yet written to disk.</param>
/// <param name="uncommittedBytesMax">The partition's limit on such bytes.</param>
internal sealed class ProduceAdmission(
    PublishedPartition partition,
    RaftNode node,
    ReplicatedLog log,
    MirrorSection mirror,
    Func<int> inSyncCount,
    DiskAdmission disk,
    SharedBacklog uncommitted,
    long uncommittedBytesMax
)
{
    /// <summary>The part of the partition's limit that records leave free, so that a trim is always accepted.</summary>
    private const int CommandBytes = 16 * TrimCommand.Length;

    private long _countedBytes;

    /// <summary>True if this broker and a majority of the voters have disk space for records.</summary>
    internal bool HasSpace => log.Health == ReplicaHealth.Healthy && HasSpaceOn(replicasMin: 1);

    /// <summary>The effective <c>min.insync.replicas</c> in the committed configuration.</summary>
    private int RequiredReplicas => partition.InSyncReplicasMin(node.CommittedConfiguration.SmallestVoterSet);

    /// <summary>Returns the reason to reject the batch, or Ok.</summary>
    internal ProduceStatus Check(PendingProduce produce)
    {
        if (!node.IsLeader || (produce.Batch.OnlyInTerm is { } term && term != node.Term))
            return ProduceStatus.NotLeader;
        if (log.Health != ReplicaHealth.Healthy)
            return ProduceStatus.StorageError;
        var isMirrored = partition.Settings.IsMirrored;
        if (mirror.IsReadOnly(isMirrored, node.EndOffset))
            return isMirrored && mirror.State.Phase != MirrorPhase.Promoting
                ? ProduceStatus.ReadOnly
                : ProduceStatus.Overloaded;

        var required = produce.Acks == AckLevel.Quorum ? RequiredReplicas : 1;
        if (!HasSpaceOn(required) && !IsAcceptedOnFullDisk(produce.Batch))
            return ProduceStatus.StorageError;
        return required > 1 && inSyncCount() < required ? ProduceStatus.NotEnoughReplicas : ProduceStatus.Ok;
    }

    /// <summary>
    /// True if the partition or the broker has too many uncommitted bytes. Coordinators are exempt, because they have
    /// their own limit.
    /// </summary>
    internal bool HasToWait(PendingProduce produce) =>
        produce.Batch.OnlyInTerm is null
        && IsBacklogged(produce.Batch.Payload.Length)
        // Do not delay a batch that will be rejected anyway.
        && Check(produce) == ProduceStatus.Ok;

    /// <summary>
    /// True if further bytes would exceed the partition's or the broker's limit on uncommitted bytes.
    /// </summary>
    internal bool IsBacklogged(int length)
    {
        var inFlightBytes = node.UncommittedBytes;
        return (inFlightBytes > 0 && inFlightBytes + length + CommandBytes > uncommittedBytesMax)
            || !uncommitted.Admits(inFlightBytes - _countedBytes + length, isGroupIdle: inFlightBytes == 0);
    }

    internal void Appended(int bytes) => disk.UseSpace(bytes);

    /// <summary>True if an appended batch is stored as its <see cref="AckLevel"/> requires.</summary>
    internal bool MayAcknowledge(PendingProduce produce, LogIndex commitIndex) =>
        produce.Acks switch
        {
            AckLevel.Quorum => produce.Index <= commitIndex && HasEnoughReplicas(produce.Index),
            AckLevel.Leader => produce.Index <= commitIndex
                || (produce.Index <= node.AckableIndex && !node.IsLoneVoter()),
            _ => true,
        };

    /// <summary>Updates the broker's total of uncommitted bytes.</summary>
    internal void RoundEnded()
    {
        var bytes = log.IsLeader ? node.UncommittedBytes : 0;
        if (bytes != _countedBytes)
            uncommitted.Add(bytes - _countedBytes);
        _countedBytes = bytes;
    }

    /// <summary>Checks <c>min.insync.replicas</c>, which may exceed the majority that commits.</summary>
    private bool HasEnoughReplicas(LogIndex index)
    {
        var requiredCount = RequiredReplicas;
        return requiredCount <= 1 || node.CountVotersHolding(index) >= requiredCount;
    }

    private bool HasSpaceOn(int replicasMin) => !disk.IsFull && node.HasSpaceForRecords(replicasMin);

    /// <summary>
    /// Coordinator records and markers may use the disk reserve. Consumers need offset commits and markers to keep
    /// reading, and reads must keep working on a full disk. Retention may wait for dead letters before it frees space.
    /// </summary>
    private bool IsAcceptedOnFullDisk(in ProducedBatch batch) =>
        batch is not { OnlyInTerm: null, Marker: null } || (batch.HasDeadLetters && disk.IsAboveCritical);
}
