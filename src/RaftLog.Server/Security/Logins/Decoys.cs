using System.Collections.Immutable;
using System.Numerics;
using System.Security.Cryptography;
using System.Text;
using RaftLog.Coordination.Metadata;

namespace RaftLog.Server.Security.Logins;

/// <summary>
/// What names are shown that no user has: credentials as most users have them, the same on every broker and each time. Who could tell them from users
/// would know which users there are. Immutable.
/// </summary>
/// <param name="SaltKey">
/// What salts are made from. It is the uuid of the first broker's data directory: all brokers know it, clients are not told, and it stays for as long as
/// that broker does. Nothing that comes from a password will do: anybody could then try passwords against a salt.
/// </param>
/// <param name="Sha256Iterations">The usual iterations of SCRAM-SHA-256.</param>
/// <param name="Sha512Iterations">Those of SCRAM-SHA-512.</param>
/// <param name="PasswordMechanism">Which credential a password itself is checked against, as a rule.</param>
internal sealed record Decoys(Guid SaltKey, int Sha256Iterations, int Sha512Iterations, ScramMechanism PasswordMechanism)
{
    private const int SaltBits = 130;
    private const int SaltBytesMax = 4096;
    private const string SaltDigits = "0123456789abcdefghijklmnopqrstuvwxyz";

    /// <summary>The length of the usual salt if that is binary, as RaftLog's and librdkafka's are; 0 if it is text, as Kafka's are.</summary>
    internal int BinarySaltBytes { get; init; }

    /// <summary>The decoys that go with the users of a cluster.</summary>
    internal static Decoys Of(MetadataImage image)
    {
        var users = image.Users.Values.ToArray();
        return new Decoys(
            image.Brokers.IsEmpty ? Guid.Empty : image.Brokers.First().Value.NodeUuid,
            MostUsual(users.Select(static user => user.Sha256)),
            MostUsual(users.Select(static user => user.Sha512)),
            users.Count(static user => user.Sha512 is null) * 2 > users.Length ? ScramMechanism.Sha256 : ScramMechanism.Sha512)
        {
            BinarySaltBytes = users.SelectMany(static user => (ScramCredential?[])[user.Sha256, user.Sha512]).OfType<ScramCredential>()
                .CountBy(static credential => IsText(credential.Salt) ? 0 : Math.Min(credential.Salt.Length, SaltBytesMax))
                .DefaultIfEmpty().MaxBy(static form => (form.Value, form.Key)).Key,
        };
    }

    internal int IterationsOf(ScramMechanism mechanism) => mechanism == ScramMechanism.Sha512 ? Sha512Iterations : Sha256Iterations;

    /// <summary>A credential that no password fits.</summary>
    internal ScramCredential CredentialOf(string name, ScramMechanism mechanism)
    {
        var salt = SaltOf(name, mechanism);
        ImmutableArray<byte> key = [.. ScramKeys.Hmac(mechanism, salt.AsSpan(), Encoding.UTF8.GetBytes(name))];
        return new ScramCredential(IterationsOf(mechanism), salt, key, key);
    }

    /// <summary>A salt of the usual form. That of Kafka's tools is a number of 130 bits in base 36.</summary>
    internal ImmutableArray<byte> SaltOf(string name, ScramMechanism mechanism)
    {
        var hash = HMACSHA256.HashData(SaltKey.ToByteArray(), Encoding.UTF8.GetBytes($"{(int)mechanism} {name}"));
        if (BinarySaltBytes > 0) return [.. HKDF.Expand(HashAlgorithmName.SHA256, hash, BinarySaltBytes)];
        var number = new BigInteger(hash, isUnsigned: true) & ((BigInteger.One << SaltBits) - 1);
        var digits = new Stack<byte>();
        for (; number > 0; number /= SaltDigits.Length) digits.Push((byte)SaltDigits[(int)(number % SaltDigits.Length)]);
        return [.. digits];
    }

    private static bool IsText(ImmutableArray<byte> salt) => salt.All(static b => SaltDigits.Contains((char)b, StringComparison.Ordinal));

    /// <summary>The iterations that most of the credentials have; of several the highest.</summary>
    private static int MostUsual(IEnumerable<ScramCredential?> credentials) =>
        credentials.OfType<ScramCredential>().GroupBy(static c => c.Iterations).MaxBy(static same => (same.Count(), same.Key))?.Key ?? ScramCredential.IterationsMin;
}
