using Microsoft.Extensions.Logging.Abstractions;
using RaftLog.Server.Configuration;

namespace RaftLog.Server.Tests.Configuration;

/// <summary>Authentication settings in <c>broker.yaml</c>.</summary>
public sealed class AuthenticationConfigurationTests : IDisposable
{
    private const string Listener = "listeners:\n  - security: saslPlaintext\n";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raftlog-logins-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("[SCRAM-SHA-512, PLAIN]")]
    [InlineData("'SCRAM-SHA-512,PLAIN'")]
    [InlineData("\"scram-sha-512, plain\"")]
    public void Mechanisms_are_a_list_or_a_string(string mechanisms)
    {
        var configuration = Load.All($"{Listener}    sasl: {{ mechanisms: {mechanisms}, sessionLifetime: 1h }}", []);

        Assert.Empty(configuration.Lines());
        var listener = Assert.Single(configuration.Options.Listeners);
        Assert.Equal([ListenerSaslMechanism.ScramSha512, ListenerSaslMechanism.Plain], listener.Sasl.Mechanisms);
        Assert.Equal(TimeSpan.FromHours(1), listener.Sasl.SessionLifetime);
    }

    [Fact]
    public void An_application_gives_mechanisms_one_by_one()
    {
        var configuration = BrokerConfiguration.OfSection(
            "RaftLog",
            new Dictionary<string, string>
            {
                ["Listeners:0:Security"] = "SaslPlaintext",
                ["Listeners:0:Sasl:Mechanisms:0"] = "PLAIN",
                ["Listeners:0:Sasl:Mechanisms:1"] = "SCRAM-SHA-256",
            }
        );

        Assert.Empty(configuration.Errors);
        Assert.Equal(
            [ListenerSaslMechanism.Plain, ListenerSaslMechanism.ScramSha256],
            configuration.Options.Listeners[0].Sasl.Mechanisms
        );
    }

    [Theory]
    [InlineData(
        "    sasl: { mechanisms: [] }",
        "listeners.0.sasl.mechanisms: needs at least one of PLAIN, SCRAM-SHA-256, SCRAM-SHA-512"
    )]
    [InlineData("    sasl: { mechanisms: [PLAIN, plain] }", "listeners.0.sasl.mechanisms: contains a duplicate")]
    [InlineData("    sasl: { mechanisms: SCRAM-SHA-521 }", "did you mean 'SCRAM-SHA-512'?")]
    [InlineData("    sasl: { mechanisms: AWS_MSK_IAM }", "'AWS_MSK_IAM' is not supported by this version")]
    [InlineData(
        "security:\n  administrator: { name: admin }",
        "security.administrator.passwordFile: is required because security.administrator.name is set"
    )]
    [InlineData(
        "security:\n  administrator: { password: hidden-word }",
        "security.administrator.name: is required because a password is set"
    )]
    [InlineData(
        "security:\n  administrator: { name: a, password: hidden-word, passwordFile: b }",
        "conflicts with security.administrator.password"
    )]
    public void Invalid_settings_are_rejected(string lines, string expected)
    {
        var configuration = Load.All(Listener + lines, []);

        Assert.Contains(expected, Assert.Single(configuration.Lines()), StringComparison.Ordinal);
        Assert.DoesNotContain("hidden", configuration.Lines()[0], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("issuer: i, audience: a, jwksFile: f", null)]
    [InlineData("issuer: i, audience: a, jwksUrl: 'https://issuer.test/keys'", null)]
    [InlineData("issuer: i, audience: a, jwksUrl: 'http://127.0.0.1:4000/keys'", null)]
    [InlineData(
        "audience: a, jwksFile: f",
        "oauth.issuer: is required because listeners.0.sasl.mechanisms has OAUTHBEARER"
    )]
    [InlineData("issuer: i, jwksFile: f", "oauth.audience: is required")]
    [InlineData(
        "issuer: i, audience: a",
        "oauth.jwksFile: is required because listeners.0.sasl.mechanisms has OAUTHBEARER; set it or jwksUrl"
    )]
    [InlineData(
        "issuer: i, audience: a, jwksFile: f, jwksUrl: 'https://issuer.test/keys'",
        "oauth.jwksUrl: conflicts with"
    )]
    [InlineData("issuer: i, audience: a, jwksUrl: 'http://issuer.test/keys'", "oauth.jwksUrl: must be an https URL")]
    [InlineData(
        "issuer: i, audience: a, jwksUrl: 'https://me:hidden@issuer.test/keys'",
        "oauth.jwksUrl: must be an https URL"
    )]
    [InlineData("issuer: i, audience: a, jwksUrl: issuer.test", "oauth.jwksUrl: must be an https URL")]
    public void Tokens_require_an_issuer_an_audience_and_a_secure_key_source(string oauth, string? expected)
    {
        var configuration = Load.All($"{Listener}    sasl: {{ mechanisms: OAUTHBEARER, oauth: {{ {oauth} }} }}", []);

        if (expected is null)
            Assert.Empty(configuration.Lines());
        else
            Assert.Contains(expected, Assert.Single(configuration.Lines()), StringComparison.Ordinal);
        Assert.All(configuration.Lines(), static line =>
            Assert.DoesNotContain("hidden", line, StringComparison.Ordinal)
        );
    }

    [Fact]
    public void Token_settings_are_rejected_if_no_listener_accepts_tokens() =>
        Assert.Contains(
            "oauth.jwksFile: has no effect, because listeners.0.sasl.mechanisms has no OAUTHBEARER",
            Assert.Single(Load.All($"{Listener}    sasl: {{ oauth: {{ jwksFile: f }} }}", []).Lines()),
            StringComparison.Ordinal
        );

    [Fact]
    public void Sasl_settings_on_a_listener_without_sasl_are_reported()
    {
        var configuration = Load.All("listeners:\n  - sasl: { mechanisms: PLAIN }", []);

        Assert.Equal(
            [
                "broker.yaml:2:5: listeners.0.sasl: has no effect, because the listener does not use SASL; set security: saslTls or saslPlaintext",
            ],
            configuration.Lines()
        );
    }

    [Fact]
    public void A_password_on_the_command_line_is_in_no_message()
    {
        var configuration = Load.Set(
            "security.administrator.password=hidden-word",
            "security.administrator.pasword=hidden-word"
        );

        Assert.Equal(2, configuration.Errors.Count);
        Assert.All(configuration.Lines(), static line =>
            Assert.DoesNotContain("hidden", line, StringComparison.Ordinal)
        );
    }

    [Fact]
    public void A_user_who_cannot_authenticate_on_any_listener_causes_a_warning()
    {
        var options = Load.All(Listener, []).Options;

        Assert.Contains(
            "security.administrator is not set: only existing users can authenticate",
            BrokerOptionsChecks.WarningsOf(options)
        );
    }

    [Fact]
    public void A_password_file_is_read_without_the_line_end()
    {
        var (full, empty) = (Path.Combine(_folder.FullName, "full"), Path.Combine(_folder.FullName, "empty"));
        File.WriteAllText(full, "secret word\n");
        File.WriteAllText(empty, "\n");

        Assert.Equal("secret word", AuthenticationChecks.ReadAdministrator(With(full), NullLogger.Instance)?.Password);
        Assert.Contains(
            "is empty",
            Assert
                .Throws<BrokerStartException>(() =>
                    AuthenticationChecks.ReadAdministrator(With(empty), NullLogger.Instance)
                )
                .Message,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "cannot be read",
            Assert
                .Throws<BrokerStartException>(() =>
                    AuthenticationChecks.ReadAdministrator(With(full + "-gone"), NullLogger.Instance)
                )
                .Message,
            StringComparison.Ordinal
        );

        static BrokerOptions With(string file) =>
            new()
            {
                Listeners = [new() { Security = ListenerSecurity.SaslPlaintext }],
                Security = { Administrator = { Name = "admin", PasswordFile = file } },
            };
    }
}
