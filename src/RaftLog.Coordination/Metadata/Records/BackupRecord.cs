namespace RaftLog.Coordination.Metadata.Records;

/// <summary>Replaces the cluster's <see cref="BackupImage"/>.</summary>
/// <param name="Backup">The new value.</param>
public sealed record BackupRecord(BackupImage Backup) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.Backup;
}
