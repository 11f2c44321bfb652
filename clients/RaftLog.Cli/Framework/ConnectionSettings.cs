using RaftLog.Client.Connections;

namespace RaftLog.Cli;

/// <summary>
/// The value and source of each <see cref="Setting"/>. Precedence: flag, profile named by <c>--profile</c>, environment
/// variable, current profile. The current profile is ignored if a flag or variable sets the bootstrap servers, because
/// its credentials are for another cluster.
/// </summary>
internal sealed class ConnectionSettings
{
    private const string DefaultServers = "localhost:9092";

    private static readonly Dictionary<string, SaslMechanism> Mechanisms = new(StringComparer.OrdinalIgnoreCase)
    {
        ["SCRAM-SHA-512"] = SaslMechanism.ScramSha512,
        ["SCRAM-SHA-256"] = SaslMechanism.ScramSha256,
        ["PLAIN"] = SaslMechanism.Plain,
        ["OAUTHBEARER"] = SaslMechanism.OAuthBearer,
        ["GSSAPI"] = SaslMechanism.Gssapi,
    };

    private readonly OrderedDictionary<Setting, (string Value, string Source)> _values = [];
    private readonly HashSet<Setting> _ofOtherServers = [];
    private readonly ConnectionOptions _options;
    private readonly int _defaultAdminPort;

    // True if the command line names the bootstrap servers, with a flag or through --profile.
    private bool _areServersChosen;

    private ConnectionSettings(Invocation run) =>
        (_options, _defaultAdminPort) = (run.Root.Connection, run.CliEnvironment.DefaultAdminPort);

    /// <summary>The settings that have a value.</summary>
    internal IReadOnlyDictionary<Setting, (string Value, string Source)> All => _values;

    internal string BootstrapServers => WithoutPlaintextScheme(this[_options.BootstrapServers] ?? DefaultServers);

    internal bool HasTls =>
        this[_options.Tls] is not null
            ? IsEnabled(_options.Tls)
            : (this[_options.TlsCa] ?? this[_options.TlsCert] ?? this[_options.TlsServerName]) is not null;

    internal Uri AdminUrl => AdminUrls[0];

    /// <summary>The configured admin URL, or else the default admin port of each bootstrap server.</summary>
    internal IReadOnlyList<Uri> AdminUrls =>
        this[_options.AdminUrl] is { } url
            ? [new Uri(url.TrimEnd('/') + "/")]
            :
            [
                .. BrokerAddress
                    .ParseList(BootstrapServers)
                    .Select(server => new UriBuilder(HasTls ? "https" : "http", server.Host, _defaultAdminPort).Uri)
                    .Distinct(),
            ];

    /// <summary>
    /// True if <see cref="AdminUrls"/> may belong to another cluster, because no admin URL is configured for the
    /// bootstrap servers.
    /// </summary>
    internal bool IsAdminUrlGuessed =>
        IsAdminUrlDerived
        || IsOfOtherServers(_options.AdminUrl)
        || (
            SourceOf(_options.AdminUrl) == _options.AdminUrl.Variable
            && SourceOf(_options.BootstrapServers) is { } servers
            && servers != _options.BootstrapServers.Variable
        );

    /// <summary>
    /// True if the admin endpoint must belong to the bootstrap servers' cluster. Only an admin URL without bootstrap
    /// servers, or a flag that overrides the environment and the current profile, selects a cluster by itself.
    /// </summary>
    internal bool MustVerifyAdminUrl =>
        IsAdminUrlGuessed
        || (
            SourceOf(_options.AdminUrl) == _options.AdminUrl.Option.Name
                ? _areServersChosen
                : this[_options.BootstrapServers] is not null
        );

    /// <summary>True if no admin URL is configured, so any program may listen at <see cref="AdminUrls"/>.</summary>
    internal bool IsAdminUrlDerived => this[_options.AdminUrl] is null;

    /// <summary>The SASL mechanism, or null if SASL is not used.</summary>
    internal SaslMechanism? Mechanism =>
        this[_options.SaslMechanism] is { } name
            ? Mechanisms[name]
            : ImpliedMechanism ?? (this[_options.SaslKerberosServiceName] is not null ? SaslMechanism.Gssapi : null);

    /// <summary>The default mechanism of the configured user or token, or null if there is neither.</summary>
    internal SaslMechanism? ImpliedMechanism =>
        this[_options.SaslUser] is not null ? SaslMechanism.ScramSha512
        : this[_options.SaslTokenFile] is not null ? SaslMechanism.OAuthBearer
        : null;

    /// <summary>The setting's value, or null if unset. Paths are absolute.</summary>
    internal string? this[Setting setting] => _values.TryGetValue(setting, out var found) ? found.Value : null;

    /// <exception cref="CliException">A value is invalid, or the profile does not exist.</exception>
    internal static ConnectionSettings Resolve(Invocation run)
    {
        var (options, cliEnvironment, profile) = (
            run.Root.Connection,
            run.CliEnvironment,
            run.Get(run.Root.Connection.Profile)
        );
        var settings = new ConnectionSettings(run);
        settings.MergeFlags(run);
        if (profile is not null)
            settings.Merge(ProfileFile.Read(run), profile);
        settings._areServersChosen = settings[options.BootstrapServers] is not null;
        settings.Merge(
            setting => cliEnvironment.Variable(setting.Variable),
            static setting => setting.Variable,
            cliEnvironment.FullPath
        );
        if (profile is null && cliEnvironment.Variable(ProfileFile.Variable) is { } chosen)
            settings.Merge(ProfileFile.Read(run), chosen);
        else if (
            profile is null
            && settings[options.BootstrapServers] is null
            && ProfileFile.Read(run) is { Current: { } current } file
        )
            settings.Merge(file, current);
        return settings.Validate();
    }

    /// <summary>Reads the settings from one profile only.</summary>
    /// <inheritdoc cref="Resolve"/>
    internal static ConnectionSettings FromProfile(Invocation run, string name)
    {
        var settings = new ConnectionSettings(run);
        settings.Merge(ProfileFile.Read(run), name);
        return settings.Validate();
    }

    /// <summary>Reads the settings from the command line only.</summary>
    /// <inheritdoc cref="Resolve"/>
    internal static ConnectionSettings FromFlags(Invocation run)
    {
        var settings = new ConnectionSettings(run);
        settings.MergeFlags(run);
        return settings.Validate();
    }

    /// <summary>True if the setting's source also names bootstrap servers, which another source has replaced.</summary>
    internal bool IsOfOtherServers(Setting setting) => _ofOtherServers.Contains(setting);

    internal bool IsEnabled(Setting setting) => this[setting]?.ToUpperInvariant() is "TRUE" or "1";

    private string? SourceOf(Setting setting) => _values.TryGetValue(setting, out var found) ? found.Source : null;

    private void MergeFlags(Invocation run) =>
        Merge(setting => setting.GetFlagValue(run), static setting => setting.Option.Name, run.CliEnvironment.FullPath);

    private void Merge(ProfileFile file, string name)
    {
        var profile = file.Find(name);
        Merge(
            setting => profile.GetValueOrDefault(setting.Key),
            _ => $"profile {name}",
            path => Path.GetFullPath(path, file.Folder)
        );
    }

    private void Merge(Func<Setting, string?> valueOf, Func<Setting, string> sourceOf, Func<string, string> fullPathOf)
    {
        var hasOtherServers =
            valueOf(_options.BootstrapServers) is { Length: > 0 } own
            && this[_options.BootstrapServers] is { } chosen
            && own != chosen;
        foreach (var setting in _options.All)
        {
            if (valueOf(setting) is not { Length: > 0 } value || _values.ContainsKey(setting))
                continue;
            _values.Add(setting, (setting.IsFile ? fullPathOf(value) : value, sourceOf(setting)));
            if (hasOtherServers)
                _ofOtherServers.Add(setting);
        }
    }

    private ConnectionSettings Validate()
    {
        foreach (var (setting, (value, source)) in _values)
        {
            if (ValidateValue(setting, value) is { } problem)
                throw InvalidSettingsError($"{setting.Key} (from {source}) {problem}.");
        }

        if (this[_options.TlsKey] is not null && this[_options.TlsCert] is null)
            throw InvalidSettingsError("--tls-key requires --tls-cert.");
        if (
            Mechanism is not (null or SaslMechanism.OAuthBearer or SaslMechanism.Gssapi)
            && this[_options.SaslUser] is null
        )
            throw InvalidSettingsError("This --sasl-mechanism requires --sasl-user.");
        if (
            Mechanism is SaslMechanism.Plain or SaslMechanism.OAuthBearer
            && !HasTls
            && !IsEnabled(_options.AllowUnencryptedSecrets)
        )
            throw InvalidSettingsError(
                "PLAIN and OAUTHBEARER send the secret in clear text: add --tls, or --allow-unencrypted-secrets on a trusted network."
            );
        return this;
    }

    private string? ValidateValue(Setting setting, string value)
    {
        if (setting.Option is Option<bool>)
            return value.ToUpperInvariant() is "TRUE" or "FALSE" or "1" or "0"
                ? null
                : $"is '{value}', but must be true or false";
        if (setting == _options.SaslMechanism)
            return Mechanisms.ContainsKey(value)
                ? null
                : $"is '{value}', but must be one of {string.Join(", ", Mechanisms.Keys)}";

        // Do not echo addresses in errors: they may contain passwords.
        if (setting == _options.AdminUrl || setting == _options.SchemaRegistryUrl)
            return
                Uri.TryCreate(value, UriKind.Absolute, out var url)
                && url is { Scheme: "http" or "https", UserInfo: "" }
                ? null
                : $"must be a URL such as http://localhost:{(setting == _options.AdminUrl ? 9644 : 8081)}, without credentials";
        if (
            setting == _options.BootstrapServers
            && value.ToUpperInvariant().Split("://") is ["SSL" or "SASL_SSL" or "SASL_PLAINTEXT", _, ..]
        )
            return "must be HOST:PORT without a security protocol; use --tls and --sasl-user instead";
        return setting != _options.BootstrapServers || IsValidBrokerList(WithoutPlaintextScheme(value))
            ? null
            : "must be a list of addresses such as localhost:9092 or node1:9092,node2:9092";
    }

    private static string WithoutPlaintextScheme(string servers) =>
        servers.Replace("PLAINTEXT://", "", StringComparison.OrdinalIgnoreCase);

    private static bool IsValidBrokerList(string servers)
    {
        try
        {
            return Array.TrueForAll(BrokerAddress.ParseList(servers), static broker =>
                Uri.CheckHostName(broker.Host) != UriHostNameType.Unknown
            );
        }
        catch (ArgumentException)
        {
            return false;
        }
    }

    private static CliException InvalidSettingsError(string why) =>
        new(ExitCode.UsageError, "Invalid connection settings.", why, "List the connection options: raftlog --help");
}
