using System.Security.Cryptography;
using System.Text;

namespace RaftLog.Simulation.Wire;

/// <summary>The client's side of SCRAM, written from RFC 5802 alone; tests change what it sends.</summary>
internal sealed class ScramClient(
    HashAlgorithmName hash,
    string user,
    string password,
    string nonce = "fyko+d2lbbFgONRv9qkxdawL"
)
{
    private byte[] _salted = [];
    private string _exchange = "";

    public string First => $"n,,{Bare}";

    /// <summary>The client-first-message-bare of RFC 5802: the escaped user name and the nonce.</summary>
    private string Bare =>
        $"n={user.Replace("=", "=3D", StringComparison.Ordinal).Replace(",", "=2C", StringComparison.Ordinal)},r={nonce}";

    /// <summary>Builds the client-final-message in response to the broker's challenge.</summary>
    /// <param name="challenge">The challenge.</param>
    /// <param name="sentNonce">Computes the nonce to send from the client's and the broker's nonces.</param>
    public string Final(string challenge, Func<string, string, string>? sentNonce = null)
    {
        var parts = challenge.Split(',');
        var whole = parts[0][2..];
        var iterations = int.Parse(parts[2][2..], System.Globalization.CultureInfo.InvariantCulture);
        _salted = Rfc2898DeriveBytes.Pbkdf2(
            password,
            Convert.FromBase64String(parts[1][2..]),
            iterations,
            hash,
            hash == HashAlgorithmName.SHA512 ? 64 : 32
        );
        var unproved = $"c=biws,r={sentNonce?.Invoke(nonce, whole) ?? whole}";
        _exchange = $"{Bare},{challenge},{unproved}";
        var clientKey = Hmac(_salted, "Client Key");
        var signature = Hmac(CryptographicOperations.HashData(hash, clientKey), _exchange);
        return $"{unproved},p={Convert.ToBase64String([.. clientKey.Zip(signature, static (a, b) => (byte)(a ^ b))])}";
    }

    /// <summary>Computes the server-final-message expected from a broker that has the user's credential.</summary>
    public string ExpectedSignature() => $"v={Convert.ToBase64String(Hmac(Hmac(_salted, "Server Key"), _exchange))}";

    private byte[] Hmac(byte[] key, string text) =>
        CryptographicOperations.HmacData(hash, key, Encoding.UTF8.GetBytes(text));
}
