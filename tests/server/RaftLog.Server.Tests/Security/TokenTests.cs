using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using RaftLog.Protocol;
using RaftLog.Server.Configuration;
using RaftLog.Server.Security;
using RaftLog.Server.Security.Authentication;
using static RaftLog.Server.Tests.Security.AuthenticationHarness;

namespace RaftLog.Server.Tests.Security;

/// <summary>OAUTHBEARER with a test issuer. The test builds its tokens independently, from RFC 7519.</summary>
public sealed class TokenTests : IDisposable
{
    // Shared, because generating an RSA key takes up to a second.
    private static readonly RSA Key = RSA.Create(2048);
    private static readonly RSA OtherKey = RSA.Create(2048);

    private readonly AuthenticationHarness _bench = new();
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raftlog-tokens-");

    private OAuthTokenValidator? _rules;

    private string KeysFile => Path.Combine(_folder.FullName, "keys.json");

    public void Dispose()
    {
        _rules?.Dispose();
        _folder.Delete(recursive: true);
        _bench.Dispose();
    }

    [Fact]
    public async Task A_message_that_is_longer_than_any_token_is_not_read()
    {
        var (login, _) = NewLogin();

        Assert.Equal(ErrorCode.SaslAuthenticationFailed, (await SayAsync(login, new string('\u0001', 100_000))).Error);
        Assert.True(_bench.Log.HasMessage("the message is too long"));
    }

    [Fact]
    public async Task A_valid_token_determines_the_principal_and_the_session_lifetime()
    {
        var (login, client) = NewLogin();

        var response = await SayAsync(login, Message(Token(lifetimeSeconds: 600)));

        Assert.Equal((ErrorCode.None, false), (response.Error, response.Ends));
        Assert.Equal("User:alice", client.Principal);
        Assert.InRange(response.SessionLifetimeMs, 500_000, 600_000);
    }

    [Theory]
    [InlineData("iss", "its token is from another issuer: 'https://other.test' differs from oauth.issuer")]
    [InlineData(
        "aud",
        "its token is for another audience: 'other' differs from oauth.audience (its issuer is 'https://issuer.test')"
    )]
    [InlineData("exp", "its token has expired")]
    [InlineData("sub", "its token has no name in the claim sub")]
    [InlineData("key", "its token is not signed by a key of the issuer")]
    [InlineData("nbf", "its token is not valid yet")]
    [InlineData("none", "its token is signed with an unsupported algorithm")]
    [InlineData("hmac", "its token is")]
    [InlineData("jwe", "its token is not valid")]
    [InlineData("text", "its token is not valid")]
    public async Task An_invalid_token_is_rejected_in_two_steps(string wrong, string reason)
    {
        var token = wrong switch
        {
            "iss" => Token(issuer: "https://other.test"),
            "aud" => Token(audience: "other"),
            "exp" => Token(lifetimeSeconds: -60),
            "sub" => Token(subject: ""),
            "nbf" => Token(startsInSeconds: 60),
            "key" => Token(key: OtherKey),
            "none" => Unsigned("none") + ".",
            "hmac" =>
                $"{Unsigned("HS256")}.{Encode(HMACSHA256.HashData(Key.ExportSubjectPublicKeyInfo(), Encoding.UTF8.GetBytes(Unsigned("HS256"))))}",
            "jwe" => Unsigned("ES256") + "!.a.b.c",
            _ => "no.token",
        };
        var (login, client) = NewLogin();

        var first = await SayAsync(login, Message(token));
        var second = await SayAsync(login, "\u0001");

        Assert.Equal(
            (ErrorCode.None, """{"status":"invalid_token"}"""),
            (first.Error, Encoding.UTF8.GetString(first.Token))
        );
        Assert.Equal((ErrorCode.SaslAuthenticationFailed, true), (second.Error, second.Ends));
        Assert.Equal(ClientIdentity.Anonymous, client.Principal);
        Assert.True(_bench.Log.HasMessage(reason), string.Join('\n', _bench.Log.Lines));
        Assert.False(_bench.Log.HasMessage(token));
    }

    [Theory]
    [InlineData("n,a=alice,", true)]
    [InlineData("n,a=bob,", false)]
    public async Task A_client_cannot_act_as_another_principal(string start, bool isRight)
    {
        var (login, _) = NewLogin();

        var response = await SayAsync(login, Message(Token(), start));

        Assert.Equal(isRight, login.IsAuthenticated);
        Assert.Equal(isRight, response.Token.Length == 0);
    }

    [Fact]
    public async Task The_principal_comes_from_the_configured_claim()
    {
        WriteKeys(Key);
        var options = Options();
        options.NameClaim = "email";
        using var rules = Open(options);

        Assert.Equal("its token has no name in the claim email", (await rules.AuthenticateAsync(Token())).Problem);
        Assert.Equal(
            "a@example.test",
            (await rules.AuthenticateAsync(Token(more: "\"email\":\"a@example.test\","))).User
        );
        Assert.Null((await rules.AuthenticateAsync(Token(more: "\"email\":[\"a\",\"b\"],"))).User);
        Assert.Null((await rules.AuthenticateAsync(Token(more: "\"email\":7,"))).User);
    }

    [Fact]
    public async Task Rotated_keys_take_effect_and_corrupt_keys_are_ignored()
    {
        WriteKeys(Key);
        using var rules = Open(Options());
        File.WriteAllText(KeysFile, "{");
        Assert.Null((await rules.AuthenticateAsync(Token(key: OtherKey))).User);
        Assert.Equal("alice", (await rules.AuthenticateAsync(Token())).User);

        WriteKeys(OtherKey);
        _bench.Time.Advance(new KeyFile(KeysFile).RefreshIntervalMin);

        Assert.Equal("alice", (await rules.AuthenticateAsync(Token(key: OtherKey))).User);
        Assert.Null((await rules.AuthenticateAsync(Token())).User);
    }

    [Theory]
    [InlineData("""{"keys":[]}""", null)]
    [InlineData("""{"error":"try again"}""", "alice")]
    public async Task An_empty_key_set_revokes_all_keys(string text, string? user)
    {
        var source = new Source { Text = text };
        using var rules = OAuthTokenValidator.Of(
            Options(),
            source,
            KeysOf(Key),
            _bench.Time,
            _bench.Log.CreateLogger("keys")
        );

        await rules.AuthenticateAsync(Token(key: OtherKey));

        Assert.Equal(user, (await rules.AuthenticateAsync(Token())).User);
    }

    [Theory]
    [InlineData("\"alg\":\"RSA-OAEP\"")]
    [InlineData("\"key_ops\":[\"encrypt\"]")]
    public void A_key_for_encryption_is_not_accepted_for_signatures(string purpose)
    {
        File.WriteAllText(KeysFile, KeysOf(Key).Replace("\"use\":\"sig\"", purpose, StringComparison.Ordinal));

        Assert.EndsWith(
            "the JWK set has no public signing keys",
            Assert.Throws<BrokerStartException>(() => Open(Options())).Message,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData(
        """{"alg":"RS256","kid":"1","crit":["x"],"x":1}""",
        "its token has a critical header, which is not supported"
    )]
    [InlineData("""{"alg":"EdDSA","kid":"2"}""", "its token is signed with an unsupported algorithm")]
    public async Task An_unsupported_header_is_rejected_with_its_reason(string header, string problem)
    {
        WriteKeys(Key);
        using var rules = Open(Options());
        var unsigned = $"{Encode(Encoding.UTF8.GetBytes(header))}.{Token().Split('.')[1]}";
        var signature = Key.SignData(
            Encoding.UTF8.GetBytes(unsigned),
            HashAlgorithmName.SHA256,
            RSASignaturePadding.Pkcs1
        );

        Assert.Equal(problem, (await rules.AuthenticateAsync($"{unsigned}.{Encode(signature)}")).Problem);
    }

    [Theory]
    [InlineData("""["\ud800"]""", "its token has a claim that is not valid Unicode")]
    [InlineData("""{"roles":["\ud800"]}""", "its token's claim realm.roles is not valid Unicode")]
    [InlineData("""{"unused":["\ud800"]}""", "")]
    public async Task A_signed_token_is_rejected_if_a_string_that_is_read_cannot_be_decoded(
        string realm,
        string problem
    )
    {
        WriteKeys(Key);
        var options = Options();
        options.GroupsClaim = "realm.roles";
        using var rules = Open(options);

        Assert.Equal(problem, (await rules.AuthenticateAsync(Token(more: $"\"realm\":{realm},"))).Problem);
    }

    [Theory]
    [InlineData("""{"keys":[]}""")]
    [InlineData(
        """{"keys":[{"kty":"oct","use":"sig","kid":"1","k":"c2VjcmV0LXNlY3JldC1zZWNyZXQtc2VjcmV0LXNlY3JldA"}]}"""
    )]
    [InlineData("no keys")]
    [InlineData("")]
    public void A_file_without_public_keys_prevents_startup(string text)
    {
        File.WriteAllText(KeysFile, text);

        var problem = Assert.Throws<BrokerStartException>(() => Open(Options())).Message;

        Assert.StartsWith(
            $"listeners.0.sasl.oauth.jwksFile: {KeysFile} cannot be used: ",
            problem,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Remote_keys_are_refetched_after_rotation_but_not_for_every_bad_token()
    {
        var source = new Source { Text = KeysOf(Key) };
        using var rules = OAuthTokenValidator.Of(Options(), source, null, _bench.Time, _bench.Log.CreateLogger("keys"));
        Assert.Equal("alice", (await rules.AuthenticateAsync(Token())).User);

        source.Text = KeysOf(OtherKey);
        for (var i = 0; i < 5; i++)
            Assert.Null((await rules.AuthenticateAsync(Token(key: OtherKey))).User);
        Assert.Equal(1, source.Reads);

        _bench.Time.Advance(source.RefreshIntervalMin);
        Assert.Equal("alice", (await rules.AuthenticateAsync(Token(key: OtherKey))).User);
        Assert.Equal(2, source.Reads);
    }

    [Fact]
    public async Task An_unreachable_issuer_neither_admits_clients_nor_invalidates_cached_keys()
    {
        var source = new Source();
        using var rules = OAuthTokenValidator.Of(Options(), source, null, _bench.Time, _bench.Log.CreateLogger("keys"));
        Assert.Equal(
            "the issuer's signing keys (JWKS) are not loaded yet",
            (await rules.AuthenticateAsync(Token())).Problem
        );
        Assert.True(_bench.Log.HasMessage("OAUTHBEARER authentication fails"));

        source.Text = KeysOf(Key);
        _bench.Time.Advance(source.RefreshIntervalMin);
        Assert.Equal("alice", (await rules.AuthenticateAsync(Token())).User);

        source.Text = null;
        for (var i = 0; i < 3; i++)
        {
            _bench.Time.Advance(source.RefreshIntervalMin);
            Assert.Null((await rules.AuthenticateAsync(Token(key: OtherKey))).User);
            Assert.Equal("alice", (await rules.AuthenticateAsync(Token())).User);
        }

        Assert.Single(_bench.Log.Lines, static line => line.Contains("remain in use", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_broker_without_keys_gives_no_verdict_and_asks_again_every_second()
    {
        var source = new Source();
        using var rules = OAuthTokenValidator.Of(Options(), source, null, _bench.Time, _bench.Log.CreateLogger("keys"));
        Assert.True((await rules.AuthenticateAsync(Token())).IsPostponed);

        source.Text = KeysOf(Key);
        _bench.Time.Advance(IssuerKeys.RetryInterval);

        await Waiting.UntilAsync(() => rules.HasKeys);
        Assert.Equal("alice", (await rules.AuthenticateAsync(Token())).User);
    }

    [Fact]
    public async Task An_unknown_key_id_is_invalid_only_if_the_issuer_has_just_confirmed_its_keys()
    {
        var source = new Source
        {
            Text = KeysOf(OtherKey).Replace("\"kid\":\"1\"", "\"kid\":\"0\"", StringComparison.Ordinal),
        };
        using var rules = OAuthTokenValidator.Of(
            Options(),
            source,
            source.Text,
            _bench.Time,
            _bench.Log.CreateLogger("keys")
        );

        var confirmed = await rules.AuthenticateAsync(Token());
        source.Text = KeysOf(Key);
        var beforeRefresh = await rules.AuthenticateAsync(Token());
        var foreign = await rules.AuthenticateAsync(Token("https://other.test"));
        _bench.Time.Advance(source.RefreshIntervalMin);

        Assert.Equal((null, false), (confirmed.User, confirmed.IsPostponed));
        Assert.Equal((null, true), (beforeRefresh.User, beforeRefresh.IsPostponed));
        Assert.Equal((null, false), (foreign.User, foreign.IsPostponed));
        Assert.Equal("alice", (await rules.AuthenticateAsync(Token())).User);
    }

    [Fact]
    public async Task The_audience_comes_from_the_configured_claim()
    {
        WriteKeys(Key);
        var options = Options();
        options.AudienceClaim = "client_id";
        using var rules = Open(options);

        Assert.Equal(
            "alice",
            (await rules.AuthenticateAsync(Token(audience: "", more: "\"client_id\":\"raftlog\","))).User
        );
        Assert.Null((await rules.AuthenticateAsync(Token(more: "\"client_id\":\"other\","))).User);
        Assert.StartsWith(
            "its token has no audience in the claim client_id",
            (await rules.AuthenticateAsync(Token())).Problem,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("secret\r\n", null)]
    [InlineData("wrong", "HTTP 403; if the issuer requires authentication, oauth.jwksTokenFile")]
    [InlineData("two\nlines", "must contain only a bearer token")]
    public async Task Keys_load_from_an_issuer_with_authentication_an_unknown_charset_and_null_members(
        string token,
        string? problem
    )
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        await using var app = builder.Build();
        app.Urls.Add("http://127.0.0.1:0");
        app.Run(context =>
        {
            context.Response.StatusCode = context.Request.Headers.Authorization == "Bearer secret" ? 200 : 403;
            context.Response.ContentType = "application/json; charset=utf8";
            return context.Response.WriteAsync(
                KeysOf(Key).Replace("\"use\":\"sig\"", "\"key_ops\":null,\"x5c\":null", StringComparison.Ordinal)
            );
        });
        await app.StartAsync(TestContext.Current.CancellationToken);
        var options = Options();
        (options.JwksFile, options.JwksUrl, options.JwksTokenFile) = (null, app.Urls.First(), KeysFile);
        File.WriteAllText(KeysFile, token);
        using var rules = Open(options);

        Assert.Equal(problem is null ? "alice" : null, (await rules.AuthenticateAsync(Token())).User);
        Assert.True(_bench.Log.HasMessage(problem ?? "Loaded 1 OAuth signing keys"));
    }

    [Theory]
    [InlineData("{0}/realm", "{0}/keys", null)]
    [InlineData("{0}/other", "{0}/keys", "names an issuer other than")]
    [InlineData("{0}/realm", "file:///keys", "its jwks_uri is missing, or is not a remote https address")]
    public async Task Discovery_finds_the_keys_of_the_configured_issuer_only(
        string namedIssuer,
        string namedKeys,
        string? problem
    )
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        await using var app = builder.Build();
        app.Urls.Add("http://127.0.0.1:0");
        app.MapGet("/keys", () => KeysOf(Key));
        app.MapGet("/realm/.well-known/openid-configuration", () =>
            $$"""{"issuer":"{{namedIssuer}}","jwks_uri":"{{namedKeys}}"}""".Replace(
                "{0}",
                app.Urls.First(),
                StringComparison.Ordinal
            )
        );
        await app.StartAsync(TestContext.Current.CancellationToken);
        var issuer = $"{app.Urls.First()}/realm";
        using var rules = Open(new ListenerOAuthOptions { Issuer = issuer, Audience = "raftlog" });

        Assert.Equal(problem is null ? "alice" : null, (await rules.AuthenticateAsync(Token(issuer))).User);
        if (problem is not null)
            Assert.True(_bench.Log.HasMessage(problem));
    }

    [Theory]
    [InlineData("raftlog", "alice")]
    [InlineData("events", "alice")]
    [InlineData("other", null)]
    public async Task A_token_must_name_one_of_the_audiences(string audience, string? user)
    {
        WriteKeys(Key);
        var options = Options();
        options.Audiences = ["kafka", "events"];
        using var rules = Open(options);

        Assert.Equal(user, (await rules.AuthenticateAsync(Token(audience: audience))).User);
    }

    [Fact]
    public async Task Key_fetches_do_not_follow_redirects()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        await using var app = builder.Build();
        app.Urls.Add("http://127.0.0.1:0");
        app.MapGet("/keys", () => KeysOf(Key));
        app.MapGet("/elsewhere", () => Results.Redirect("/keys"));
        await app.StartAsync(TestContext.Current.CancellationToken);
        var url = new Uri(app.Urls.First());

        Assert.Equal(
            KeysOf(Key),
            await new KeyUrl(new Uri(url, "keys")).ReadAsync(TestContext.Current.CancellationToken)
        );
        var rejection = await Assert.ThrowsAsync<HttpRequestException>(() =>
            new KeyUrl(new Uri(url, "elsewhere")).ReadAsync(TestContext.Current.CancellationToken)
        );
        Assert.Equal("the server returned HTTP 302", rejection.Message);
    }

    private (SaslAuthenticator Login, ClientIdentity Client) NewLogin()
    {
        WriteKeys(Key);
        var client = new ClientIdentity("external", _bench.Client.Address);
        var login = new SaslAuthenticator(
            _bench.Services,
            new SaslListenerSettings([SaslMechanisms.OAuthBearer]) { Tokens = _rules = Open(Options()) },
            client,
            default
        );
        Assert.Equal((ErrorCode.None, false), login.SelectMechanism(SaslMechanisms.OAuthBearer, 1));
        return (login, client);
    }

    private ListenerOAuthOptions Options() =>
        new()
        {
            Issuer = "https://issuer.test",
            Audience = "raftlog",
            JwksFile = KeysFile,
        };

    private OAuthTokenValidator Open(ListenerOAuthOptions options) =>
        OAuthTokenValidator.Open(options, "listeners.0.sasl.oauth", _bench.Time, _bench.Log.CreateLogger("keys"));

    private void WriteKeys(RSA key) => File.WriteAllText(KeysFile, KeysOf(key));

    private static string KeysOf(RSA key)
    {
        var parts = key.ExportParameters(includePrivateParameters: false);
        return $$"""{"keys":[{"kty":"RSA","use":"sig","kid":"1","n":"{{Encode(parts.Modulus!)}}","e":"{{Encode(parts.Exponent!)}}"}]}""";
    }

    private static string Message(string token, string start = "n,,") =>
        $"{start}\u0001auth=Bearer {token}\u0001traceId=7\u0001\u0001";

    private static string Token(
        string issuer = "https://issuer.test",
        string audience = "raftlog",
        string subject = "alice",
        int lifetimeSeconds = 600,
        int startsInSeconds = -1000,
        RSA? key = null,
        string more = ""
    )
    {
        var unsigned = Unsigned("RS256", issuer, audience, subject, lifetimeSeconds, startsInSeconds, more);
        return $"{unsigned}.{Encode((key ?? Key).SignData(Encoding.UTF8.GetBytes(unsigned), HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1))}";
    }

    private static string Unsigned(
        string algorithm,
        string issuer = "https://issuer.test",
        string audience = "raftlog",
        string subject = "alice",
        int lifetimeSeconds = 600,
        int startsInSeconds = -1000,
        string more = ""
    )
    {
        var now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        var header = $$"""{"alg":"{{algorithm}}","kid":"1","typ":"JWT"}""";
        var claims =
            $$"""{ {{more}}"iss":"{{issuer}}","aud":"{{audience}}","sub":"{{subject}}","iat":{{now - 1000}},"nbf":{{now + startsInSeconds}},"exp":{{now + lifetimeSeconds}}}""";
        return $"{Encode(Encoding.UTF8.GetBytes(header))}.{Encode(Encoding.UTF8.GetBytes(claims))}";
    }

    private static string Encode(byte[] bytes) => Base64Url.EncodeToString(bytes);

    /// <summary>A key source whose response the test sets; null means no response.</summary>
    private sealed class Source : IKeySource
    {
        public string Name => "the issuer";

        public TimeSpan RefreshInterval => TimeSpan.FromDays(1);

        public TimeSpan RefreshIntervalMin => TimeSpan.FromSeconds(15);

        internal string? Text { get; set; }

        internal int Reads { get; private set; }

        public Task<string> ReadAsync(CancellationToken cancellationToken)
        {
            Reads++;
            return Task.FromResult(Text ?? throw new IOException("nobody answers"));
        }
    }
}
