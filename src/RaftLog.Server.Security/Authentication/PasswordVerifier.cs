using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using RaftLog.Coordination.Metadata;

namespace RaftLog.Server.Security.Authentication;

/// <summary>
/// Checks passwords against SCRAM credentials. PBKDF2 takes milliseconds, and an HTTP client sends its password with
/// every request, so the verifier keeps an HMAC of each password that has matched. A wrong password always costs the
/// full derivation. Thread-safe.
/// </summary>
internal sealed class PasswordVerifier
{
    private readonly byte[] _key = RandomNumberGenerator.GetBytes(32);

    /// <summary>A changed password is a new credential object, so an entry is never stale.</summary>
    private readonly ConditionalWeakTable<ScramCredential, byte[]> _verified = [];

    private long _derivations;

    /// <summary>The number of checks that have run PBKDF2.</summary>
    internal long Derivations => Interlocked.Read(ref _derivations);

    internal bool Matches(ScramMechanism mechanism, ScramCredential credential, ReadOnlySpan<byte> password)
    {
        var digest = HMACSHA256.HashData(_key, password);
        if (_verified.TryGetValue(credential, out var known) && CryptographicOperations.FixedTimeEquals(digest, known))
            return true;

        Interlocked.Increment(ref _derivations);
        var given = ScramKeys.OfPassword(mechanism, password, credential.Salt, credential.Iterations);
        if (!CryptographicOperations.FixedTimeEquals(given.StoredKey.AsSpan(), credential.StoredKey.AsSpan()))
            return false;
        _verified.AddOrUpdate(credential, digest);
        return true;
    }
}
