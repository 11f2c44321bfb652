using System.Collections.Immutable;
using System.Security.Cryptography;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;

namespace RaftLog.Server.Security.Authentication;

/// <summary>Derives the keys of a SCRAM credential (RFC 5802 §3).</summary>
internal static class ScramKeys
{
    /// <summary>Derives a credential from a password. Takes a millisecond or more.</summary>
    internal static ScramCredential OfPassword(
        ScramMechanism mechanism,
        ReadOnlySpan<byte> password,
        ImmutableArray<byte> salt,
        int iterations
    )
    {
        var salted = ScramKeyDerivation.SaltPassword(HashOf(mechanism), password, salt.AsSpan(), iterations);
        var credential = OfSaltedPassword(mechanism, salted, salt, iterations);
        CryptographicOperations.ZeroMemory(salted);
        return credential;
    }

    /// <summary>Derives a credential from an already salted password, as sent in AlterUserScramCredentials.</summary>
    internal static ScramCredential OfSaltedPassword(
        ScramMechanism mechanism,
        ReadOnlySpan<byte> salted,
        ImmutableArray<byte> salt,
        int iterations
    )
    {
        var (clientKey, storedKey, serverKey) = ScramKeyDerivation.DeriveKeys(HashOf(mechanism), salted);
        var credential = new ScramCredential(iterations, salt, [.. storedKey], [.. serverKey]);
        CryptographicOperations.ZeroMemory(clientKey);
        return credential;
    }

    internal static byte[] Hmac(ScramMechanism mechanism, ReadOnlySpan<byte> key, ReadOnlySpan<byte> data) =>
        CryptographicOperations.HmacData(HashOf(mechanism), key, data);

    internal static byte[] Hash(ScramMechanism mechanism, ReadOnlySpan<byte> data) =>
        CryptographicOperations.HashData(HashOf(mechanism), data);

    internal static HashAlgorithmName HashOf(ScramMechanism mechanism) =>
        mechanism == ScramMechanism.Sha512 ? HashAlgorithmName.SHA512 : HashAlgorithmName.SHA256;
}
