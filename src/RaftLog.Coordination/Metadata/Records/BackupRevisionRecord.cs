namespace RaftLog.Coordination.Metadata.Records;

/// <summary>Replaces the revision of the cluster's <see cref="BackupImage"/>.</summary>
/// <param name="Revision">The new value.</param>
public sealed record BackupRevisionRecord(BackupRevision Revision) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.BackupRevision;
}
