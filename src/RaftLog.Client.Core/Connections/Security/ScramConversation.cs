using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace RaftLog.Client.Connections.Security;

/// <summary>
/// SCRAM (RFC 5802, 7677) without channel binding: mutual authentication without sending the password. Like Kafka, it
/// does not normalize passwords.
/// </summary>
/// <param name="mechanism">The registered name.</param>
/// <param name="hash">The mechanism's hash algorithm.</param>
/// <param name="username">The user.</param>
/// <param name="password">The password.</param>
/// <param name="nonce">A unique string of printable characters without commas.</param>
/// <param name="saltedPasswords">The client's cache.</param>
internal sealed class ScramConversation(
    string mechanism,
    HashAlgorithmName hash,
    string username,
    string password,
    string nonce,
    SaltedPasswordCache saltedPasswords
) : ISaslConversation
{
    /// <summary>
    /// Fewer iterations would make a captured exchange cheap to brute-force. Kafka has the same minimum.
    /// </summary>
    private const int IterationsMin = 4096;

    /// <summary>A broker must not keep the client busy for minutes.</summary>
    private const int IterationsMax = 10_000_000;

    private const string Header = "n,,";

    private readonly string _clientFirstBare =
        $"n={username.Replace("=", "=3D", StringComparison.Ordinal).Replace(",", "=2C", StringComparison.Ordinal)},r={nonce}";
    private byte[]? _serverSignature;
    private bool _isEnded;

    public string Mechanism => mechanism;

    public ValueTask<byte[]> BeginAsync(CancellationToken ct) =>
        ValueTask.FromResult(Encoding.UTF8.GetBytes(Header + _clientFirstBare));

    public byte[]? EvaluateChallenge(ReadOnlySpan<byte> token)
    {
        var message = Encoding.UTF8.GetString(token);
        if (_serverSignature is null)
            return CreateClientFinal(message);
        var isVerified =
            !_isEnded
            && TryDecode(Attribute(message, 0, 'v'), out var signature)
            && CryptographicOperations.FixedTimeEquals(signature, _serverSignature);
        _isEnded = true;
        return isVerified
            ? null
            : throw new SaslException("The SCRAM server signature is invalid, so the broker may be an impostor.");
    }

    internal static string NewNonce() => Convert.ToBase64String(RandomNumberGenerator.GetBytes(24));

    private byte[] CreateClientFinal(string serverFirst)
    {
        var serverNonce = Attribute(serverFirst, 0, 'r');
        var isValid = serverNonce.Length > nonce.Length && serverNonce.StartsWith(nonce, StringComparison.Ordinal);
        if (
            !isValid
            | !TryDecode(Attribute(serverFirst, 1, 's'), out var salt)
            | !int.TryParse(
                Attribute(serverFirst, 2, 'i'),
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out var iterations
            )
        )
            throw new SaslException($"The broker's response is not a valid {mechanism} message.");
        if (iterations is < IterationsMin or > IterationsMax)
            throw new SaslException(
                $"The broker requires {iterations} iterations; the client supports {IterationsMin} to {IterationsMax}."
            );

        var finalWithoutProof = $"c={Convert.ToBase64String(Encoding.UTF8.GetBytes(Header))},r={serverNonce}";
        var authMessage = Encoding.UTF8.GetBytes($"{_clientFirstBare},{serverFirst},{finalWithoutProof}");
        var salted = saltedPasswords.Get(hash, password, salt, iterations);
        var (clientKey, storedKey, serverKey) = ScramKeyDerivation.DeriveKeys(hash, salted.Span);
        var proof = CryptographicOperations.HmacData(hash, storedKey, authMessage);
        for (var i = 0; i < proof.Length; i++)
            proof[i] ^= clientKey[i];
        _serverSignature = CryptographicOperations.HmacData(hash, serverKey, authMessage);
        return Encoding.UTF8.GetBytes($"{finalWithoutProof},p={Convert.ToBase64String(proof)}");
    }

    /// <summary>
    /// Returns the value of the attribute at a fixed index, or an empty string if the name does not match.
    /// </summary>
    private static string Attribute(string message, int index, char name)
    {
        var parts = message.Split(',');
        return index < parts.Length && parts[index].StartsWith($"{name}=", StringComparison.Ordinal)
            ? parts[index][2..]
            : "";
    }

    private static bool TryDecode(string text, out byte[] bytes)
    {
        bytes = new byte[text.Length];
        var isDecoded = Convert.TryFromBase64String(text, bytes, out var length);
        bytes = bytes[..length];
        return isDecoded && length > 0;
    }
}
