using System.Collections.Immutable;
using RaftLog.Primitives;

namespace RaftLog.Coordination.Metadata.Records;

/// <summary>The new state of one partition.</summary>
/// <param name="State">The state that its leader reported.</param>
public readonly record struct PartitionStateRow(RaftGroupId Group, ReportedState State);

/// <summary>
/// Partition states reported by leaders. Each row has a higher leader epoch than the state it replaces, or the same
/// epoch and leader.
/// </summary>
/// <param name="Rows">Existing partitions, without duplicates.</param>
public sealed record PartitionStatesRecord(ImmutableArray<PartitionStateRow> Rows) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.PartitionStates;
}

/// <summary>The reassignment target of one partition.</summary>
/// <param name="Target">Its future voters, preferred leader first; not empty.</param>
public readonly record struct PartitionTarget(RaftGroupId Group, ImmutableArray<ReplicaIdentity> Target);

/// <summary>Starts reassignments or replaces their targets. The partition leaders execute them.</summary>
/// <param name="Rows">Existing partitions, without duplicates.</param>
public sealed record SetTargetsRecord(ImmutableArray<PartitionTarget> Rows) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.SetTargets;
}

/// <summary>The replica that one partition recovers from.</summary>
public readonly record struct SurvivorRow(RaftGroupId Group, PartitionSurvivor Survivor);

/// <summary>
/// Records unclean elections: each partition has permanently lost its majority and recovers from one replica (ADR
/// 0013).
/// </summary>
/// <param name="Rows">Existing partitions, without duplicates.</param>
public sealed record SurvivorsRecord(ImmutableArray<SurvivorRow> Rows) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.Survivors;
}

/// <summary>A completed or cancelled reassignment.</summary>
/// <param name="IsReached">True if the target becomes the assignment; false if the assignment is unchanged.</param>
public readonly record struct EndedReassignment(RaftGroupId Group, bool IsReached);

/// <summary>Ends reassignments.</summary>
/// <param name="Rows">Partitions with a reassignment in progress, without duplicates.</param>
public sealed record ClearTargetsRecord(ImmutableArray<EndedReassignment> Rows) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.ClearTargets;
}
