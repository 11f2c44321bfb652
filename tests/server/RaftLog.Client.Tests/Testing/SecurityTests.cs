using RaftLog.Protocol;
using RaftLog.Server.Configuration;
using RaftLog.Testing;

namespace RaftLog.Client.Tests.Testing;

public sealed class SecurityTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_user_authenticates_with_every_mechanism_and_only_with_the_right_password()
    {
        await using var broker = await EmbeddedBroker.StartAsync(
            new() { Topics = { ["orders"] = 1 }, Users = { ["billing"] = "secret" } },
            Ct
        );
        await broker.CrashAsync();
        await broker.StartAgainAsync(Ct);

        foreach (
            var mechanism in (SaslMechanism[])
                [SaslMechanism.ScramSha512, SaslMechanism.ScramSha256, SaslMechanism.Plain]
        )
        {
            await using var client = Connect(broker.BootstrapServers, "billing", "secret", mechanism);
            await client.CreateProducer<string, string>().SendAsync("orders", "k", "v", ct: Ct);
        }

        await using var wrong = Connect(broker.BootstrapServers, "billing", "guess");
        await using var anonymous = new RaftLogClient(broker.BootstrapServers);
        Assert.Equal(
            ErrorCode.SaslAuthenticationFailed,
            (await Assert.ThrowsAsync<RaftLogException>(() => wrong.ConnectAsync(Ct))).ErrorCode
        );
        await Assert.ThrowsAsync<RaftLogException>(() => anonymous.ConnectAsync(Ct));
    }

    [Fact]
    public async Task Every_broker_of_a_cluster_has_the_users_and_ACLs_at_the_start()
    {
        var acl = new AclRule("User:billing", AclOperation.Describe, AclResource.Topic, "ord")
        {
            Pattern = AclPattern.Prefixed,
        };
        var options = new EmbeddedBrokerOptions
        {
            Users = { ["billing"] = "secret", ["root"] = "other" },
            SuperUsers = { "root" },
            Acls = { acl },
        };
        await using var cluster = await TestCluster.StartAsync(nodes: 3, options, Ct);

        foreach (var broker in cluster.Brokers)
        {
            await using var root = Connect(broker.BootstrapServers, "root", "other");
            Assert.Equal([acl], await root.Admin.ListAclsAsync(ct: Ct).ToListAsync(Ct));
        }

        await using var billing = Connect(cluster.BootstrapServers, "billing", "secret");
        var denial = await Assert.ThrowsAsync<RaftLogException>(() => billing.Admin.CreateAclsAsync([acl], Ct));
        Assert.Equal(ErrorCode.ClusterAuthorizationFailed, denial.ErrorCode);
    }

    [Fact]
    public async Task Users_authenticate_over_TLS()
    {
        using var files = new CertificateFolder();
        var tls = new ListenerTlsOptions { Certificate = files.Issue("broker", "127.0.0.1") };
        await using var broker = await EmbeddedBroker.StartAsync(
            new() { Tls = tls, Users = { ["billing"] = "secret" } },
            Ct
        );
        await using var client = new RaftLogClient(
            new RaftLogClientOptions
            {
                BootstrapServers = broker.BootstrapServers,
                Tls = new() { CaFile = files.CaFile },
                Sasl = new()
                {
                    Mechanism = SaslMechanism.Plain,
                    Username = "billing",
                    Password = "secret",
                },
            }
        );

        await client.ConnectAsync(Ct);
    }

    [Fact]
    public async Task Bad_users_and_ACLs_are_named()
    {
        var acl = new AclRule("User:billing", AclOperation.Read, AclResource.Topic, "orders");

        await AssertRefusedAsync(new() { Acls = { acl } }, "Add Users");
        await AssertRefusedAsync(new() { Users = { ["billing"] = "" } }, "Users['billing']");
        await AssertRefusedAsync(
            new() { Users = { ["billing"] = "secret" }, Acls = { acl, acl with { Principal = "billing" } } },
            "Acls[1]"
        );

        static async Task AssertRefusedAsync(EmbeddedBrokerOptions options, string text)
        {
            var rejection = await Assert.ThrowsAsync<ArgumentException>(() => EmbeddedBroker.StartAsync(options, Ct));
            Assert.Contains(text, rejection.Message, StringComparison.Ordinal);
        }
    }

    private static RaftLogClient Connect(
        string servers,
        string user,
        string password,
        SaslMechanism mechanism = SaslMechanism.ScramSha512
    ) =>
        new(
            new RaftLogClientOptions
            {
                BootstrapServers = servers,
                Sasl = new()
                {
                    Mechanism = mechanism,
                    Username = user,
                    Password = password,
                    AllowUnencryptedSecrets = true,
                },
            }
        );
}
