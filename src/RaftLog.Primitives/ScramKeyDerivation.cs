using System.Security.Cryptography;

namespace RaftLog.Primitives;

/// <summary>Derives SCRAM keys (RFC 5802 §3) for the client and the broker.</summary>
public static class ScramKeyDerivation
{
    /// <summary>
    /// Computes SaltedPassword with PBKDF2. Takes a millisecond or more. Like Kafka, it does not normalize the
    /// password.
    /// </summary>
    public static byte[] SaltPassword(
        HashAlgorithmName hash,
        ReadOnlySpan<byte> password,
        ReadOnlySpan<byte> salt,
        int iterations
    ) => Rfc2898DeriveBytes.Pbkdf2(password, salt, iterations, hash, CryptographicOperations.HashData(hash, []).Length);

    /// <summary>
    /// Derives the three keys. ClientKey is enough to authenticate as the user, so a broker must not keep it.
    /// </summary>
    public static (byte[] ClientKey, byte[] StoredKey, byte[] ServerKey) DeriveKeys(
        HashAlgorithmName hash,
        ReadOnlySpan<byte> saltedPassword
    )
    {
        var clientKey = CryptographicOperations.HmacData(hash, saltedPassword, "Client Key"u8);
        return (
            clientKey,
            CryptographicOperations.HashData(hash, clientKey),
            CryptographicOperations.HmacData(hash, saltedPassword, "Server Key"u8)
        );
    }
}
