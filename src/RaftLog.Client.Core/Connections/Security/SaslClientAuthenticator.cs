using System.Security.Cryptography;

namespace RaftLog.Client.Connections.Security;

/// <summary>Performs SASL authentication on an established connection.</summary>
internal static class SaslClientAuthenticator
{
    private const string Remedy =
        "Check Sasl in the client's options: the mechanism, the user and the password or token.";

    /// <summary>Authenticates or reauthenticates.</summary>
    /// <returns>The session lifetime; null if the session does not expire.</returns>
    /// <exception cref="CallFailedException">
    /// The broker rejected the credentials, failed verification, or did not respond.
    /// </exception>
    internal static async Task<TimeSpan?> RunAsync(
        BrokerConnection connection,
        ConnectionServices services,
        CancellationToken ct
    )
    {
        var timeout = services.Options.RequestTimeout;
        // Sasl is not null: the callers have checked it.
        var conversation = CreateConversation(services.Options.Sasl!, services, connection.Address.Host);
        using var disposable = conversation as IDisposable;
        var remedy = conversation is GssapiConversation ? GssapiConversation.Remedy : Remedy;
        if (conversation is GssapiConversation)
            services.CheckTicketCacheOnce();
        await HandshakeAsync(connection, conversation.Mechanism, timeout, ct).ConfigureAwait(false);
        var lifetimeMs = 0L;
        try
        {
            for (
                var token = await BeginAsync(connection, conversation, services, ct).ConfigureAwait(false);
                token is not null;

            )
            {
                using var response = await connection
                    .CallAsync<SaslAuthenticateRequest, SaslAuthenticateResponse>(
                        new SaslAuthenticateRequest { AuthBytes = token },
                        timeout,
                        ct
                    )
                    .ConfigureAwait(false);
                var body = response.Body;
                if (body.ErrorCode != ErrorCode.None)
                {
                    if (conversation is not BearerConversation { Token: { } rejected })
                        throw Failure(connection, body.ErrorCode, body.ErrorMessage, remedy);
                    services.Tokens?.Reject(rejected);
                    var detail = $"The broker rejected the token: {body.ErrorMessage ?? "no reason was given"}";
                    throw Failure(connection, body.ErrorCode, detail, ErrorRemedies.RejectedToken);
                }

                token = conversation.EvaluateChallenge(body.AuthBytes.Span);
                lifetimeMs = body.SessionLifetimeMs;
            }
        }
        catch (SaslException e)
        {
            throw Failure(connection, ErrorCode.SaslAuthenticationFailed, e.Message, remedy);
        }

        return lifetimeMs > 0 ? TimeSpan.FromMilliseconds(Math.Min(lifetimeMs, int.MaxValue)) : null;
    }

    private static ISaslConversation CreateConversation(
        SaslOptions options,
        ConnectionServices services,
        string host
    ) =>
        options.Mechanism switch
        {
            // Validation guarantees that each mechanism's options are set.
            SaslMechanism.Plain => new PlainConversation(options.Username!, options.Password!),
            SaslMechanism.OAuthBearer => new BearerConversation(
                services.Tokens is { } tokens ? tokens.GetAsync : options.TokenProvider!,
                options.Extensions
            ),
            SaslMechanism.Gssapi => new GssapiConversation(
                $"{options.KerberosServiceName ?? "kafka"}/{host}",
                services.Options.TimeProvider
            ),
            SaslMechanism.ScramSha256 => new ScramConversation(
                "SCRAM-SHA-256",
                HashAlgorithmName.SHA256,
                options.Username!,
                options.Password!,
                ScramConversation.NewNonce(),
                services.SaltedPasswords
            ),
            _ => new ScramConversation(
                "SCRAM-SHA-512",
                HashAlgorithmName.SHA512,
                options.Username!,
                options.Password!,
                ScramConversation.NewNonce(),
                services.SaltedPasswords
            ),
        };

    private static async Task HandshakeAsync(
        BrokerConnection connection,
        string mechanism,
        TimeSpan timeout,
        CancellationToken ct
    )
    {
        const string NoSasl = "This listener does not use SASL.";
        const string UsePort = "Leave Sasl out of the client's options, or use the address of a SASL listener.";
        if (!connection.Versions.TryChoose(ApiKey.SaslHandshake, out _, out _))
            throw Failure(connection, ErrorCode.UnsupportedSaslMechanism, NoSasl, UsePort);
        using var response = await connection
            .CallAsync<SaslHandshakeRequest, SaslHandshakeResponse>(
                new SaslHandshakeRequest { Mechanism = mechanism },
                timeout,
                ct
            )
            .ConfigureAwait(false);
        var body = response.Body;
        if (body.ErrorCode == ErrorCode.None)
            return;
        if (body.ErrorCode == ErrorCode.IllegalSaslState)
            throw Failure(connection, body.ErrorCode, NoSasl, UsePort);
        var offered = body.Mechanisms.Count == 0 ? "" : $" Enabled mechanisms: {string.Join(", ", body.Mechanisms)}.";
        throw Failure(connection, body.ErrorCode, $"The listener does not accept {mechanism}.{offered}", Remedy);
    }

    private static async Task<byte[]?> BeginAsync(
        BrokerConnection connection,
        ISaslConversation conversation,
        ConnectionServices services,
        CancellationToken ct
    )
    {
        var options = services.Options;
        using var limit = new CancellationTokenSource(options.ConnectTimeout, options.TimeProvider);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, ct);
        try
        {
            // All callers of this connection wait here. Enforce the timeout even if the provider ignores cancellation.
            return await conversation.BeginAsync(linked.Token).AsTask().WaitAsync(linked.Token).ConfigureAwait(false);
        }
        catch (CallFailedException e)
        {
            throw new CallFailedException(
                e.Problem with
                {
                    Where = connection.Address.ToString(),
                },
                mayHaveArrived: false
            );
        }
        catch (Exception e) when (e is not SaslException && !ct.IsCancellationRequested)
        {
            // Thrown by application code. Do not quote its message, which may contain a secret.
            var noResponse = (conversation as GssapiConversation)?.NoResponseMessage
                ?? services.Tokens?.NoResponseMessage;
            var detail = limit.IsCancellationRequested
                ? $"{noResponse ?? "Sasl.TokenProvider returned no token"} within {options.ConnectTimeout.TotalSeconds} s."
                : $"Sasl.TokenProvider failed with {e.GetType().Name}.";
            var problem = new Problem(ErrorCode.NetworkException, connection.Address.ToString(), detail, e);
            throw new CallFailedException(problem, mayHaveArrived: false);
        }
    }

    private static CallFailedException Failure(
        BrokerConnection connection,
        ErrorCode code,
        string? detail,
        string remedy
    ) => new(new Problem(code, connection.Address.ToString(), detail, Remedy: remedy), mayHaveArrived: false);
}
