using RaftLog.Protocol;

namespace RaftLog.Server.Security.Authentication;

/// <summary>
/// The SASL state machine of one connection, including re-authentication.
/// <code>
/// Handshake --SaslHandshake--> Tokens --last token--> Done --SaslHandshake--> Tokens ...
/// </code>
/// A request that is invalid during authentication closes the connection. Calls are serialized: no request is read
/// until the previous token has its response.
/// </summary>
/// <param name="services">The shared authentication services.</param>
/// <param name="settings">The listener's SASL settings.</param>
/// <param name="client">The client, whose principal is set on success.</param>
/// <param name="cancellationToken">Cancelled when the connection closes.</param>
internal sealed class SaslAuthenticator(
    AuthenticationServices services,
    SaslListenerSettings settings,
    ClientIdentity client,
    CancellationToken cancellationToken
)
{
    private readonly long _startedTimestamp = services.Time.GetTimestamp();
    private State _state;
    private ISaslExchange? _exchange;
    private string _mechanism = "";
    private bool _hasWaited;
    private bool _hasFailed;
    private string? _user;
    private long _authenticatedTimestamp;
    private TimeSpan? _lifetime;
    private volatile bool _isAuthenticated;

    private enum State : byte
    {
        Handshake,
        Tokens,
        RawTokens,
        Done,
        Failed,
    }

    /// <summary>Called after each successful authentication, before its response.</summary>
    internal Action? Succeeded { get; init; }

    /// <summary>True once the client has authenticated. Thread-safe.</summary>
    internal bool IsAuthenticated => _isAuthenticated;

    /// <summary>True when the next frame is a raw token instead of a request, as after SaslHandshake v0.</summary>
    internal bool ExpectsRawToken => _state == State.RawTokens;

    /// <summary>
    /// True when the initial authentication was rejected with an error token, and the client has not yet acknowledged
    /// it.
    /// </summary>
    internal bool IsFailureUnacknowledged => _hasFailed && _state == State.Tokens && !_isAuthenticated;

    internal IReadOnlyList<string> Mechanisms => settings.Mechanisms;

    /// <summary>
    /// The time that the connection has been unauthenticated; zero after authentication. Thread-safe.
    /// </summary>
    internal TimeSpan UnauthenticatedTime =>
        _isAuthenticated ? TimeSpan.Zero : services.Time.GetElapsedTime(_startedTimestamp);

    /// <summary>Returns null if the API is allowed in the current state, otherwise the violation.</summary>
    internal ProtocolViolation? CheckRequest(ApiKey api)
    {
        if (_state == State.Failed)
            return ProtocolViolation.AfterFailedAuthentication(api);
        if (api is ApiKey.ApiVersions or ApiKey.SaslHandshake or ApiKey.SaslAuthenticate)
            return null;
        if (!_isAuthenticated)
            return _hasFailed
                ? ProtocolViolation.AfterFailedAuthentication(api)
                : ProtocolViolation.BeforeAuthentication(api, client);
        return _lifetime is { } lifetime && services.Time.GetElapsedTime(_authenticatedTimestamp) > lifetime
            ? ProtocolViolation.SessionExpired(api)
            : null;
    }

    /// <summary>Handles the client's choice of mechanism.</summary>
    /// <param name="mechanism">The mechanism's name.</param>
    /// <param name="version">The SaslHandshake version, which determines how tokens are framed.</param>
    /// <returns>The error, and whether to close the connection after the response.</returns>
    internal (ErrorCode Error, bool Ends) SelectMechanism(string mechanism, short version)
    {
        if (_state == State.Done && _lifetime is null)
            return (ErrorCode.IllegalSaslState, false);
        if (_state is State.Tokens)
            return Fail(ErrorCode.IllegalSaslState, new("it sent a second SaslHandshake during authentication"));
        if (!settings.Mechanisms.Contains(mechanism))
            return Fail(ErrorCode.UnsupportedSaslMechanism, new("the SASL mechanism is not enabled on the listener"));
        _exchange =
            _isAuthenticated && mechanism != _mechanism
                ? new RejectedExchange(
                    new SaslFailure(
                        "it changed the mechanism during re-authentication",
                        $"SASL mechanism '{mechanism}' requested by client is not supported for re-authentication of mechanism '{_mechanism}'"
                    )
                )
                : SaslMechanisms.Begin(mechanism, services.Users, settings, QueuePasswordCheckAsync);
        (_mechanism, _hasWaited, _hasFailed) = (mechanism, false, false);
        _state = version == 0 ? State.RawTokens : State.Tokens;
        return default;
    }

    /// <summary>Processes a client token.</summary>
    /// <param name="token">The token. This method takes ownership of the array.</param>
    /// <exception cref="OperationCanceledException">The client disconnected.</exception>
    internal async Task<SaslTokenResponse> AuthenticateAsync(byte[] token)
    {
        if (_state == State.Done)
            return new(
                ErrorCode.IllegalSaslState,
                "SaslAuthenticate request received after successful authentication",
                [],
                false
            );
        if (_exchange is not { } exchange || _state is not (State.Tokens or State.RawTokens))
        {
            Fail(ErrorCode.IllegalSaslState, new("it sent SaslAuthenticate before SaslHandshake"));
            return new(ErrorCode.IllegalSaslState, "SaslAuthenticate request received before SaslHandshake", [], true);
        }

        if (!_hasWaited && services.Failures.DelayOf(client.Address.Address) is var delay && delay > TimeSpan.Zero)
            await Task.Delay(delay, services.Time, cancellationToken);
        _hasWaited = true;
        var step = await exchange.NextAsync(token);
        var failure = step.Failure ?? FindChangedIdentity(step);
        if (failure is { IsTemporary: true })
        {
            Fail(ErrorCode.NetworkException, failure);
            return new(ErrorCode.NetworkException, null, [], true) { IsTemporary = true };
        }

        if (failure is not null)
        {
            if (!_hasFailed)
                services.Failures.RecordFailure(client.Address.Address);
            if (step.Failure is not null && step.Token.Length > 0)
            {
                ReportFailure(failure);
                return new(ErrorCode.None, null, step.Token, false);
            }

            var text = failure.Text
                ?? $"Authentication failed during {(_isAuthenticated ? "re-" : "")}authentication due to invalid credentials with SASL mechanism {_mechanism}";
            Fail(ErrorCode.SaslAuthenticationFailed, failure);
            return new(ErrorCode.SaslAuthenticationFailed, text, [], true);
        }

        if (step.User is null)
            return new(ErrorCode.None, null, step.Token, false);
        client.Groups = step.Groups;
        Finish(step.User, step.Lifetime);
        return new(ErrorCode.None, null, step.Token, false)
        {
            SessionLifetimeMs = (long)(_lifetime?.TotalMilliseconds ?? 0),
            HasNoToken = step.HasNoToken,
        };
    }

    private Task<SaslStep> QueuePasswordCheckAsync(Func<SaslStep> check) =>
        services.Checks.CheckAsync(client.Address.Address, _isAuthenticated, check, cancellationToken);

    /// <summary>Fetch sessions and caches rely on a connection's identity, so it must not change.</summary>
    private SaslFailure? FindChangedIdentity(in SaslStep step)
    {
        if (_user is null || step.User is null)
            return null;
        if (step.User != _user)
            return new(
                "it changed the user during re-authentication",
                $"Cannot change principals during re-authentication from User.{_user}: User.{step.User}",
                step.User
            );
        return step.Groups.SequenceEqual(client.Groups)
            ? null
            : new("its groups have changed, so it must reconnect", User: _user) { IsTemporary = true };
    }

    private void Finish(string user, TimeSpan? credentialLifetime)
    {
        _lifetime =
            credentialLifetime < settings.SessionLifetime || settings.SessionLifetime is null
                ? credentialLifetime
                : settings.SessionLifetime;
        _user = user;
        _exchange = null;
        _authenticatedTimestamp = services.Time.GetTimestamp();
        client.Principal = ClientIdentity.UserPrefix + user;
        _state = State.Done;
        _isAuthenticated = true;
        Succeeded?.Invoke();
        AuthenticationLog.LoggedIn(services.Logger, client, client.Principal, client.Listener, _mechanism);
        services.Audit?.Authenticated(client, _mechanism);
    }

    private (ErrorCode Error, bool Ends) Fail(ErrorCode error, SaslFailure failure)
    {
        _state = State.Failed;
        _exchange = null;
        ReportFailure(failure);
        return (error, true);
    }

    /// <summary>
    /// Logs a failure only once, even though some mechanisms need two steps to end a failed exchange.
    /// </summary>
    private void ReportFailure(SaslFailure failure)
    {
        if (_hasFailed)
            return;
        _hasFailed = true;
        var user = failure.User is { } name ? $" as '{name}'" : "";
        AuthenticationLog.LoginFailed(services.Logger, client, user, client.Listener, failure.Reason);
        services.Audit?.AuthenticationFailed(client, failure.User, failure.Reason);
    }

    /// <summary>A re-authentication that must fail. As in Kafka, the failure is returned for the first token.</summary>
    private sealed class RejectedExchange(SaslFailure failure) : ISaslExchange
    {
        public ValueTask<SaslStep> NextAsync(ReadOnlyMemory<byte> token) =>
            ValueTask.FromResult(new SaslStep([], Failure: failure));
    }
}

/// <summary>The response to a SASL token.</summary>
/// <param name="Error">The error; none if authentication continues or has succeeded.</param>
/// <param name="Message">The error message.</param>
/// <param name="Token">The broker's token.</param>
/// <param name="Ends">True to close the connection after this response.</param>
internal sealed record SaslTokenResponse(ErrorCode Error, string? Message, byte[] Token, bool Ends)
{
    /// <summary>The milliseconds until the client must re-authenticate; 0 for never.</summary>
    internal long SessionLifetimeMs { get; init; }

    /// <inheritdoc cref="SaslStep.HasNoToken"/>
    internal bool HasNoToken { get; init; }

    /// <summary>True to disconnect without a response. Clients retry after that, but not after an error.</summary>
    internal bool IsTemporary { get; init; }
}
