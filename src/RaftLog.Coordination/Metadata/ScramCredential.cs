using System.Collections.Immutable;

namespace RaftLog.Coordination.Metadata;

/// <summary>
/// The SCRAM mechanisms, numbered as in Kafka's protocol. Other numbers are rejected with UNSUPPORTED_SASL_MECHANISM.
/// </summary>
public enum ScramMechanism : sbyte
{
    /// <summary>SCRAM-SHA-256</summary>
    Sha256 = 1,

    /// <summary>SCRAM-SHA-512</summary>
    Sha512 = 2,
}

/// <summary>
/// A stored SCRAM credential (RFC 5802 §3). It does not reveal the password, but allows offline dictionary attacks and
/// impersonating the broker, so <c>ToString</c> omits the salt and keys.
/// </summary>
/// <param name="Iterations">The hash iteration count.</param>
/// <param name="StoredKey">The hash of the client's key.</param>
/// <param name="ServerKey">The key with which the broker authenticates to the client.</param>
public sealed record ScramCredential(
    int Iterations,
    ImmutableArray<byte> Salt,
    ImmutableArray<byte> StoredKey,
    ImmutableArray<byte> ServerKey
)
{
    /// <summary>The fewest iterations that a credential may have; the same for both mechanisms.</summary>
    public const int IterationsMin = 4096;

    /// <summary>The most iterations that a credential may have.</summary>
    public const int IterationsMax = 16384;

    /// <summary>The length of a mechanism's hash, and so of its keys.</summary>
    public static int HashBytesOf(ScramMechanism mechanism) => mechanism == ScramMechanism.Sha512 ? 64 : 32;

    /// <inheritdoc/>
    public override string ToString() => $"{nameof(ScramCredential)} of {Iterations} iterations";
}
