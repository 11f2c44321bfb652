using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.Tokens;

namespace RaftLog.Server.Security.Authentication;

/// <summary>
/// A token issuer's public keys. Issuers can rotate keys at any time, so they are refreshed periodically and when a
/// token matches no known key. A failed refresh keeps the previous keys. Thread-safe.
/// </summary>
internal sealed class IssuerKeys : IDisposable
{
    /// <summary>The refresh interval while there are no keys, and so no client can authenticate.</summary>
    internal static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    private readonly IKeySource _source;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _lock = new();
    private IReadOnlyList<SecurityKey> _keys = [];
    private string? _text;
    private string? _problem;
    private Task<bool> _reading = Task.FromResult(false);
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
        _timer ??= _time.CreateTimer(_ => RefreshIfDue(), null, RetryInterval, RetryInterval);
        if (Current.Count == 0)
            RefreshIfDue();
    }

    /// <summary>Refreshes the keys. Rate-limited, so that clients cannot make the broker flood the issuer.</summary>
    /// <returns>True if the issuer has just returned its keys, so that any other key is not the issuer's.</returns>
    internal Task<bool> RefreshAsync() => RefreshAsync(_source.RefreshIntervalMin);

    public void Dispose()
    {
        _timer?.Dispose();
        _stopping.Cancel();
    }

    private void RefreshIfDue() => _ = RefreshAsync(_source.RefreshInterval);

    private Task<bool> RefreshAsync(TimeSpan interval)
    {
        lock (_lock)
        {
            if (!_reading.IsCompleted)
                return _reading;
            var isTooSoon =
                _readTimestamp is { } last
                && _time.GetElapsedTime(last) < (Current.Count == 0 ? RetryInterval : interval);
            if (isTooSoon || _stopping.IsCancellationRequested)
                return Task.FromResult(false);
            _readTimestamp = _time.GetTimestamp();
            return _reading = Task.Run(ReadAsync);
        }
    }

    private async Task<bool> ReadAsync()
    {
        try
        {
            var text = await _source.ReadAsync(_stopping.Token);
            if (text != _text)
                Load(text, mayBeEmpty: true);
            _problem = null;
            return true;
        }
        catch (Exception e)
        {
            // On any failure, keep the known keys and retry at the next refresh.
            if (_stopping.IsCancellationRequested || _problem == e.Message)
                return false;
            if (Current.Count == 0)
                AuthenticationLog.KeysMissing(_logger, _source.Name, e.Message);
            else if (_problem is null)
                AuthenticationLog.KeysNotRenewed(_logger, _source.Name, e.Message);
            _problem = e.Message;
            return false;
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
            var set = new JsonWebKeySet();
            foreach (var node in JsonNode.Parse(text)?["keys"]?.AsArray() ?? throw new JsonException())
            {
                if (node is JsonObject members && KeyOf(members) is var key && IsForSignatures(key))
                    set.Keys.Add(key);
            }

            // Never trust symmetric keys: any party that can verify a token could also forge one.
            return [.. set.GetSigningKeys().Where(static key => key is not SymmetricSecurityKey)];
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            throw new ArgumentException("the content is not a JWK set", e);
        }
    }

    /// <summary>Some issuers write null for an absent member, which the library rejects.</summary>
    private static JsonWebKey KeyOf(JsonObject members)
    {
        foreach (var (name, _) in members.Where(static member => member.Value is null).ToList())
            members.Remove(name);
        return new JsonWebKey(members.ToJsonString());
    }

    /// <summary>
    /// True if the key is meant for verifying signatures. The JWT library checks only the key's <c>use</c> field.
    /// </summary>
    private static bool IsForSignatures(JsonWebKey key) =>
        (key.KeyOps.Count == 0 || key.KeyOps.Contains("verify"))
        && (string.IsNullOrEmpty(key.Alg) || OAuthTokenValidator.Algorithms.Contains(key.Alg));
}
