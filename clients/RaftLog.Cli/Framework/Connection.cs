using Microsoft.Extensions.Logging;
using RaftLog.Client.Connections;
using RaftLog.Client.Connections.Security;

namespace RaftLog.Cli;

/// <summary>The connection to one cluster. Secrets are read or prompted for on first use.</summary>
/// <param name="run">The current invocation.</param>
/// <param name="settings">The cluster's address and credentials.</param>
/// <param name="first">The first cluster's settings, if this connection is to a second cluster.</param>
internal sealed class Connection(Invocation run, ConnectionSettings settings, ConnectionSettings? first = null)
    : IAsyncDisposable
{
    /// <summary>
    /// The timeout of a client call. It is long enough for a leader election, but short enough for interactive use.
    /// </summary>
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);

    private RaftLogClientOptions? _clientOptions;
    private SaslOptions? _httpCredentials;
    private RaftLogClient? _client;

    internal ConnectionSettings Settings => settings;

    private ConnectionOptions Options => run.Root.Connection;

    /// <summary>Returns the client options, for commands that create their own clients.</summary>
    /// <exception cref="CliException">A secret is missing.</exception>
    internal async Task<RaftLogClientOptions> ClientOptionsAsync()
    {
        if (_clientOptions is not null)
            return _clientOptions;
        run.Terminal.WriteVerbose(
            settings.All.Select(static set => $"{set.Key.Key}: {set.Value.Value} (from {set.Value.Source})")
        );
        return _clientOptions = run.ClientSettings.Apply(
            new RaftLogClientOptions
            {
                BootstrapServers = settings.BootstrapServers,
                ClientId = "raftlog-cli",
                Tls = settings.HasTls ? ReadTls() : null,
                Sasl = settings.Mechanism is { } mechanism ? await ReadSaslAsync(mechanism) : null,
                CallTimeout = run.Timeout > CallTimeout ? run.Timeout.Value : CallTimeout,
                LoggerFactory = new TerminalLog(run.Terminal, run.Terminal.IsVerbose ? LogLevel.Debug : LogLevel.None),
            }
        );
    }

    /// <summary>Returns a connected client. Each broker is tried once, so a wrong address fails fast.</summary>
    /// <exception cref="CliException">No broker responds, or authentication fails.</exception>
    internal async Task<RaftLogClient> ClientAsync()
    {
        if (_client is not null)
            return _client;
        _client = new RaftLogClient(await ClientOptionsAsync());
        try
        {
            await _client.ConnectAsync(run.Token);
            return _client;
        }
        catch (RaftLogException e) when (Failures.Translate(e) is var failure)
        {
            var what =
                $"Cannot {(failure.ExitCode == ExitCode.NotAuthorized ? "authenticate to" : "reach")} {settings.BootstrapServers}.";
            var advice =
                e is not { ErrorCode: ErrorCode.NetworkException, Problem.Remedy: null } ? failure.Advice
                : e.Message.Contains(BrokerConnection.NoResponseAfterConnect, StringComparison.Ordinal)
                    ? "Check that this is a broker's Kafka port. A starting broker responds only once its cluster has formed; its log says what it waits for."
                : "Check --bootstrap-servers, and that a broker is running at that address. To start one on this machine: raftlog dev";
            throw new CliException(failure.ExitCode, what, failure.Reason, advice) { Code = failure.Code };
        }
    }

    /// <summary>
    /// Opens RaftLog's admin endpoint with this connection's certificates and user. The caller disposes it.
    /// </summary>
    /// <param name="url">Overrides <c>--admin-url</c>, to reach another broker.</param>
    /// <exception cref="CliException">A secret is missing, or a certificate cannot be read.</exception>
    internal async Task<AdminEndpoint> OpenAdminAsync(Uri? url = null)
    {
        url ??= settings.AdminUrl;
        var sasl = await HttpCredentialsAsync();

        // Unlike SCRAM, HTTP Basic authentication sends the password in clear text.
        var maySendPassword =
            url.Scheme == Uri.UriSchemeHttps || url.IsLoopback || settings.IsEnabled(Options.AllowUnencryptedSecrets);
        return new AdminEndpoint(url, ReadTls(), maySendPassword ? sasl : null);
    }

    /// <summary>
    /// Returns the credentials for the admin endpoint and the schema registry. These accept no Kerberos ticket, so a
    /// Kerberos user may also have a password or a token.
    /// </summary>
    /// <exception cref="CliException">A secret is missing.</exception>
    internal async Task<SaslOptions?> HttpCredentialsAsync() =>
        _httpCredentials ??= settings is { Mechanism: SaslMechanism.Gssapi, ImpliedMechanism: { } other }
            ? await ReadSaslAsync(other)
            : (await ClientOptionsAsync()).Sasl;

    public ValueTask DisposeAsync() => _client?.DisposeAsync() ?? ValueTask.CompletedTask;

    private TlsOptions ReadTls() =>
        new()
        {
            CaFile = settings[Options.TlsCa],
            CertificateFile = settings[Options.TlsCert],
            KeyFile = settings[Options.TlsKey],
            KeyPassword = ReadSecret(Options.TlsKeyPasswordFile),
            ServerName = settings[Options.TlsServerName],
        };

    private async Task<SaslOptions> ReadSaslAsync(SaslMechanism mechanism)
    {
        var sasl = new SaslOptions
        {
            Mechanism = mechanism,
            AllowUnencryptedSecrets = settings.IsEnabled(Options.AllowUnencryptedSecrets),
        };
        if (mechanism == SaslMechanism.Gssapi)
        {
            GssapiConversation.CheckTicketCache(new TerminalLog(run.Terminal, LogLevel.Warning));
            return sasl with { KerberosServiceName = settings[Options.SaslKerberosServiceName] };
        }

        if (mechanism == SaslMechanism.OAuthBearer)
        {
            var token = ReadSecret(Options.SaslTokenFile) ?? throw MissingSecretError("token", Options.SaslTokenFile);

            // Reread the file each time: the token may be renewed while a consumer runs.
            return sasl with
            {
                TokenProvider = _ =>
                    ValueTask.FromResult(
                        File.Exists(settings[Options.SaslTokenFile])
                            ? ReadSecret(Options.SaslTokenFile) ?? token
                            : token
                    ),
            };
        }

        var user = settings[Options.SaslUser];
        var prompt = first is null ? $"Password for {user}" : $"Password for {user} at {settings.BootstrapServers}";
        var password = ReadSecret(Options.SaslPasswordFile)
            ?? (run.CliEnvironment.IsStdinTerminal ? await run.Terminal.PromptSecretAsync(prompt, run.Token) : "");
        return password.Length > 0
            ? sasl with
            {
                Username = user,
                Password = password,
            }
            : throw MissingSecretError($"password for {user}", Options.SaslPasswordFile);
    }

    private string? ReadSecret(Setting file) =>
        settings[file] is { } path ? UserFile.ReadSecret(file.Option.Name, path)
        : BelongsToFirstCluster(file) ? null
        : run.CliEnvironment.Variable(SecretVariable(file));

    /// <summary>
    /// True if the secret's environment variable belongs to the first cluster and must not be sent to the second
    /// cluster. The password may be reused if the second cluster has the same user name and uses SCRAM, which does not
    /// send the password.
    /// </summary>
    private bool BelongsToFirstCluster(Setting file) =>
        first?.Mechanism is { } mechanism
        && first[file] is null
        && file == (mechanism == SaslMechanism.OAuthBearer ? Options.SaslTokenFile : Options.SaslPasswordFile)
        && !(
            settings.Mechanism is SaslMechanism.ScramSha256 or SaslMechanism.ScramSha512
            && settings[Options.SaslUser] == first[Options.SaslUser]
        );

    private static string SecretVariable(Setting file) => file.Variable[..^"_FILE".Length];

    private CliException MissingSecretError(string secret, Setting file) =>
        new(
            ExitCode.UsageError,
            "Cannot authenticate.",
            $"No {secret} was provided.",
            first is null
                ? $"Use {file.Option.Name}, or set {SecretVariable(file)}."
                : $"Set {file.Key} in the profile for {settings.BootstrapServers}."
        );
}
