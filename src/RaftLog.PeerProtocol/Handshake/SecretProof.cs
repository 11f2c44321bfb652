using System.Security.Cryptography;

namespace RaftLog.PeerProtocol.Handshake;

/// <summary>
/// Mutual proof of the shared secret: an HMAC-SHA256 over a label and the handshake transcript, which includes both
/// nonces. Each side uses a different label, which prevents reflection attacks.
/// </summary>
internal static class SecretProof
{
    private static ReadOnlySpan<byte> DiallerLabel => "raftlog peer dialler\0"u8;

    private static ReadOnlySpan<byte> AcceptorLabel => "raftlog peer acceptor\0"u8;

    /// <summary>
    /// Computes the dialler's proof. It is sent first, so that an unauthenticated client gets no HMAC to brute-force
    /// offline.
    /// </summary>
    internal static byte[] OfDialler(byte[]? secret, ReadOnlySpan<byte> hello, ReadOnlySpan<byte> challenge) =>
        Compute(secret, DiallerLabel, hello, challenge, default);

    /// <summary>Computes the acceptor's proof, which also covers the dialler's proof.</summary>
    internal static byte[] OfAcceptor(
        byte[]? secret,
        ReadOnlySpan<byte> hello,
        ReadOnlySpan<byte> challenge,
        ReadOnlySpan<byte> diallerProof
    ) => Compute(secret, AcceptorLabel, hello, challenge, diallerProof);

    /// <summary>Compares in constant time.</summary>
    internal static bool AreEqual(ReadOnlySpan<byte> a, ReadOnlySpan<byte> b) =>
        CryptographicOperations.FixedTimeEquals(a, b);

    private static byte[] Compute(
        byte[]? secret,
        ReadOnlySpan<byte> label,
        ReadOnlySpan<byte> hello,
        ReadOnlySpan<byte> challenge,
        ReadOnlySpan<byte> proof
    )
    {
        if (secret is null)
            return new byte[HandshakeCodec.ProofBytes];
        using var hmac = IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, secret);
        hmac.AppendData(label);
        hmac.AppendData(hello);
        hmac.AppendData(challenge);
        hmac.AppendData(proof);
        return hmac.GetHashAndReset();
    }
}
