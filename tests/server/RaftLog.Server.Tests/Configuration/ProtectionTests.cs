using RaftLog.Server.Configuration;

namespace RaftLog.Server.Tests.Configuration;

/// <summary>Settings that would leave a broker less protected than they look.</summary>
public sealed class ProtectionTests
{
    private const string Seeds = "cluster:\n  seeds: '1@a:1,2@b:2,3@c:3'\n";
    private const string Open = Seeds + "  listener: { address: 0.0.0.0 }\n";
    private const string Logins = "listeners:\n  - security: saslPlaintext\n";
    private const string NotEncrypted = "the connections between brokers are not encrypted";

    [Fact]
    public void A_client_cannot_avoid_authentication_by_impersonating_a_broker()
    {
        var line = Assert.Single(Load.Yaml(Open + Logins).Lines());

        Assert.StartsWith(
            "broker.yaml:5:5: cluster.secretFile: is required because a listener uses SASL",
            line,
            StringComparison.Ordinal
        );
        Assert.EndsWith(
            "set it to a file with a shared secret, or set cluster.listener.tls",
            line,
            StringComparison.Ordinal
        );
    }

    /// <summary>Until TLS is required, any client that reaches the port can connect without a certificate.</summary>
    [Fact]
    public void Authentication_is_enabled_after_tls_between_brokers_is_required()
    {
        var line = Assert.Single(
            Load.Yaml(
                    Seeds
                        + "  listener: { address: 0.0.0.0, tls: { certificate: a, key: b, ca: c, required: false } }\n"
                        + Logins
                )
                .Lines()
        );

        Assert.EndsWith(
            "set it to a file with a shared secret, or remove cluster.listener.tls.required: false",
            line,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Authorization_is_enabled_after_tls_between_brokers_is_required()
    {
        const string Access = "security: { authorizer: acl, superUsers: ['User:ANONYMOUS'] }\n";
        var line = Assert.Single(
            Load.Yaml(
                    Seeds
                        + "  listener: { address: 0.0.0.0, tls: { certificate: a, key: b, ca: c, required: false } }\n"
                        + Access
                )
                .Lines()
        );

        Assert.StartsWith(
            "broker.yaml:4:13: cluster.secretFile: is required because ACLs are enforced",
            line,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData(Logins)]
    [InlineData("cluster: { seeds: '1@127.0.0.1:1,2@127.0.0.1:2,3@127.0.0.1:3' }\n" + Logins)]
    [InlineData(Open)]
    [InlineData(Open + "  secretFile: s\n" + Logins)]
    [InlineData(Seeds + "  listener: { address: 0.0.0.0, tls: { certificate: a, key: b, ca: c } }\n" + Logins)]
    public void Safe_configurations_need_no_peer_secret(string yaml) => Assert.Empty(Load.Yaml(yaml).Lines());

    [Theory]
    [InlineData(Open + "  secretFile: s\n" + Logins, true)]
    [InlineData(Open + "  secretFile: s\n", false)]
    [InlineData(Seeds + "  secretFile: s\n  listener: { address: 127.0.0.1 }\n" + Logins, false)]
    [InlineData(
        Seeds + "  secretFile: s\n  listener: { address: 0.0.0.0, tls: { certificate: a, key: b, ca: c } }\n" + Logins,
        false
    )]
    public void Credentials_sent_between_brokers_in_plaintext_cause_a_warning(string yaml, bool isWarned) =>
        Assert.Equal(isWarned, Warnings(yaml).Exists(static w => w.StartsWith(NotEncrypted, StringComparison.Ordinal)));

    /// <summary>
    /// Authentication is enabled one listener at a time, and the administrator may be configured first.
    /// </summary>
    [Theory]
    [InlineData("", true)]
    [InlineData("listeners: [{ name: a }, { name: b, port: 9095, security: saslPlaintext }]\n", false)]
    public void An_administrator_causes_a_warning_while_no_listener_requires_authentication(
        string listeners,
        bool isWarned
    )
    {
        const string Warning =
            "security.administrator has no effect, because no listener uses SASL; set a listener's security to saslTls or saslPlaintext";

        Assert.Equal(
            isWarned,
            Warnings(listeners + "security: { administrator: { name: admin, password: x } }").Contains(Warning)
        );
    }

    [Theory]
    [InlineData("{ name: a, password: *hunter2 }", "unknown anchor; quote a value that starts with *")]
    [InlineData(
        "{ name: a, password: a,hunter2 }",
        "unknown key after the password; quote a password that has a comma"
    )]
    public void A_password_that_YAML_misreads_is_in_no_message(string administrator, string end)
    {
        var lines = Load.Yaml($"security:\n  administrator: {administrator}").Lines();

        Assert.Contains(lines, line => line.EndsWith(end, StringComparison.Ordinal));
        Assert.DoesNotContain("hunter2", string.Concat(lines), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("listeners.0.tls.password=hunter2", "--set listeners.0.tls.password: unknown key")]
    [InlineData("listeners.0.tls.Pasword=hunter2", "--set listeners.0.tls.Pasword: unknown key")]
    [InlineData("admin.token=hunter2", "--set admin.token: unknown key")]
    [InlineData("cluster.secret=hunter2", "--set cluster.secret: unknown key")]
    [InlineData("CLUSTER.SECRET=hunter2", "--set CLUSTER.SECRET: ")]
    [InlineData("security.administrator.password:hunter2", "--set security.administrator.password: expected key=value")]
    public void Possible_passwords_appear_in_no_message(string setting, string start)
    {
        var line = Assert.Single(Load.Set(setting).Lines());

        Assert.StartsWith(start, line, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", line, StringComparison.Ordinal);
    }

    private static List<string> Warnings(string yaml)
    {
        var configuration = Load.Yaml(yaml);
        Assert.Empty(configuration.Lines());
        return [.. BrokerOptionsChecks.WarningsOf(configuration.Options)];
    }
}
