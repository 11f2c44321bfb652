namespace RaftLog.Coordination.Metadata.Records;

/// <summary>Adds a new ACL.</summary>
/// <param name="Rule">The ACL.</param>
public sealed record AddAclRecord(StandardAcl Rule) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.AddAccessRule;
}

/// <summary>Deletes an existing ACL.</summary>
/// <param name="Rule">The ACL, identified by all of its fields.</param>
public sealed record DeleteAclRecord(StandardAcl Rule) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.DeleteAccessRule;
}
