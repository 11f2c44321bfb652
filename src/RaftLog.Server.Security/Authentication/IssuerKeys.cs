using System.Text.Json;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.Tokens;

namespace RaftLog.Server.Security.Authentication;

/// <summary>
/// A token issuer's public keys. Issuers can rotate keys at any time, so they are refreshed periodically and when a
/// token matches no known key. A failed refresh keeps the previous keys. Thread-safe.
/// </summary>
internal sealed class IssuerKeys : IDisposable
{
    private readonly IKeySource _source;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _lock = new();
    private IReadOnlyList<SecurityKey> _keys = [];
    private string? _text;
    private string? _problem;
    private Task _reading = Task.CompletedTask;
    private long? _readTimestamp;
    private ITimer? _timer;

    internal IssuerKeys(IKeySource source, TimeProvider time, ILogger logger) =>
        (_source, _time, _logger) = (source, time, logger);

    /// <summary>The most recently loaded keys; empty until the first load.</summary>
    internal IReadOnlyList<SecurityKey> Current => Volatile.Read(ref _keys);

    /// <summary>
    /// Starts periodic refreshes, and an immediate refresh if there are no keys. Does not wait for that refresh.
    /// </summary>
    internal void StartRefreshing()
    {
        // self is not null: the timer's state is this object.
        _timer ??= _time.CreateTimer(
            static self => _ = ((IssuerKeys)self!).RefreshAsync(),
            this,
            _source.RefreshInterval,
            _source.RefreshInterval
        );
        if (Current.Count == 0)
            _ = RefreshAsync();
    }

    /// <summary>Refreshes the keys. Rate-limited, so that clients cannot make the broker flood the issuer.</summary>
    /// <returns>A task that completes when the refresh has succeeded or failed.</returns>
    internal Task RefreshAsync()
    {
        lock (_lock)
        {
            var isTooSoon = _readTimestamp is { } last && _time.GetElapsedTime(last) < _source.RefreshIntervalMin;
            if (!_reading.IsCompleted || isTooSoon || _stopping.IsCancellationRequested)
                return _reading;
            _readTimestamp = _time.GetTimestamp();
            return _reading = Task.Run(ReadAsync);
        }
    }

    public void Dispose()
    {
        _timer?.Dispose();
        _stopping.Cancel();
    }

    private async Task ReadAsync()
    {
        try
        {
            var text = await _source.ReadAsync(_stopping.Token);
            if (text != _text)
                Load(text, mayBeEmpty: true);
            _problem = null;
        }
        catch (Exception e)
        {
            // On any failure, keep the known keys and retry at the next refresh.
            if (_stopping.IsCancellationRequested || _problem == e.Message)
                return;
            if (Current.Count == 0)
                AuthenticationLog.KeysMissing(_logger, _source.Name, e.Message);
            else if (_problem is null)
                AuthenticationLog.KeysNotRenewed(_logger, _source.Name, e.Message);
            _problem = e.Message;
        }
    }

    /// <summary>Replaces the trusted keys with those in a JWK set.</summary>
    /// <param name="mayBeEmpty">True to accept a set without usable keys, which revokes all keys.</param>
    /// <exception cref="ArgumentException">The text is not a JWK set, or has no public signing key.</exception>
    internal void Load(string text, bool mayBeEmpty = false)
    {
        var keys = Parse(text);
        if (keys.Length == 0 && !mayBeEmpty)
            throw new ArgumentException("the JWK set has no public signing keys");
        Volatile.Write(ref _keys, keys);
        _text = text;
        AuthenticationLog.KeysRead(_logger, Current.Count, _source.Name);
    }

    private static SecurityKey[] Parse(string text)
    {
        try
        {
            // Require a "keys" array. The library would parse any JSON object, even an error response, as an empty set.
            using var json = JsonDocument.Parse(text);
            _ = json.RootElement.GetProperty("keys").GetArrayLength();
            var set = new JsonWebKeySet(text);
            foreach (var key in set.Keys.Where(static key => !IsForSignatures(key)).ToList())
                set.Keys.Remove(key);

            // Never trust symmetric keys: any party that can verify a token could also forge one.
            return [.. set.GetSigningKeys().Where(static key => key is not SymmetricSecurityKey)];
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            throw new ArgumentException("the content is not a JWK set", e);
        }
    }

    /// <summary>
    /// True if the key is meant for verifying signatures. The JWT library checks only the key's <c>use</c> field.
    /// </summary>
    private static bool IsForSignatures(JsonWebKey key) =>
        (key.KeyOps.Count == 0 || key.KeyOps.Contains("verify"))
        && (string.IsNullOrEmpty(key.Alg) || OAuthTokenValidator.Algorithms.Contains(key.Alg));
}
