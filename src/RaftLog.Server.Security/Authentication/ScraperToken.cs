using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Logging;

namespace RaftLog.Server.Security.Authentication;

/// <summary>
/// The bearer token in <c>admin.tokenFile</c>, which grants read access to the admin endpoint. Changes to the file are
/// picked up. Thread-safe.
/// </summary>
internal sealed class ScraperToken
{
    /// <summary>The minimum time between reads of the file.</summary>
    internal static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);

    private const string Key = "admin.tokenFile";
    private const int CharactersMin = 16;

    private readonly string _path;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Lock _lock = new();
    private byte[] _hash;
    private long _readTimestamp;
    private string? _problem;

    /// <param name="path">The file.</param>
    /// <param name="time">The clock for reloads.</param>
    /// <param name="logger">Logs reload failures.</param>
    /// <exception cref="BrokerStartException">The file is unreadable or holds no valid token.</exception>
    internal ScraperToken(string path, TimeProvider time, ILogger logger)
    {
        (_path, _time, _logger) = (path, time, logger);
        _hash = Read();
        _readTimestamp = time.GetTimestamp();
    }

    /// <summary>Compares a presented token with the current token, in constant time.</summary>
    internal bool Matches(string given) => CryptographicOperations.FixedTimeEquals(HashOf(given), Current());

    private byte[] Current()
    {
        lock (_lock)
        {
            if (_time.GetElapsedTime(_readTimestamp) < CheckInterval)
                return _hash;
            _readTimestamp = _time.GetTimestamp();
            try
            {
                _hash = Read();
                _problem = null;
            }
            catch (BrokerStartException e)
            {
                if (_problem != e.Message)
                    AuthenticationLog.TokenNotRenewed(_logger, e.Message);
                _problem = e.Message;
            }

            return _hash;
        }
    }

    private byte[] Read()
    {
        var token = SecretFile.Read(Key, _path);
        return token.Length >= CharactersMin
            ? HashOf(token)
            : throw new BrokerStartException(
                $"{Key}: {_path} needs a token of at least {CharactersMin} characters; generate one with openssl rand -hex 32"
            );
    }

    private static byte[] HashOf(string token) => SHA256.HashData(Encoding.UTF8.GetBytes(token));
}
