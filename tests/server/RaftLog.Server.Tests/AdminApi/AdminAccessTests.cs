using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Http;
using RaftLog.Protocol;
using RaftLog.Server.AdminApi;
using RaftLog.Server.Configuration;
using RaftLog.Server.Hosting;
using RaftLog.Server.Observability;
using RaftLog.Server.Security.Authentication;
using RaftLog.Server.Tests.Configuration;
using RaftLog.Server.Tests.Security;
using RaftLog.Server.Tests.Security.Tls;
using RaftLog.Testing;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.AdminApi;

/// <summary>Authentication on the admin endpoint.</summary>
public sealed class AdminAccessTests : IDisposable
{
    private const string Token = "0123456789abcdef";

    private readonly TlsFolder _folder = new();
    private readonly TestAuthority _authority = new("ours");
    private readonly RecordedLog _log = new();

    public void Dispose()
    {
        _folder.Dispose();
        _authority.Dispose();
        _log.Dispose();
    }

    [Fact]
    public async Task Anonymous_clients_get_only_the_status_and_authenticated_clients_get_details()
    {
        await using var broker = await StartAsync();

        foreach (var path in (string[])["/healthz", "/startupz", "/readyz", "/restartz"])
            Assert.Equal((HttpStatusCode.OK, "ok\n"), await GetAsync(broker, path));
        foreach (
            var path in (string[])["/metrics", "/", "/readyz?verbose", "/readyz/", "/READYZ?Verbose=1", "/elsewhere"]
        )
        {
            Assert.Equal((HttpStatusCode.Unauthorized, "authentication required\n"), await GetAsync(broker, path));
            Assert.NotEqual(
                HttpStatusCode.Unauthorized,
                (await GetAsync(broker, path, Basic("admin", "first-secret"))).Status
            );
        }

        Assert.Contains(
            "[+] state: ready",
            (await GetAsync(broker, "/readyz?verbose", new("Bearer", Token))).Text,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "raftlog_",
            (await GetAsync(broker, "/metrics", new("Bearer", Token))).Text,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("Bearer", "0123456789abcdee", "its token does not match admin.tokenFile")]
    [InlineData("Bearer", "", "its token does not match admin.tokenFile")]
    [InlineData("Basic", "YWRtaW46d3Jvbmctc2VjcmV0", "as 'admin' on listener admin: wrong user or password")]
    [InlineData("Basic", "dW5rbm93bjpmaXJzdC1zZWNyZXQ=", "on listener admin: wrong user or password")]
    [InlineData("Basic", "no base64", "on listener admin: malformed PLAIN message")]
    [InlineData("Digest", "YWRtaW46Zmlyc3Qtc2VjcmV0", "on listener admin: malformed PLAIN message")]
    public async Task Wrong_credentials_get_no_access_and_no_information(string scheme, string parameter, string said)
    {
        await using var broker = await StartAsync();

        Assert.Equal(
            (HttpStatusCode.Unauthorized, "authentication required\n"),
            await GetAsync(broker, "/metrics", new(scheme, parameter))
        );
        Assert.Equal(HttpStatusCode.Unauthorized, (await GetAsync(broker, "/healthz", new(scheme, parameter))).Status);

        Assert.True(_log.HasMessage(said), string.Join('\n', _log.Lines));
        Assert.False(_log.HasMessage("secret"));
        Assert.False(_log.HasMessage("'unknown'"));
    }

    [Fact]
    public async Task A_token_grants_no_write_access()
    {
        await using var broker = await StartAsync();

        Assert.Equal(
            HttpStatusCode.Forbidden,
            (await GetAsync(broker, "/metrics", new("Bearer", Token), HttpMethod.Post)).Status
        );
        Assert.Equal(
            HttpStatusCode.MethodNotAllowed,
            (await GetAsync(broker, "/healthz", Basic("admin", "first-secret"), HttpMethod.Post)).Status
        );
    }

    [Fact]
    public async Task A_user_without_describe_on_the_cluster_reads_nothing()
    {
        using var bench = new AuthenticationHarness();
        var authorizer = new RecordingAuthorizer
        {
            Forbids = static (check, _) => check.Operation == AclOperation.Describe,
        };
        var access = new AdminAccess(null, null, bench.Time, bench.Log.CreateLogger("admin"));
        Assert.Equal(503, await AskAsync(access));
        Assert.Equal(200, await AskAsync(access, path: "/healthz"));

        access.Open(bench.Services, authorizer);

        Assert.Equal(403, await AskAsync(access));
        Assert.Equal(200, await AskAsync(access, path: "/healthz"));
        Assert.Equal(200, await AskAsync(access, "POST"));
        Assert.Equal(
            [new(AclOperation.Describe, AclResource.Cluster), new(AclOperation.Alter, AclResource.Cluster)],
            authorizer.Checks.Select(static c => c.Check).Distinct()
        );
        Assert.All(authorizer.Principals, static principal => Assert.Equal("User:admin", principal));

        static async Task<int> AskAsync(AdminAccess access, string method = "GET", string path = "/metrics")
        {
            var context = new DefaultHttpContext
            {
                Request =
                {
                    Method = method,
                    Path = path,
                    Headers = { Authorization = Basic("admin", "first-secret").ToString() },
                },
            };
            await access.InvokeAsync(context, static _ => Task.CompletedTask);
            return context.Response.StatusCode;
        }
    }

    [Fact]
    public async Task The_endpoint_limits_connections_like_a_listener()
    {
        await using var broker = await StartAsync(connectionsPerIpMax: 1);

        // After its first response, this client keeps its connection and so occupies a slot.
        using var idle = new HttpClient(NewHandler());
        await idle.GetStringAsync(
            new Uri($"https://{broker.AdminEndpoint}/healthz"),
            TestContext.Current.CancellationToken
        );

        var failure = await Record.ExceptionAsync(() => GetAsync(broker, "/healthz"));

        // The reset can reach the client at any step of its connection setup.
        Assert.True(
            failure is HttpRequestException or SocketException or IOException,
            failure?.ToString() ?? "The request succeeded."
        );
        Assert.True(
            _log.HasMessage("to the admin endpoint. network.connectionsPerIpMax is 1."),
            string.Join('\n', _log.Lines)
        );
    }

    [Fact]
    public async Task A_client_certificate_authenticates_the_client()
    {
        await using var broker = await StartAsync(clientAuth: TlsClientAuth.Request);

        Assert.Equal(HttpStatusCode.Unauthorized, (await GetAsync(broker, "/metrics")).Status);
        Assert.Equal(
            HttpStatusCode.OK,
            (await GetAsync(broker, "/metrics", certificate: _authority.Issue("prometheus"))).Status
        );
        using var theirs = new TestAuthority("theirs");
        await Assert.ThrowsAsync<HttpRequestException>(() =>
            GetAsync(broker, "/healthz", certificate: theirs.Issue("prometheus"))
        );
        await BrokerCluster.EventuallyAsync(() =>
            _log.HasMessage("to the admin endpoint. The client certificate was rejected: CN=prometheus is not trusted")
        );
    }

    [Fact]
    public void A_rotated_token_is_accepted_and_the_old_token_is_rejected()
    {
        using var bench = new AuthenticationHarness();
        var path = Write("token", Token);
        var token = new ScraperToken(path, bench.Log.CreateLogger("admin"));
        File.WriteAllText(path, "short");
        Assert.True(token.Matches(Token));
        Assert.True(bench.Log.HasMessage("a secret needs at least 16"));

        File.WriteAllText(path, "another-token-of-some-length\n");

        Assert.False(token.Matches(Token));
        Assert.True(token.Matches("another-token-of-some-length"));
    }

    [Theory]
    [InlineData(
        "address: 0.0.0.0, tokenFile: f",
        "admin.address: 0.0.0.0 is not loopback, so authentication requires TLS"
    )]
    [InlineData(
        "insecure: true, tokenFile: f",
        "admin.tokenFile: has no effect while admin.insecure disables authentication"
    )]
    [InlineData("tls: { key: k }", "admin.tls.certificate: is required because admin.tls is set")]
    [InlineData("tls: { certificate: nowhere.crt }", "admin.tls.certificate: nowhere.crt cannot be used")]
    [InlineData(
        "tls: { certificate: nowhere.crt, clientAuth: require }",
        "admin.tls.ca: is required because admin.tls.clientAuth is set"
    )]
    public void Invalid_settings_are_rejected(string admin, string expected) =>
        Assert.Contains(
            expected,
            Assert.Single(Load.All($"admin: {{ {admin} }}", []).Lines()),
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("port: 0", false)]
    [InlineData("address: '::1'", false)]
    [InlineData("address: 0.0.0.0, insecure: true", false)]
    [InlineData("tokenFile: f", true)]
    public void Only_loopback_and_explicitly_public_endpoints_are_open(string admin, bool isAsked)
    {
        var configuration = Load.All($"admin: {{ {admin} }}", []);

        Assert.Empty(configuration.Lines());
        Assert.Equal(isAsked, AdminChecks.EndpointRequiresAuthentication(configuration.Options.Admin));
    }

    [Fact]
    public async Task The_administrator_gets_into_the_API_when_listeners_require_certificates_only()
    {
        var tls = _folder.WriteForClients("broker", _authority);
        (tls.ClientAuth, tls.Ca) = (TlsClientAuth.Require, Write("ca", _authority.Pem));
        await using var broker = await EmbeddedBroker.StartAsync(
            new()
            {
                Tls = tls,
                Alter = static options =>
                    options.Security.Administrator = new() { Name = "admin", Password = "first-secret" },
            },
            TestContext.Current.CancellationToken
        );

        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(broker, "/api/v1/topics", "localhost"));
        Assert.Equal(
            HttpStatusCode.OK,
            await StatusAsync(broker, "/api/v1/topics", "localhost", Basic("admin", "first-secret"))
        );
    }

    [Theory]
    [InlineData("/metrics", "page.example", false, HttpStatusCode.Forbidden)]
    [InlineData("/readyz?verbose", "page.example", false, HttpStatusCode.Forbidden)]
    [InlineData("/readyz", "page.example", false, HttpStatusCode.OK)]
    [InlineData("/metrics", "broker-1", false, HttpStatusCode.OK)]
    [InlineData("/metrics", "page.example", true, HttpStatusCode.OK)]
    public async Task Metrics_on_loopback_are_not_served_under_a_foreign_name(
        string path,
        string host,
        bool isInsecure,
        HttpStatusCode status
    )
    {
        await using var broker = await EmbeddedBroker.StartAsync(
            new() { Alter = options => options.Admin.Insecure = isInsecure },
            TestContext.Current.CancellationToken
        );

        Assert.Equal(status, await StatusAsync(broker, path, host));
    }

    [Fact]
    public async Task The_restart_lease_needs_a_user_with_Alter_or_a_client_on_the_same_machine()
    {
        await using var broker = await StartAsync();
        var routes = AdminEndpoints.CreateHandler(
            new BrokerMetrics(new(), Names.ForMetrics()),
            broker.RunningServer.Health
        );

        foreach (
            var (address, origin) in (List<(string, string?)>)[("192.0.2.1", null), ("::1", "http://page.example")]
        )
        {
            var anonymous = new DefaultHttpContext
            {
                Request =
                {
                    Method = "PUT",
                    Path = "/restartz",
                    Headers = { Origin = origin },
                },
                Connection = { RemoteIpAddress = IPAddress.Parse(address) },
            };
            await routes(anonymous);
            Assert.Equal(StatusCodes.Status403Forbidden, anonymous.Response.StatusCode);
            Assert.False(AdminEndpoints.IsProbe(anonymous.Request));
        }

        Assert.Equal(HttpStatusCode.OK, await PutAsync(login: null));
        Assert.Equal(HttpStatusCode.OK, await PutAsync(Basic("admin", "first-secret")));
        Assert.Equal(HttpStatusCode.Forbidden, await PutAsync(new("Bearer", Token)));

        async Task<HttpStatusCode> PutAsync(AuthenticationHeaderValue? login) =>
            (await GetAsync(broker, "/restartz", login, HttpMethod.Put)).Status;
    }

    private static async Task<HttpStatusCode> StatusAsync(
        EmbeddedBroker broker,
        string path,
        string host,
        AuthenticationHeaderValue? login = null
    )
    {
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{broker.AdminEndpoint}{path}")
        {
            Headers = { Host = host, Authorization = login },
        };
        using var response = await client.SendAsync(request, TestContext.Current.CancellationToken);
        return response.StatusCode;
    }

    private Task<EmbeddedBroker> StartAsync(
        TlsClientAuth clientAuth = TlsClientAuth.None,
        int? connectionsPerIpMax = null
    ) =>
        EmbeddedBroker.StartAsync(
            new()
            {
                LoggerFactory = _log,
                Alter = options =>
                {
                    options.Admin.Tls = _folder.WriteForClients("broker", _authority);
                    options.Admin.TokenFile = Write("token", Token);
                    options.Security.Administrator = new() { Name = "admin", Password = "first-secret" };
                    options.Network.ConnectionsPerIpMax = connectionsPerIpMax;
                    if (clientAuth != TlsClientAuth.None)
                        (options.Admin.Tls.ClientAuth, options.Admin.Tls.Ca) = (
                            clientAuth,
                            Write("ca", _authority.Pem)
                        );
                },
            },
            TestContext.Current.CancellationToken
        );

    private static async Task<(HttpStatusCode Status, string Text)> GetAsync(
        EmbeddedBroker broker,
        string path,
        AuthenticationHeaderValue? login = null,
        HttpMethod? method = null,
        (string Certificate, string Key)? certificate = null
    )
    {
        using var handler = NewHandler();
        using var own = certificate is { } pem ? TestAuthority.Load(pem) : null;
        if (own is not null)
            handler.SslOptions.ClientCertificateContext = SslStreamCertificateContext.Create(own, null, offline: true);
        using var client = new HttpClient(handler);
        using var request = new HttpRequestMessage(method ?? HttpMethod.Get, $"https://{broker.AdminEndpoint}{path}");
        request.Headers.Authorization = login;
        using var response = await client.SendAsync(request, TestContext.Current.CancellationToken);
        return (response.StatusCode, await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken));
    }

    private static SocketsHttpHandler NewHandler() =>
        new()
        {
            SslOptions =
            {
                RemoteCertificateValidationCallback = static (_, shown, _, _) => shown?.Subject == "CN=broker",
            },
        };

    private string Write(string name, string text)
    {
        var path = Path.Combine(_folder.Path, name);
        File.WriteAllText(path, text);
        return path;
    }

    private static AuthenticationHeaderValue Basic(string user, string password) =>
        new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}")));
}
