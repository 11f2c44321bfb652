using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Logging;

namespace RaftLog.Server.Security.Authentication;

/// <summary>
/// The bearer token in <c>admin.tokenFile</c>, which grants read access to the admin endpoint. The file is read for
/// each request. Thread-safe.
/// </summary>
/// <param name="logger">Logs reloads.</param>
/// <exception cref="BrokerStartException">The file is unreadable or holds no valid token.</exception>
internal sealed class ScraperToken(string path, ILogger logger)
{
    private readonly ReloadedSecret _token = new("admin.tokenFile", path, logger, lengthMin: 16)
    {
        LogFailure = AuthenticationLog.TokenNotRenewed,
    };

    /// <summary>Compares a presented token with the current token, in constant time.</summary>
    internal bool Matches(string given) =>
        CryptographicOperations.FixedTimeEquals(HashOf(given), HashOf(_token.Reload()));

    private static byte[] HashOf(string token) => SHA256.HashData(Encoding.UTF8.GetBytes(token));
}
