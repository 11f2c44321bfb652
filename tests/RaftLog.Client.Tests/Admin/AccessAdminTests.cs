using RaftLog.Protocol;
using RaftLog.Server;
using RaftLog.Server.Configuration;

namespace RaftLog.Client.Tests.Admin;

/// <summary>Users and rules where they are in force.</summary>
public class AccessAdminTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(SaslMechanism.ScramSha256)]
    [InlineData(SaslMechanism.ScramSha512)]
    public async Task A_new_user_logs_in_and_may_do_what_rules_allow_while_they_exist(SaslMechanism mechanism)
    {
        await using var broker = await StartAsync();
        await using var admin = Connect("admin", "first-secret");
        var create = new AclRule("User:anna", AclOperation.Create, AclResource.Topic, "shop.") { Pattern = AclPattern.Prefixed };
        var describe = create with { Operation = AclOperation.Describe };

        await admin.Admin.SetUserPasswordAsync("anna", "größer", mechanism, ct: Ct);
        await admin.Admin.CreateAclsAsync([describe, create], Ct);
        await using var anna = Connect("anna", "größer");
        await anna.Admin.CreateTopicAsync(new("shop.orders"), ct: Ct);
        var applying = await admin.Admin.ListAclsAsync(new() { Name = "shop.orders", Pattern = AclPattern.Match }, Ct).ToListAsync(Ct);
        await admin.Admin.DeleteAclsAsync([AclFilter.Of(create)], Ct);

        Assert.Equal([create, describe], applying);
        Assert.Equal([describe], await admin.Admin.ListAclsAsync(ct: Ct).ToListAsync(Ct));
        var refusal = await Assert.ThrowsAsync<RaftLogException>(() => anna.Admin.CreateTopicAsync(new("shop.returns"), ct: Ct));
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, refusal.ErrorCode);

        RaftLogClient Connect(string user, string password) =>
            new(new RaftLogClientOptions { BootstrapServers = broker.BootstrapServers, Sasl = new() { Mechanism = mechanism, Username = user, Password = password } });
    }

    private static Task<BrokerServer> StartAsync()
    {
        var sasl = new ListenerSaslOptions { Mechanisms = [ListenerSaslMechanism.ScramSha256, ListenerSaslMechanism.ScramSha512] };
        var options = new BrokerOptions
        {
            Node = { DataDir = NodeOptions.InMemoryDataDir },
            Listeners = [new ListenerOptions { Port = 0, Security = ListenerSecurity.SaslPlaintext, Sasl = sasl }],
            Security = { Administrator = { Name = "admin", Password = "first-secret" }, Authorizer = AuthorizerKind.Acl },
            Admin = { Port = 0 },
        };
        return BrokerServer.StartAsync(options, cancellationToken: Ct);
    }
}
