namespace RaftLog.Coordination.Metadata.Records;

/// <summary>Appends ids to the image's <see cref="Lineage"/>.</summary>
/// <param name="Added">The ids to append, and the length afterwards.</param>
public sealed record ExtendLineageRecord(Lineage Added) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.ExtendLineage;
}
