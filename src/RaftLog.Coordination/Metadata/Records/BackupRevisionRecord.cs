namespace RaftLog.Coordination.Metadata.Records;

/// <summary>Replaces the revision of the cluster's <see cref="BackupImage"/>. Needs format level 7.</summary>
/// <param name="Revision">The new value.</param>
public sealed record BackupRevisionRecord(BackupRevision Revision) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.BackupRevision;
}
