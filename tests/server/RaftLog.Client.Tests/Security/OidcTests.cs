using System.Text;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using RaftLog.Client.Connections;
using RaftLog.Client.Connections.Security;
using RaftLog.Client.Tests.Brokers;
using RaftLog.Protocol;

namespace RaftLog.Client.Tests.Security;

public sealed class OidcTests(RaftLogBroker broker) : IAsyncDisposable, IClassFixture<RaftLogBroker>
{
    private const string Secret = "hush hush+:";
    private const string EncodedSecret = "hush%20hush%2B%3A";

    private readonly AuthenticatingProxy _proxy = new(broker.Proxy.Broker!) { Mechanism = "OAUTHBEARER" };
    private readonly MockIssuer _issuer = new();
    private readonly FakeTimeProvider _clock = new();
    private readonly RecordingLogs _logs = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private OidcOptions Oidc =>
        new()
        {
            TokenEndpoint = _issuer.Url,
            ClientId = "billing",
            ClientSecret = Secret,
        };

    public async ValueTask DisposeAsync()
    {
        await _proxy.DisposeAsync();
        await _issuer.DisposeAsync();
        _logs.Dispose();
    }

    [Fact]
    public async Task Many_connections_share_one_token_request()
    {
        var release = new TaskCompletionSource();
        _issuer.Delay = release.Task;
        var oidc = Oidc with { Scope = "read write", Audience = "kafka" };
        oidc.Parameters["resource"] = "a&b";
        await using var client = new RaftLogClient(Options(oidc));

        Task[] calls =
        [
            client.ConnectAsync(Ct),
            client.Core.ProduceConnections.GetAsync(new BrokerAddress("localhost", _proxy.Port), Ct),
        ];
        await Waiting.UntilAsync(() => _proxy.Connections == 2 && !_issuer.Requests.IsEmpty);
        release.SetResult();
        await Task.WhenAll(calls);
        await client.Admin.ListGroupsAsync(Ct).ToListAsync(Ct);

        var (authorization, form) = Assert.Single(_issuer.Requests);
        Assert.Equal(3, _proxy.Logins);
        Assert.Equal(
            $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"billing:{EncodedSecret}"))}",
            authorization
        );
        Assert.Equal(
            ["audience=kafka", "grant_type=client_credentials", "resource=a%26b", "scope=read+write"],
            form.Split('&').Order()
        );
        Assert.DoesNotContain("hush", $"{client.Options} {client.Options.Sasl!.Oidc}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Credentials_can_be_sent_in_the_body()
    {
        await Cache(Oidc with { SendCredentialsInBody = true }).GetAsync(Ct);

        Assert.Equal(
            (null, "grant_type=client_credentials&client_id=billing&client_secret=hush+hush%2B%3A"),
            Assert.Single(_issuer.Requests)
        );
    }

    [Theory]
    [InlineData(""","expires_in":1000""", 750)]
    [InlineData(""","expires_in":"1000" """, 750)]
    [InlineData("", 45)]
    public async Task A_token_is_refreshed_before_it_expires(string expiry, int refreshSeconds)
    {
        _issuer.Body = $$"""{"access_token":"first"{{expiry}}}""";
        var cache = Cache(Oidc);
        await cache.GetAsync(Ct);
        _issuer.Body = MockIssuer.Granting("second");

        _clock.Advance(TimeSpan.FromSeconds(refreshSeconds - 1));
        Assert.Equal("first", await cache.GetAsync(Ct));
        _clock.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal("second", await cache.GetAsync(Ct));
    }

    [Fact]
    public async Task During_an_outage_of_the_issuer_the_token_is_used_until_it_expires_and_requests_are_spaced()
    {
        var cache = Cache(Oidc);
        await cache.GetAsync(Ct);
        _issuer.Status = 503;

        _clock.Advance(TimeSpan.FromSeconds(800));
        for (var i = 0; i < 3; i++)
            Assert.Equal(AuthenticatingProxy.Token, await cache.GetAsync(Ct));
        _clock.Advance(TimeSpan.FromSeconds(200));
        var failure = await Assert.ThrowsAsync<CallFailedException>(() => cache.GetAsync(Ct).AsTask());

        Assert.True(failure.Problem.IsRetriable);
        Assert.Equal(3, _issuer.Requests.Count);
        Assert.StartsWith(
            "OIDC token refresh failed",
            Assert.Single(_logs.Of(LogLevel.Warning)),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_refresh_that_hangs_delays_a_connection_only_briefly()
    {
        var cache = Cache(Oidc);
        await cache.GetAsync(Ct);
        _issuer.Delay = new TaskCompletionSource().Task;
        _clock.Advance(TimeSpan.FromSeconds(800));

        var token = cache.GetAsync(Ct).AsTask();
        _clock.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(AuthenticatingProxy.Token, await token);
    }

    [Fact]
    public async Task An_issuer_that_hangs_is_named_instead_of_the_broker_and_its_request_is_given_up()
    {
        _issuer.Delay = new TaskCompletionSource().Task;
        await using var client = new RaftLogClient(Options(Oidc));
        var connecting = client.ConnectAsync(Ct);
        await Waiting.UntilAsync(() => !_issuer.Requests.IsEmpty);
        var tokens = client.Core.Services.Tokens!;
        var probing = client.Core.Metadata.RequestAsync([], mayCreate: false, Ct);
        var token = tokens.GetAsync(Ct).AsTask();

        _clock.Advance(client.Core.Calls.ProbeTimeout);
        var early = await Assert.ThrowsAsync<CallFailedException>(() => probing);
        _clock.Advance(client.Options.ConnectTimeout);

        Assert.Equal($"The OIDC token endpoint {_issuer.Url} did not respond within 2 s.", early.Message);
        Assert.Equal(
            $"The OIDC token endpoint {_issuer.Url} did not respond within 10 s.",
            (await Assert.ThrowsAsync<CallFailedException>(() => token)).Message
        );
        Assert.True((await Assert.ThrowsAsync<RaftLogException>(() => connecting)).IsRetriable);
    }

    [Fact]
    public async Task A_token_that_the_broker_rejects_is_replaced()
    {
        _issuer.Body = MockIssuer.Granting("revoked");
        await using var client = new RaftLogClient(Options(Oidc));
        Assert.Equal(
            ErrorCode.SaslAuthenticationFailed,
            (await Assert.ThrowsAsync<RaftLogException>(() => client.ConnectAsync(Ct))).ErrorCode
        );

        _issuer.Body = MockIssuer.Granting(AuthenticatingProxy.Token);
        _clock.Advance(client.Options.RetryBackoffMax);

        await client.ConnectAsync(Ct);
    }

    [Theory]
    [InlineData(
        401,
        $$"""{"error":"invalid_client","error_description":"Not {{Secret}}\nor {{EncodedSecret}}."}""",
        "HTTP 401: invalid_client: Not *** or ***.",
        false
    )]
    [InlineData(400, $"<html>{Secret}</html>", "returned HTTP 400.", false)]
    [InlineData(307, "", "Redirects are not followed", false)]
    [InlineData(200, "[]", "returned no valid access_token.", false)]
    [InlineData(200, """{"access_token":"hush hush"}""", "returned no valid access_token.", false)]
    [InlineData(200, null, "above the limit of 262144 bytes", false)]
    [InlineData(429, """{"error":"slow_down"}""", "returned HTTP 429: slow_down.", true)]
    public async Task An_error_of_the_issuer_is_quoted_without_the_secret(
        int status,
        string? body,
        string expected,
        bool isRetriable
    )
    {
        (_issuer.Status, _issuer.Body) = (status, body ?? MockIssuer.Granting(new string('x', 300_000)));
        await using var client = new RaftLogClient(
            Options(Oidc with { TokenEndpoint = new Uri(_issuer.Url, "?key=hush") })
        );

        var failure = await Assert.ThrowsAsync<RaftLogException>(() => client.ConnectAsync(Ct));

        Assert.Contains($"The OIDC token endpoint {_issuer.Url} ", failure.Message, StringComparison.Ordinal);
        Assert.Contains(expected, failure.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("hush", failure.ToString(), StringComparison.Ordinal);
        Assert.Equal(isRetriable, failure.IsRetriable);
        Assert.Single(_issuer.Requests);
    }

    [Fact]
    public async Task An_issuer_with_a_private_ca_gets_the_secret_only_when_that_ca_is_trusted()
    {
        using var files = new CertificateFolder();
        using var others = new CertificateFolder();
        using var certificate = files.IssueLoaded("issuer", "127.0.0.1");
        await using var issuer = new MockIssuer(certificate);

        foreach (var caFile in (string?[])[null, others.CaFile])
        {
            var failure = await Assert.ThrowsAsync<CallFailedException>(() =>
                Cache(Oidc with { TokenEndpoint = issuer.Url, CaFile = caFile }).GetAsync(Ct).AsTask()
            );
            Assert.Contains("Sasl.Oidc.CaFile", failure.Problem.Remedy, StringComparison.Ordinal);
        }

        Assert.Empty(issuer.Requests);
        Assert.Equal(
            AuthenticatingProxy.Token,
            await Cache(Oidc with { TokenEndpoint = issuer.Url, CaFile = files.CaFile }).GetAsync(Ct)
        );
    }

    [Fact]
    public void Unsafe_incomplete_and_conflicting_options_are_rejected()
    {
        var sasl = Options(Oidc).Sasl!;
        foreach (
            var (wrong, expected) in ((SaslOptions, string)[])
                [
                    (
                        sasl with
                        {
                            Oidc = Oidc with { TokenEndpoint = new Uri("http://issuer.invalid/token") },
                        },
                        "would send the client secret unencrypted"
                    ),
                    (
                        sasl with
                        {
                            Oidc = Oidc with { TokenEndpoint = new UriBuilder(_issuer.Url) { UserName = "hush" }.Uri },
                        },
                        "contains credentials"
                    ),
                    (sasl with { Oidc = Oidc with { TokenEndpoint = null } }, "Sasl.Oidc.TokenEndpoint must be set"),
                    (sasl with { Oidc = Oidc with { ClientSecret = "" } }, "Sasl.Oidc.ClientSecret must be set"),
                    (
                        sasl with
                        {
                            Oidc = Oidc with
                            {
                                Parameters = new Dictionary<string, string> { ["client_secret"] = Secret },
                            },
                        },
                        "contains 'client_secret'"
                    ),
                    (
                        sasl with
                        {
                            TokenProvider = static _ => default,
                        },
                        "exactly one of Sasl.TokenProvider and Sasl.Oidc"
                    ),
                    (sasl with { Mechanism = SaslMechanism.ScramSha512 }, "set it to OAuthBearer"),
                ]
        )
        {
            // Only the options are checked: nothing connects.
            var message = Assert.Throws<ArgumentException>(wrong.Check).Message;
            Assert.Contains(expected, message, StringComparison.Ordinal);
            Assert.DoesNotContain("hush", message, StringComparison.Ordinal);
        }
    }

    private OidcTokenCache Cache(OidcOptions oidc) => oidc.NewCache(Options(oidc));

    private RaftLogClientOptions Options(OidcOptions oidc) =>
        new()
        {
            BootstrapServers = _proxy.Address,
            TimeProvider = _clock,
            LoggerFactory = _logs,
            Sasl = new()
            {
                Mechanism = SaslMechanism.OAuthBearer,
                Oidc = oidc,
                Extensions = { ["tenant"] = "7" },
                AllowUnencryptedSecrets = true,
            },
        };
}
