using System.Collections.Immutable;
using System.Numerics;
using System.Security.Cryptography;
using System.Text;
using RaftLog.Coordination.Metadata;

namespace RaftLog.Server.Security.Authentication;

/// <summary>
/// Fake credentials for unknown user names, to prevent user enumeration. They resemble the most common real
/// credentials, and are the same on every broker and every attempt. Immutable.
/// </summary>
/// <param name="SaltKey">
/// The key for deriving salts: the uuid of the first broker's data directory. All brokers know it, unauthenticated
/// clients do not, and it is stable while that broker exists. It must not be derived from a password, or the salts
/// would allow offline password guessing.
/// </param>
/// <param name="Sha256Iterations">The most common SCRAM-SHA-256 iteration count.</param>
/// <param name="Sha512Iterations">The most common SCRAM-SHA-512 iteration count.</param>
/// <param name="PasswordMechanism">The credential that most users' PLAIN passwords are checked against.</param>
internal sealed record Decoys(
    Guid SaltKey,
    int Sha256Iterations,
    int Sha512Iterations,
    ScramMechanism PasswordMechanism
)
{
    private const int SaltBits = 130;
    private const int SaltBytesMax = 4096;
    private const string SaltDigits = "0123456789abcdefghijklmnopqrstuvwxyz";

    /// <summary>
    /// The most common salt length if salts are binary (RaftLog, librdkafka); 0 if they are text (Kafka).
    /// </summary>
    internal int BinarySaltBytes { get; init; }

    /// <summary>Creates decoys that resemble the cluster's users.</summary>
    internal static Decoys Of(MetadataImage image)
    {
        var users = image.Users.Values.ToArray();
        return new Decoys(
            image.Brokers.IsEmpty ? Guid.Empty : image.Brokers.First().Value.NodeUuid,
            MostCommonIterations(users.Select(static user => user.Sha256)),
            MostCommonIterations(users.Select(static user => user.Sha512)),
            users.Count(static user => user.Sha512 is null) * 2 > users.Length
                ? ScramMechanism.Sha256
                : ScramMechanism.Sha512
        )
        {
            BinarySaltBytes = users
                .SelectMany(static user => (ScramCredential?[])[user.Sha256, user.Sha512])
                .OfType<ScramCredential>()
                .CountBy(static credential =>
                    IsText(credential.Salt) ? 0 : Math.Min(credential.Salt.Length, SaltBytesMax)
                )
                .DefaultIfEmpty()
                .MaxBy(static form => (form.Value, form.Key))
                .Key,
        };
    }

    internal int IterationsOf(ScramMechanism mechanism) =>
        mechanism == ScramMechanism.Sha512 ? Sha512Iterations : Sha256Iterations;

    /// <summary>Returns a credential that no password matches.</summary>
    internal ScramCredential CredentialOf(string name, ScramMechanism mechanism)
    {
        var salt = SaltOf(name, mechanism);
        ImmutableArray<byte> key = [.. ScramKeys.Hmac(mechanism, salt.AsSpan(), Encoding.UTF8.GetBytes(name))];
        return new ScramCredential(IterationsOf(mechanism), salt, key, key);
    }

    /// <summary>Derives a salt in the most common format. Kafka's tools use a 130-bit number in base 36.</summary>
    internal ImmutableArray<byte> SaltOf(string name, ScramMechanism mechanism)
    {
        var hash = HMACSHA256.HashData(SaltKey.ToByteArray(), Encoding.UTF8.GetBytes($"{(int)mechanism} {name}"));
        if (BinarySaltBytes > 0)
            return [.. HKDF.Expand(HashAlgorithmName.SHA256, hash, BinarySaltBytes)];
        var number = new BigInteger(hash, isUnsigned: true) & ((BigInteger.One << SaltBits) - 1);
        var digits = new Stack<byte>();
        for (; number > 0; number /= SaltDigits.Length)
            digits.Push((byte)SaltDigits[(int)(number % SaltDigits.Length)]);
        return [.. digits];
    }

    private static bool IsText(ImmutableArray<byte> salt) =>
        salt.All(static b => SaltDigits.Contains((char)b, StringComparison.Ordinal));

    /// <summary>Returns the most common iteration count, preferring the highest in a tie.</summary>
    private static int MostCommonIterations(IEnumerable<ScramCredential?> credentials) =>
        credentials
            .OfType<ScramCredential>()
            .GroupBy(static c => c.Iterations)
            .MaxBy(static same => (same.Count(), same.Key))
            ?.Key
        ?? ScramCredential.IterationsMin;
}
