using Microsoft.Extensions.Logging;

namespace RaftLog.Client.Connections.Security;

/// <summary>
/// Caches one OIDC token for all connections of a client, and refreshes it on demand. Concurrent callers share one
/// token request. Thread-safe.
/// </summary>
internal sealed class OidcTokenCache(OidcEndpoint endpoint, RaftLogClientOptions options)
{
    /// <summary>
    /// The fraction of a token's lifetime after which the token is refreshed. Connections reauthenticate later than
    /// this, so they get a new token.
    /// </summary>
    private const double RefreshAt = 0.75;

    /// <summary>
    /// The fraction of a token's lifetime after which the token counts as expired. It is below 1, because the token
    /// must still be valid when the broker validates it.
    /// </summary>
    private const double ExpireAt = 0.98;

    /// <summary>The longest wait for a refresh while the current token is valid.</summary>
    private static readonly TimeSpan RefreshWaitMax = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly ILogger _log = options.LoggerFactory.CreateLogger("RaftLog.Client.Oidc");
    private volatile OidcResult? _current;
    private volatile Task<OidcResult>? _request;
    private long _respondedAt;

    /// <summary>The start of the error message for a timeout while waiting for a token.</summary>
    internal string NoResponseMessage => $"{endpoint.Name} did not respond";

    /// <summary>True while connections wait for the issuer, and not for their brokers.</summary>
    internal bool IsWaiting => _request is { IsCompleted: false } && CurrentBefore(ExpireAt) is null;

    /// <exception cref="CallFailedException">There is no valid token, and the request for one failed.</exception>
    internal async ValueTask<string> GetAsync(CancellationToken ct)
    {
        if (CurrentBefore(RefreshAt) is { } fresh)
            return fresh;
        var request = Request();
        if (CurrentBefore(ExpireAt) is not null)
        {
            await ((Task)request)
                .WaitAsync(RefreshWaitMax, options.TimeProvider, ct)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (CurrentBefore(ExpireAt) is { } valid)
                return valid;
        }

        var result = await request.WaitAsync(ct).ConfigureAwait(false);
        // Problem is not null when the result has no token.
        return result.Token ?? throw new CallFailedException(result.Problem!, mayHaveArrived: false);
    }

    /// <summary>Drops a token that a broker has rejected, for example after the issuer has rotated its keys.</summary>
    internal void Reject(string token)
    {
        lock (_gate)
        {
            if (_current?.Token == token)
                _current = null;
        }
    }

    private string? CurrentBefore(double share) =>
        _current is { } current && options.TimeProvider.GetElapsedTime(current.RequestedAt) < current.Lifetime * share
            ? current.Token
            : null;

    /// <summary>
    /// Returns the token request in flight, or starts a new request. A completed request's result is reused for up to
    /// RetryBackoffMax, so that retries do not flood the issuer.
    /// </summary>
    private Task<OidcResult> Request()
    {
        lock (_gate)
        {
            var backoff = options.RetryBackoffMax;
            if (_request is { IsCompleted: true, Result: { Token: not null } last } && last.Lifetime / 2 < backoff)
                backoff = last.Lifetime / 2;
            if (
                _request is null
                || (_request.IsCompleted && options.TimeProvider.GetElapsedTime(_respondedAt) >= backoff)
            )
                _request = Task.Run(RefreshAsync);
            return _request;
        }
    }

    private async Task<OidcResult> RefreshAsync()
    {
        var result = await endpoint.RequestAsync().ConfigureAwait(false);
        lock (_gate)
        {
            _respondedAt = options.TimeProvider.GetTimestamp();
            if (result.Token is not null)
                _current = result;
        }

        if (result.Problem is { } problem && CurrentBefore(ExpireAt) is not null)
            SaslLog.RefreshFailed(_log, problem.Description);
        return result;
    }
}
