using System.Collections.Immutable;
using RaftLog.Primitives;

namespace RaftLog.Coordination.Metadata.Records;

/// <summary>Starts new branches, in the entry that restores or elects their partitions.</summary>
public sealed record BranchesRecord(ImmutableArray<(RaftGroupId Group, Branch Branch)> Rows) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.Branches;
}

/// <summary>Sets <see cref="MetadataImage.RecoveryId"/>.</summary>
public sealed record RecoveryRecord(Guid Id) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.Recovery;
}

/// <summary>Adds to <see cref="MetadataImage.RecentSchemaIds"/>.</summary>
public sealed record SchemaIdRecord(RecentSchemaId Assigned) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.SchemaId;
}

/// <summary>Sets <see cref="TopicImage.RecoveredAtMs"/>.</summary>
public sealed record TopicRecoveryRecord(Guid TopicId, long AtMs) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.TopicRecovery;
}
