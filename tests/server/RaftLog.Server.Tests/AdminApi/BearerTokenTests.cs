using System.Net;
using RaftLog.Admin.Models;
using RaftLog.Server.Configuration;
using RaftLog.Server.Tests.Configuration;
using RaftLog.Server.Tests.Security.Tls;

namespace RaftLog.Server.Tests.AdminApi;

/// <summary>OIDC bearer tokens on the admin endpoint.</summary>
public sealed class BearerTokenTests : IAsyncDisposable
{
    private readonly OidcBroker _broker = new();
    private readonly TokenIssuer _other = new();

    public async ValueTask DisposeAsync()
    {
        await _broker.DisposeAsync();
        _other.Dispose();
    }

    [Fact]
    public async Task A_token_determines_the_principal_and_its_ACLs_apply()
    {
        await _broker.StartAsync();

        Assert.Equal("User:root", (await _broker.As("root").GetAsync<Overview>("overview")).User);
        _broker.AssertAudited("root", "(OAUTHBEARER): None");
        (await _broker.As("anna").SendAsync("overview")).AssertProblem(403, "User:anna lacks the permission Describe");
        (await _broker.WithToken(null).SendAsync("overview")).AssertProblem(401, "or an OIDC bearer token");
        Assert.Equal(HttpStatusCode.OK, (await _broker.WithToken(null).SendAsync("/metrics")).Status);
    }

    [Fact]
    public async Task An_invalid_token_is_rejected_and_only_the_reason_is_logged()
    {
        await _broker.StartAsync(static options => options.Admin.Anonymous = true);
        (string Token, string Reason)[] cases =
        [
            (_broker.Issuer.TokenFor("root", lifetimeSeconds: -600), "its token has expired"),
            (
                _broker.Issuer.TokenFor("root", audience: "wiki"),
                $"its token is for another audience: 'wiki' differs from oauth.audience (its issuer is '{_broker.Issuer.Name}')"
            ),
            (_other.TokenFor("root"), "its token is not signed by a key of the issuer"),
            ("half.of-a-token", "its token is not valid"),
        ];

        foreach (var (token, reason) in cases)
        {
            var reply = await _broker.WithToken(token).SendAsync("overview");

            reply.AssertProblem(401, "The bearer token was rejected");
            Assert.Equal("Bearer realm=\"RaftLog\", error=\"invalid_token\"", reply.Headers["WWW-Authenticate"]);
            _broker.AssertAudited("ANONYMOUS", $"({reason}): SaslAuthenticationFailed");
            Assert.False(_broker.Log.HasMessage(token));
        }

        (await _broker.WithToken("").SendAsync("overview")).AssertProblem(401, "The bearer token was rejected");
    }

    [Theory]
    [InlineData(false, HttpStatusCode.OK)]
    [InlineData(true, HttpStatusCode.Unauthorized)]
    public async Task The_tokens_of_all_listeners_are_accepted_unless_the_endpoint_has_an_issuer(
        bool hasIssuer,
        HttpStatusCode expected
    )
    {
        await _broker.StartAsync(options =>
        {
            options.Listeners = [Listener("first", _broker.Issuer), Listener("second", _other)];
            if (!hasIssuer)
                options.Admin.OAuth = new();
        });

        Assert.Equal(HttpStatusCode.OK, (await _broker.As("root").SendAsync("topics")).Status);
        Assert.Equal(expected, (await _broker.WithToken(_other.TokenFor("root")).SendAsync("topics")).Status);

        static ListenerOptions Listener(string name, TokenIssuer issuer) =>
            new()
            {
                Name = name,
                Port = 0,
                Security = ListenerSecurity.SaslPlaintext,
                Sasl = new() { Mechanisms = [ListenerSaslMechanism.OAuthBearer], OAuth = OidcBroker.Trusting(issuer) },
            };
    }

    [Fact]
    public async Task The_scrapers_token_and_OIDC_tokens_work_side_by_side()
    {
        const string ScraperToken = "0123456789abcdef";
        using var folder = new TlsFolder();
        var file = Path.Combine(folder.Path, "token");
        await File.WriteAllTextAsync(file, ScraperToken, TestContext.Current.CancellationToken);
        await _broker.StartAsync(options => options.Admin.TokenFile = file);

        Assert.Equal(HttpStatusCode.OK, (await _broker.WithToken(ScraperToken).SendAsync("/metrics")).Status);
        (await _broker.WithToken(ScraperToken).SendAsync("topics")).AssertProblem(403, "metrics and health only");
        Assert.Equal(HttpStatusCode.OK, (await _broker.As("root").SendAsync("/metrics")).Status);
        Assert.Equal(HttpStatusCode.Forbidden, (await _broker.As("anna").SendAsync("/metrics")).Status);
    }

    [Theory]
    [InlineData("oauth: { issuer: i, jwksFile: f }", "admin.oauth.audience: is required because admin.oauth.issuer")]
    [InlineData("oauth: { audience: a }", "admin.oauth.audience: has no effect, because admin.oauth.issuer is not set")]
    [InlineData(
        "address: 0.0.0.0, insecure: true, oauth: { issuer: i, audience: a, jwksFile: f }",
        "tokens are accepted only over TLS or on loopback"
    )]
    public void Incomplete_settings_are_reported(string admin, string error) =>
        Assert.Contains(error, Assert.Single(Load.All($"admin: {{ {admin} }}", []).Lines()), StringComparison.Ordinal);
}
