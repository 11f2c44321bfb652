using System.Text;
using System.Text.Json;
using RaftLog.Cli.Tests;
using RaftLog.Server.Configuration;
using RaftLog.Testing;
using RaftLog.TestKit.Brokers;

[assembly: AssemblyFixture(typeof(LiveCluster))]

namespace RaftLog.Cli.Tests;

/// <summary>
/// Real brokers with SASL and ACLs. Each broker's first listener is unauthenticated, and its clients are denied all
/// operations; the administrator authenticates on the second. Tests share one three-broker cluster and use unique
/// names. A test that stops brokers starts its own cluster.
/// </summary>
public sealed class LiveCluster : IAsyncLifetime
{
    internal const string User = "admin";
    internal const string Password = "correct-horse-battery";
    internal const string MirrorUser = "mirror";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raftlog-cli-");

    /// <summary>Bound but not listening, so the port is reserved and refuses connections.</summary>
    private readonly HeldPort _nobody = HeldPort.Refusing();

    private int _nodes = 3;

    /// <summary>
    /// True if no broker is ever stopped, as in the shared cluster. A machine stall must then not look like a broker
    /// failure.
    /// </summary>
    private bool _isSteady = true;
    private TimeSpan? _uploadInterval;
    private TimeSpan? _stableAfter;
    private bool _allowsEveryoneIfNoAcl;

    internal TestCluster Cluster { get; private set; } = null!;

    /// <summary>The administrator's client.</summary>
    internal RaftLogClient Client { get; private set; } = null!;

    /// <summary>The bootstrap servers of the SASL listeners.</summary>
    internal string LoginServers { get; private set; } = "";

    /// <summary>Null for a cluster without tiered storage.</summary>
    internal TestObjectStore? Store { get; private init; }

    /// <summary>
    /// The cluster that <c>mirrorSources</c> names <c>kafka</c>. The brokers authenticate as its user <c>mirror</c>.
    /// </summary>
    internal LiveCluster? MirrorSource { get; private init; }

    /// <summary>The registry that the source in <c>mirrorSources</c> has, for the user <c>mirror</c>.</summary>
    internal string? MirroredRegistryUrl { get; private init; }

    /// <summary>The brokers' options. A change takes effect at a restart.</summary>
    internal List<BrokerOptions> Options { get; } = [];

    internal string AdminUrl { get; private set; } = "";

    private string PasswordFile => Path.Combine(_folder.FullName, "password");

    internal static async Task<LiveCluster> StartAsync(
        int nodes,
        bool isSteady = false,
        TestObjectStore? store = null,
        TimeSpan? uploadInterval = null,
        TimeSpan? stableAfter = null,
        LiveCluster? mirrorSource = null,
        bool allowsEveryoneIfNoAcl = false,
        string? mirroredRegistryUrl = null
    )
    {
        var live = new LiveCluster
        {
            _nodes = nodes,
            _isSteady = isSteady,
            _uploadInterval = uploadInterval,
            _stableAfter = stableAfter,
            _allowsEveryoneIfNoAcl = allowsEveryoneIfNoAcl,
            Store = store,
            MirrorSource = mirrorSource,
            MirroredRegistryUrl = mirroredRegistryUrl,
        };
        await live.InitializeAsync();
        return live;
    }

    /// <summary>Posts to the admin API as the administrator, and returns the successful response.</summary>
    internal async Task<JsonElement> PostAsync(string path, object body)
    {
        var ct = TestContext.Current.CancellationToken;
        using var http = CreateAdminApiClient();
        using var response = await http.PostAsJsonAsync(path, body, ct);
        return await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>(ct);
    }

    internal HttpClient CreateAdminApiClient() =>
        new()
        {
            BaseAddress = new Uri($"{AdminUrl}/api/v1/"),
            DefaultRequestHeaders =
            {
                Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{User}:{Password}"))),
            },
        };

    public async ValueTask InitializeAsync()
    {
        var token = Path.Combine(_folder.FullName, "token");
        await File.WriteAllTextAsync(token, "a-token-that-makes-the-admin-endpoint-want-logins");
        await File.WriteAllTextAsync(PasswordFile, Password);
        var sessionTimeout = _isSteady ? TimeSpan.FromMinutes(1) : (TimeSpan?)null;
        Cluster = await TestCluster.StartAsync(
            _nodes,
            new EmbeddedBrokerOptions
            {
                AutoCreateTopics = false,
                ObjectStore = Store,
                SessionTimeout = sessionTimeout,
                Alter = options =>
                {
                    Alter(options, token);
                    Options.Add(options);
                    options.Tiering.UploadInterval = _uploadInterval ?? options.Tiering.UploadInterval;
                    options.Cluster.PreferredLeaderDelay = _stableAfter ?? options.Cluster.PreferredLeaderDelay;
                },
            }
        );
        LoginServers = string.Join(',', Cluster.Brokers.Select(static broker => broker.Server!.KafkaEndpoints[1]));
        AdminUrl = $"http://{Cluster[1].Server!.AdminEndpoint}";
        Client = NewClient("raftlog");
    }

    /// <summary>Another client of the administrator.</summary>
    internal RaftLogClient NewClient(string clientId) =>
        new(
            new RaftLogClientOptions
            {
                BootstrapServers = LoginServers,
                ClientId = clientId,
                Sasl = new SaslOptions { Username = User, Password = Password },
            }
        );

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        await Cluster.DisposeAsync();
        _nobody.Dispose();
        _folder.Delete(recursive: true);
    }

    /// <summary>A shell for a user authorized for all operations.</summary>
    internal Shell Administrator() => ShellOf(User, Password);

    /// <summary>The administrator's shell with PLAIN. With SCRAM, each command derives the same key again.</summary>
    internal Shell PlainAdministrator()
    {
        var shell = Administrator();
        shell.Variables["RAFTLOG_SASL_MECHANISM"] = "PLAIN";
        shell.Variables["RAFTLOG_ALLOW_UNENCRYPTED_SECRETS"] = "true";
        return shell;
    }

    /// <summary>A shell with these credentials, and the CLI's defaults for authentication.</summary>
    internal Shell ShellOf(string user, string password)
    {
        var shell = ShellAt(LoginServers, AdminUrl);
        (shell.Variables["RAFTLOG_SASL_USER"], shell.Variables["RAFTLOG_SASL_PASSWORD"]) = (user, password);
        return shell;
    }

    /// <summary>A shell for a user authorized for no operations.</summary>
    internal Shell UnauthorizedUser() => ShellAt(Cluster.BootstrapServers, AdminUrl);

    /// <summary>A shell whose cluster does not run.</summary>
    internal Shell WithoutBroker() => ShellAt($"{_nobody.EndPoint}", $"http://{_nobody.EndPoint}");

    private Shell ShellAt(string servers, string adminUrl) =>
        new(_folder.CreateSubdirectory(CliScenario.Unique("shell")).FullName)
        {
            Variables = { ["RAFTLOG_BOOTSTRAP_SERVERS"] = servers, ["RAFTLOG_ADMIN_URL"] = adminUrl },
        };

    private void Alter(BrokerOptions options, string tokenFile)
    {
        options.UseSmallInternalTopics();
        if (_isSteady)
            (options.Cluster.Heartbeat, options.Cluster.ElectionTimeout) = (
                TimeSpan.FromMilliseconds(300),
                TimeSpan.FromSeconds(3)
            );
        options.Listeners.Add(
            new ListenerOptions
            {
                Name = "logins",
                Address = "127.0.0.1",
                Port = 0,
                Security = ListenerSecurity.SaslPlaintext,
                Sasl = { Mechanisms = { ListenerSaslMechanism.Plain } },
            }
        );
        options.Security = new SecurityOptions
        {
            Authorizer = AuthorizerKind.Acl,
            AllowEveryoneIfNoAcl = _allowsEveryoneIfNoAcl,
            Administrator = { Name = User, Password = Password },
        };
        options.Admin.TokenFile = tokenFile;
        options.SchemaRegistry.Listener = options.Listeners[1].Name;
        if (MirrorSource is not null)
            options.MirrorSources.Add(
                new MirrorSourceOptions
                {
                    Name = "kafka",
                    BootstrapServers = MirrorSource.LoginServers,
                    Security = ListenerSecurity.SaslPlaintext,
                    Sasl = { Username = MirrorUser, PasswordFile = PasswordFile },
                    SchemaRegistry = MirroredRegistryUrl is null
                        ? new()
                        : new()
                        {
                            Url = MirroredRegistryUrl,
                            Username = MirrorUser,
                            PasswordFile = PasswordFile,
                            ExcludedSubjects = ["private-*"],
                        },
                }
            );
    }
}
