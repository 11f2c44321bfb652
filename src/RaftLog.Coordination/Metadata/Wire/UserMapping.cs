using System.Collections.Immutable;
using RaftLog.Coordination.Metadata.Records;

namespace RaftLog.Coordination.Metadata.Wire;

/// <summary>
/// Converts SCRAM credential records to and from their wire layouts. Bytes are copied on read, because a slice would
/// keep the whole snapshot in memory.
/// </summary>
internal static class UserMapping
{
    public static SetScramCredentialLayout ToLayout(SetScramCredentialRecord record) =>
        new()
        {
            User = record.User,
            Mechanism = (sbyte)record.Mechanism,
            Iterations = record.Credential.Iterations,
            Salt = record.Credential.Salt.AsMemory(),
            StoredKey = record.Credential.StoredKey.AsMemory(),
            ServerKey = record.Credential.ServerKey.AsMemory(),
        };

    public static SetScramCredentialRecord FromLayout(SetScramCredentialLayout layout)
    {
        var mechanism = Mechanism(layout.Mechanism);
        var keyBytes = ScramCredential.HashBytesOf(mechanism);
        var isSound =
            layout.Iterations > 0 && layout.StoredKey.Length == keyBytes && layout.ServerKey.Length == keyBytes;
        if (!isSound)
            throw MetadataFormatException.Inconsistent("credential");
        return new(
            layout.User,
            mechanism,
            new(layout.Iterations, Copy(layout.Salt), Copy(layout.StoredKey), Copy(layout.ServerKey))
        );
    }

    public static DeleteScramCredentialRecord FromLayout(DeleteScramCredentialLayout layout) =>
        new(layout.User, Mechanism(layout.Mechanism));

    private static ScramMechanism Mechanism(sbyte number) =>
        (ScramMechanism)number is var mechanism and (ScramMechanism.Sha256 or ScramMechanism.Sha512)
            ? mechanism
            : throw MetadataFormatException.Inconsistent("invalid SCRAM mechanism");

    private static ImmutableArray<byte> Copy(ReadOnlyMemory<byte> bytes) => ImmutableArray.Create(bytes.Span);
}
