using System.Collections.Immutable;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata.Decisions;

/// <summary>Sets and deletes SCRAM credentials.</summary>
internal static class ScramAlterations
{
    /// <summary>
    /// Salts and user names are bounded because every authentication sends the salt, and every snapshot contains both.
    /// </summary>
    private const int SaltBytesMax = 1024;

    private const int NameCharsMax = 1024;

    /// <summary>Returns one result per user, in request order. Each user is altered atomically.</summary>
    public static Decision<ImmutableArray<ScramAlterationResult>> Decide(
        MetadataImage image,
        ImmutableArray<ScramAlteration> alterations
    )
    {
        var results = ImmutableArray.CreateBuilder<ScramAlterationResult>();
        var records = ImmutableArray.CreateBuilder<MetadataRecord>();
        foreach (var rows in alterations.GroupBy(static row => row.User, StringComparer.Ordinal))
        {
            var (error, message) = Check(image, [.. rows]);
            results.Add(new(rows.Key, error, message));
            if (error == ErrorCode.None)
                records.AddRange(rows.Select(RecordOf));
        }

        return new(records.ToImmutable(), results.ToImmutable());
    }

    private static MetadataRecord RecordOf(ScramAlteration row) =>
        row.Credential is { } credential
            ? new SetScramCredentialRecord(row.User, row.Mechanism, credential)
            : new DeleteScramCredentialRecord(row.User, row.Mechanism);

    private static (ErrorCode Error, string? Message) Check(MetadataImage image, ImmutableArray<ScramAlteration> rows)
    {
        if (rows.DistinctBy(static row => row.Mechanism).Count() < rows.Length)
            return (ErrorCode.DuplicateResource, "A user credential cannot be altered twice in the same request");
        return rows.Select(row => Check(image, row)).FirstOrDefault(static result => result.Error != ErrorCode.None);
    }

    private static (ErrorCode Error, string? Message) Check(MetadataImage image, ScramAlteration row)
    {
        if (row.User.Length == 0)
            return (ErrorCode.UnacceptableCredential, "Username must not be empty");
        if (row.Mechanism is not (ScramMechanism.Sha256 or ScramMechanism.Sha512))
            return (ErrorCode.UnsupportedSaslMechanism, "Unknown SCRAM mechanism");
        if (row.Credential is { } credential)
            return Check(row, credential);
        return image.Users.TryGetValue(row.User, out var user) && user.Find(row.Mechanism) is not null
            ? default
            : (ErrorCode.ResourceNotFound, "Attempt to delete a user credential that does not exist");
    }

    private static (ErrorCode Error, string? Message) Check(ScramAlteration row, ScramCredential credential)
    {
        if (credential.Iterations < ScramCredential.IterationsMin)
            return (ErrorCode.UnacceptableCredential, "Too few iterations");
        if (credential.Iterations > ScramCredential.IterationsMax)
            return (ErrorCode.UnacceptableCredential, "Too many iterations");
        if (row.User.Length > NameCharsMax)
            return (ErrorCode.UnacceptableCredential, "Username is too long");
        if (credential.Salt.Length is 0 or > SaltBytesMax)
            return (ErrorCode.UnacceptableCredential, "Salt must have between 1 and 1024 bytes");

        // A key of the wrong length could never authenticate.
        return credential.StoredKey.Length == ScramCredential.HashBytesOf(row.Mechanism)
            ? default
            : (ErrorCode.UnacceptableCredential, "Salted password length does not match the mechanism's hash length");
    }
}
