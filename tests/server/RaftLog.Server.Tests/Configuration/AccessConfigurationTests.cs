using RaftLog.Server.Configuration;

namespace RaftLog.Server.Tests.Configuration;

/// <summary>Authorization settings in <c>broker.yaml</c>.</summary>
public class AccessConfigurationTests
{
    private const string Logins = "listeners:\n  - security: saslPlaintext\n";

    [Theory]
    [InlineData("[admin, 'User:CN=ops,O=Acme']")]
    [InlineData("'admin;User:CN=ops,O=Acme'")]
    public void Super_users_are_a_list_or_a_string_and_include_the_administrator(string names)
    {
        var configuration = Load.All(
            $"{Logins}security:\n  authorizer: acl\n  superUsers: {names}\n  administrator: {{ name: first, password: p }}",
            []
        );

        Assert.Empty(configuration.Lines());
        Assert.Equal(AuthorizerKind.Acl, configuration.Options.Security.Authorizer);
        Assert.Equal(
            ["User:admin", "User:CN=ops,O=Acme", "User:first"],
            AuthorizationChecks.SuperUsersOf(configuration.Options.Security)
        );
    }

    [Fact]
    public void An_application_gives_super_users_one_by_one()
    {
        var configuration = BrokerConfiguration.OfSection(
            "RaftLog",
            new Dictionary<string, string>
            {
                ["Security:SuperUsers:0"] = "admin",
                ["Security:SuperUsers:1"] = "User:CN=ops,O=Acme",
            }
        );

        Assert.Empty(configuration.Errors);
        Assert.Equal(["admin", "User:CN=ops,O=Acme"], configuration.Options.Security.SuperUsers);
    }

    [Fact]
    public void A_cluster_without_any_possible_administrator_does_not_start()
    {
        Assert.Equal(
            [
                "broker.yaml:4:3: security.superUsers: is required because of security.authorizer: acl. Without a super user, no client could create the first ACL",
            ],
            Load.All($"{Logins}security:\n  authorizer: acl", []).Lines()
        );
        Assert.Equal(
            [
                "broker.yaml:2:3: security.authorizer: is acl, but no listener authenticates clients, so no super user could connect. Set a listener's security to saslTls or saslPlaintext, or set its tls.clientAuth",
            ],
            Load.All("security:\n  authorizer: acl\n  superUsers: [admin]", []).Lines()
        );
    }

    [Fact]
    public void The_anonymous_principal_can_be_named_as_a_super_user()
    {
        var options = Load.All("security:\n  authorizer: acl\n  superUsers: ['User:ANONYMOUS']", []);

        Assert.Empty(options.Lines());
        Assert.Contains(BrokerOptionsChecks.WarningsOf(options.Options), static warning =>
            warning.Contains("they are all User:ANONYMOUS", StringComparison.Ordinal)
        );
    }

    [Fact]
    public void Ineffective_settings_cause_a_warning()
    {
        Assert.Contains(WarningsOf("security:\n  superUsers: [admin]"), static warning =>
            warning.StartsWith("security.superUsers has no effect", StringComparison.Ordinal)
        );
        Assert.Contains(WarningsOf("security:\n  authorizer: observe"), static warning =>
            warning.EndsWith("not enforced", StringComparison.Ordinal)
        );
        Assert.Contains(WarningsOf("security:\n  authorizer: acl\n  superUsers: ['Group:admins']"), static warning =>
            warning.Contains("'Group:admins', which names a user", StringComparison.Ordinal)
        );

        static IReadOnlyList<string> WarningsOf(string yaml) =>
            BrokerOptionsChecks.WarningsOf(Load.All(yaml, []).Options);
    }

    [Fact]
    public void The_peer_port_is_protected_because_peers_bypass_authorization()
    {
        var cluster =
            "cluster:\n  listener: { address: 10.0.0.1 }\n  seeds: 1@10.0.0.1:9093,2@10.0.0.2:9093,3@10.0.0.3:9093\n";

        var errors = Load.All($"{cluster}security:\n  authorizer: acl\n  superUsers: ['User:ANONYMOUS']", []).Lines();

        Assert.Contains(
            "cluster.secretFile: is required because ACLs are enforced",
            Assert.Single(errors),
            StringComparison.Ordinal
        );
    }
}
