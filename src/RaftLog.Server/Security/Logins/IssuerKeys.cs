using System.Text.Json;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.Tokens;

namespace RaftLog.Server.Security.Logins;

/// <summary>
/// The public keys of who issues tokens. They are read again at an interval, and when a token comes that none of them has signed: issuers change their
/// keys when they like. What cannot be read leaves those in force that were. Any thread.
/// </summary>
internal sealed class IssuerKeys : IDisposable
{
    private readonly IKeySource _source;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _end = new();
    private readonly Lock _lock = new();
    private IReadOnlyList<SecurityKey> _keys = [];
    private string? _text;
    private string? _problem;
    private Task _reading = Task.CompletedTask;
    private long? _readTimestamp;
    private ITimer? _timer;

    /// <param name="source">Where the keys are.</param>
    /// <param name="time">Says when to read them again.</param>
    /// <param name="logger">Is told of new keys, and when they cannot be read.</param>
    internal IssuerKeys(IKeySource source, TimeProvider time, ILogger logger) => (_source, _time, _logger) = (source, time, logger);

    /// <summary>Those that were read last; empty before that.</summary>
    internal IReadOnlyList<SecurityKey> Known => Volatile.Read(ref _keys);

    /// <summary>Reads the keys at an interval from now on, and at once if there are none. Returns before they are there.</summary>
    internal void Follow()
    {
        _timer ??= _time.CreateTimer(static self => _ = ((IssuerKeys)self!).RenewAsync(), this, _source.Interval, _source.Interval); // made with itself
        if (Known.Count == 0) _ = RenewAsync();
    }

    /// <summary>Reads the keys again, unless that was just done: whoever sends tokens must not make this broker a burden to their issuer.</summary>
    /// <returns>Completes when they are read, or cannot be.</returns>
    internal Task RenewAsync()
    {
        lock (_lock)
        {
            var isTooSoon = _readTimestamp is { } last && _time.GetElapsedTime(last) < _source.Pause;
            if (!_reading.IsCompleted || isTooSoon || _end.IsCancellationRequested) return _reading;
            _readTimestamp = _time.GetTimestamp();
            return _reading = Task.Run(ReadAsync);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _timer?.Dispose();
        _end.Cancel();
    }

    private async Task ReadAsync()
    {
        try
        {
            var text = await _source.ReadAsync(_end.Token);
            if (text != _text) Take(text, mayBeEmpty: true);
            _problem = null;
        }
        catch (Exception e)
        {
            // Whatever it is, tokens are held against the known keys, and the next attempt comes.
            if (_end.IsCancellationRequested || _problem == e.Message) return;
            if (Known.Count == 0) Log.KeysMissing(_logger, _source.Name, e.Message);
            else if (_problem is null) Log.KeysNotRenewed(_logger, _source.Name, e.Message);
            _problem = e.Message;
        }
    }

    /// <summary>Believes the keys of a JWK set from now on, and no others.</summary>
    /// <param name="text">The set.</param>
    /// <param name="mayBeEmpty">True to accept a set without usable keys, by which the issuer revokes all.</param>
    /// <exception cref="ArgumentException">It is none, or has no public key for signatures.</exception>
    internal void Take(string text, bool mayBeEmpty = false)
    {
        var keys = Parse(text);
        if (keys.Length == 0 && !mayBeEmpty) throw new ArgumentException("it holds no public keys for signatures");
        Volatile.Write(ref _keys, keys);
        _text = text;
        Log.KeysRead(_logger, Known.Count, _source.Name);
    }

    private static SecurityKey[] Parse(string text)
    {
        try
        {
            // Any JSON object would pass for an empty set, also an error message.
            using var json = JsonDocument.Parse(text);
            _ = json.RootElement.GetProperty("keys").GetArrayLength();
            var set = new JsonWebKeySet(text);
            foreach (var key in set.Keys.Where(static key => !IsForSignatures(key)).ToList()) set.Keys.Remove(key);

            // A key that both sides know is none to believe: whoever can check a token could make one.
            return [.. set.GetSigningKeys().Where(static key => key is not SymmetricSecurityKey)];
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            throw new ArgumentException("that is no JWK set", e);
        }
    }

    /// <summary>The library checks only <c>use</c>.</summary>
    private static bool IsForSignatures(JsonWebKey key) =>
        (key.KeyOps.Count == 0 || key.KeyOps.Contains("verify")) && (string.IsNullOrEmpty(key.Alg) || TokenRules.Algorithms.Contains(key.Alg));
}
