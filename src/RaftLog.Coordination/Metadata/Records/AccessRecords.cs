namespace RaftLog.Coordination.Metadata.Records;

/// <summary>Adds a new ACL.</summary>
public sealed record AddAclRecord(StandardAcl Acl) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.AddAccessRule;
}

/// <summary>Deletes an existing ACL.</summary>
/// <param name="Acl">The ACL, identified by all of its fields.</param>
public sealed record DeleteAclRecord(StandardAcl Acl) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.DeleteAccessRule;
}
