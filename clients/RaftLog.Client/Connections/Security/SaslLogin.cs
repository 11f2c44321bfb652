using System.Security.Cryptography;

namespace RaftLog.Client.Connections.Security;

/// <summary>Has a broker know who the client is, by way of a connection that is otherwise ready.</summary>
internal static class SaslLogin
{
    private const string Remedy = "Check Sasl in the client's options: the mechanism, the user and the password or token.";

    /// <summary>Logs in, also again.</summary>
    /// <returns>How long the session lasts; null when it has no end.</returns>
    /// <exception cref="CallFailedException">The broker refuses, or is not to be trusted, or did not answer.</exception>
    internal static async Task<TimeSpan?> RunAsync(BrokerConnection connection, ConnectionServices services, CancellationToken ct)
    {
        var timeout = services.Options.RequestTimeout;
        var conversation = Begin(services.Options.Sasl!, services.Tokens); // the callers looked
        await ChooseAsync(connection, conversation.Mechanism, timeout, ct).ConfigureAwait(false);
        var lifetimeMs = 0L;
        try
        {
            for (var token = await BeginAsync(connection, conversation, services, ct).ConfigureAwait(false); token is not null;)
            {
                using var answer = await connection.CallAsync<SaslAuthenticateRequest, SaslAuthenticateResponse>(
                    new SaslAuthenticateRequest { AuthBytes = token }, timeout, ct).ConfigureAwait(false);
                var body = answer.Body;
                if (body.ErrorCode != ErrorCode.None)
                {
                    if (conversation is BearerConversation { Token: { } rejected }) services.Tokens?.Reject(rejected);
                    throw Refused(connection, body.ErrorCode, body.ErrorMessage);
                }

                token = conversation.Answer(body.AuthBytes.Span);
                lifetimeMs = body.SessionLifetimeMs;
            }
        }
        catch (SaslException e)
        {
            throw Refused(connection, ErrorCode.SaslAuthenticationFailed, e.Message);
        }

        return lifetimeMs > 0 ? TimeSpan.FromMilliseconds(Math.Min(lifetimeMs, int.MaxValue)) : null;
    }

    private static ISaslConversation Begin(SaslOptions options, OidcTokenCache? tokens) => options.Mechanism switch
    {
        // Checked: what a mechanism needs is there.
        SaslMechanism.Plain => new PlainConversation(options.Username!, options.Password!),
        SaslMechanism.OAuthBearer => new BearerConversation(tokens is null ? options.TokenProvider! : tokens.GetAsync, options.Extensions),
        SaslMechanism.ScramSha256 =>
            new ScramConversation("SCRAM-SHA-256", HashAlgorithmName.SHA256, options.Username!, options.Password!, ScramConversation.NewNonce()),
        _ => new ScramConversation("SCRAM-SHA-512", HashAlgorithmName.SHA512, options.Username!, options.Password!, ScramConversation.NewNonce()),
    };

    private static async Task ChooseAsync(BrokerConnection connection, string mechanism, TimeSpan timeout, CancellationToken ct)
    {
        const string NoSasl = "This port takes no SASL.";
        const string UsePort = "Leave Sasl out of the client's options, or use the address of a port that has it.";
        if (!connection.Versions.TryChoose(ApiKey.SaslHandshake, out _, out _)) throw Failure(connection, ErrorCode.UnsupportedSaslMechanism, NoSasl, UsePort);
        using var answer = await connection.CallAsync<SaslHandshakeRequest, SaslHandshakeResponse>(
            new SaslHandshakeRequest { Mechanism = mechanism }, timeout, ct).ConfigureAwait(false);
        var body = answer.Body;
        if (body.ErrorCode == ErrorCode.None) return;
        if (body.ErrorCode == ErrorCode.IllegalSaslState) throw Failure(connection, body.ErrorCode, NoSasl, UsePort);
        var offered = body.Mechanisms.Count == 0 ? "" : $" It offers {string.Join(", ", body.Mechanisms)}.";
        throw Refused(connection, body.ErrorCode, $"It does not take {mechanism}.{offered}");
    }

    private static async Task<byte[]?> BeginAsync(
        BrokerConnection connection, ISaslConversation conversation, ConnectionServices services, CancellationToken ct)
    {
        var options = services.Options;
        using var limit = new CancellationTokenSource(options.ConnectTimeout, options.TimeProvider);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, ct);
        try
        {
            // All who need the broker wait for this. The provider may not look at its token, so the wait has an end of its own.
            return await conversation.BeginAsync(either.Token).AsTask().WaitAsync(either.Token).ConfigureAwait(false);
        }
        catch (CallFailedException e)
        {
            throw new CallFailedException(e.Problem with { Where = connection.Address.ToString() }, mayHaveArrived: false);
        }
        catch (Exception e) when (e is not SaslException && !ct.IsCancellationRequested)
        {
            // The caller's code. Its message stays inside its exception: nobody knows what is in it.
            var detail = limit.IsCancellationRequested
                ? $"{services.Tokens?.Silence ?? "Sasl.TokenProvider gave no token"} within {options.ConnectTimeout.TotalSeconds} s."
                : $"Sasl.TokenProvider failed with {e.GetType().Name}.";
            var problem = new Problem(ErrorCode.NetworkException, connection.Address.ToString(), detail, e);
            throw new CallFailedException(problem, mayHaveArrived: false);
        }
    }

    private static CallFailedException Refused(BrokerConnection connection, ErrorCode code, string? detail) => Failure(connection, code, detail, Remedy);

    private static CallFailedException Failure(BrokerConnection connection, ErrorCode code, string? detail, string remedy) =>
        new(new Problem(code, connection.Address.ToString(), detail, Remedy: remedy), mayHaveArrived: false);
}
