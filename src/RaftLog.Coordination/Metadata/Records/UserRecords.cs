namespace RaftLog.Coordination.Metadata.Records;

/// <summary>Sets or replaces a user's SCRAM credential. The first credential creates the user.</summary>
/// <param name="User">The user's name.</param>
/// <param name="Mechanism">The SCRAM mechanism.</param>
public sealed record SetScramCredentialRecord(string User, ScramMechanism Mechanism, ScramCredential Credential)
    : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.SetScramCredential;
}

/// <summary>Deletes a user's SCRAM credential. Deleting the last credential removes the user.</summary>
/// <param name="User">The user's name.</param>
/// <param name="Mechanism">The SCRAM mechanism.</param>
public sealed record DeleteScramCredentialRecord(string User, ScramMechanism Mechanism) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.DeleteScramCredential;
}
