using Microsoft.Extensions.Logging;

namespace RaftLog.Cli;

/// <summary>The way to one cluster. Secrets are read, or asked for, when they are first needed.</summary>
/// <param name="run">For whom.</param>
/// <param name="settings">Which cluster, and as whom.</param>
/// <param name="first">For a second cluster, the settings of the first.</param>
internal sealed class Connection(Invocation run, ConnectionSettings settings, ConnectionSettings? first = null) : IAsyncDisposable
{
    /// <summary>Long enough for an election, and not so long that people give up first.</summary>
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);

    private RaftLogClientOptions? _clientOptions;
    private RaftLogClient? _client;

    internal ConnectionSettings Settings => settings;

    private ConnectionOptions Options => run.Tree.Connection;

    /// <summary>For a verb that makes clients of its own.</summary>
    /// <exception cref="CliException">A secret is missing.</exception>
    internal async Task<RaftLogClientOptions> ClientOptionsAsync()
    {
        if (_clientOptions is not null) return _clientOptions;
        run.Terminal.Detail(settings.All.Select(static set => $"{set.Key.Key}: {set.Value.Value} (from {set.Value.Source})"));
        return _clientOptions = new RaftLogClientOptions
        {
            BootstrapServers = settings.BootstrapServers,
            ClientId = "raftlog-cli",
            Tls = settings.HasTls ? ReadTls() : null,
            Sasl = settings.Mechanism is { } mechanism ? await ReadSaslAsync(mechanism) : null,
            CallTimeout = run.Timeout > CallTimeout ? run.Timeout.Value : CallTimeout,
            LoggerFactory = new TerminalLog(run.Terminal, run.Terminal.IsVerbose ? LogLevel.Debug : LogLevel.None),
        };
    }

    /// <summary>A client that has reached the cluster. Each broker is tried once, so that a wrong address is told at once.</summary>
    /// <exception cref="CliException">None answers, or the login is refused.</exception>
    internal async Task<RaftLogClient> ClientAsync()
    {
        if (_client is not null) return _client;
        _client = new RaftLogClient(await ClientOptionsAsync());
        try
        {
            await _client.ConnectAsync(run.Token);
            return _client;
        }
        catch (RaftLogException e) when (Failures.Explain(e) is var failure)
        {
            var what = $"Cannot {(failure.ExitCode == ExitCode.NotAuthorized ? "log in at" : "reach")} {settings.BootstrapServers}.";
            throw new CliException(failure.ExitCode, what, failure.Why, failure.Advice) { Code = failure.Code };
        }
    }

    /// <summary>RaftLog's admin endpoint, with the same certificates and the same user. The caller disposes it.</summary>
    /// <param name="url">That of another broker than <c>--admin-url</c> names.</param>
    /// <exception cref="CliException">A secret is missing, or a certificate cannot be read.</exception>
    internal async Task<AdminEndpoint> OpenAdminAsync(Uri? url = null)
    {
        url ??= settings.AdminUrl;
        var login = (await ClientOptionsAsync()).Sasl;

        // Unlike SCRAM, a login over HTTP shows the password.
        var mayLogIn = url.Scheme == Uri.UriSchemeHttps || url.IsLoopback || settings.IsOn(Options.AllowUnencryptedSecrets);
        return new AdminEndpoint(url, ReadTls(), mayLogIn ? login : null);
    }

    public ValueTask DisposeAsync() => _client?.DisposeAsync() ?? ValueTask.CompletedTask;

    private TlsOptions ReadTls() => new()
    {
        CaFile = settings[Options.TlsCa],
        CertificateFile = settings[Options.TlsCert],
        KeyFile = settings[Options.TlsKey],
        KeyPassword = SecretOf(Options.TlsKeyPasswordFile),
        ServerName = settings[Options.TlsServerName],
    };

    private async Task<SaslOptions> ReadSaslAsync(SaslMechanism mechanism)
    {
        var sasl = new SaslOptions { Mechanism = mechanism, AllowUnencryptedSecrets = settings.IsOn(Options.AllowUnencryptedSecrets) };
        if (mechanism == SaslMechanism.OAuthBearer)
        {
            var token = SecretOf(Options.SaslTokenFile) ?? throw Missing("token", Options.SaslTokenFile);

            // Somebody may renew the file while a consumer runs.
            return sasl with { TokenProvider = _ => ValueTask.FromResult(File.Exists(settings[Options.SaslTokenFile]) ? SecretOf(Options.SaslTokenFile) ?? token : token) };
        }

        var user = settings[Options.SaslUser];
        var prompt = first is null ? $"Password of {user}" : $"Password of {user} at {settings.BootstrapServers}";
        var password = SecretOf(Options.SaslPasswordFile) ?? (run.Surroundings.IsInTerminal ? await run.Terminal.AskSecretAsync(prompt, run.Token) : "");
        return password.Length > 0 ? sasl with { Username = user, Password = password } : throw Missing($"password for {user}", Options.SaslPasswordFile);
    }

    private string? SecretOf(Setting file) =>
        settings[file] is { } path ? UserFile.ReadSecret(file.Option.Name, path)
        : IsMeantForFirst(file) ? null
        : run.Surroundings.Variable(SecretVariable(file));

    /// <summary>The variable that logs in at the first cluster is not shown to a second. SCRAM does not send the password, so the same user may try it there.</summary>
    private bool IsMeantForFirst(Setting file) =>
        first?.Mechanism is { } mechanism && first[file] is null && file == (mechanism == SaslMechanism.OAuthBearer ? Options.SaslTokenFile : Options.SaslPasswordFile)
        && !(settings.Mechanism is SaslMechanism.ScramSha256 or SaslMechanism.ScramSha512 && settings[Options.SaslUser] == first[Options.SaslUser]);

    private static string SecretVariable(Setting file) => file.Variable[..^"_FILE".Length];

    private CliException Missing(string secret, Setting file) => new(
        ExitCode.WrongUse,
        "Cannot log in.",
        $"There is no {secret}.",
        first is null ? $"Name a file with it by {file.Option.Name}, or set {SecretVariable(file)}." : $"Name a file with it as {file.Key} in the profile of {settings.BootstrapServers}.");
}
