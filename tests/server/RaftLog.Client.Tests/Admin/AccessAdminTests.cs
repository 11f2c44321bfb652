using RaftLog.Protocol;
using RaftLog.Server.Configuration;
using RaftLog.Testing;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Client.Tests.Admin;

/// <summary>Users and ACLs, on a broker that enforces them.</summary>
public class AccessAdminTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(SaslMechanism.ScramSha256)]
    [InlineData(SaslMechanism.ScramSha512)]
    public async Task A_new_user_authenticates_and_is_authorized_while_its_ACLs_exist(SaslMechanism mechanism)
    {
        await using var broker = await StartAsync();
        await using var admin = Connect(broker, "admin", "first-secret", mechanism);
        var create = new AclRule("User:anna", AclOperation.Create, AclResource.Topic, "shop.")
        {
            Pattern = AclPattern.Prefixed,
        };
        var describe = create with { Operation = AclOperation.Describe };

        await admin.Admin.SetUserPasswordAsync("anna", "größer", mechanism, ct: Ct);
        await admin.Admin.CreateAclsAsync([describe, create], Ct);
        await using var anna = Connect(broker, "anna", "größer", mechanism);
        await anna.Admin.CreateTopicAsync(new("shop.orders"), ct: Ct);
        var applying = await admin
            .Admin.ListAclsAsync(new() { Name = "shop.orders", Pattern = AclPattern.Match }, Ct)
            .ToListAsync(Ct);
        await admin.Admin.DeleteAclsAsync([AclFilter.Of(create)], Ct);

        Assert.Equal([create, describe], applying);
        Assert.Equal([describe], await admin.Admin.ListAclsAsync(ct: Ct).ToListAsync(Ct));
        var rejection = await Assert.ThrowsAsync<RaftLogException>(() =>
            anna.Admin.CreateTopicAsync(new("shop.returns"), ct: Ct)
        );
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, rejection.ErrorCode);
    }

    [Fact]
    public async Task A_send_without_any_Write_ACL_fails_long_before_its_delivery_timeout()
    {
        await using var broker = await StartAsync();
        await using var admin = Connect(broker, "admin", "first-secret");
        await admin.Admin.SetUserPasswordAsync("anna", "secret", ct: Ct);
        await admin.Admin.CreateTopicAsync(new("orders"), ct: Ct);
        await admin.Admin.CreateAclsAsync(
            [new AclRule("User:anna", AclOperation.Read, AclResource.Topic, "orders")],
            Ct
        );
        await using var anna = Connect(broker, "anna", "secret");
        await using var producer = anna.CreateProducer<string, string>(
            new() { DeliveryTimeout = TimeSpan.FromHours(1) }
        );

        var failure = await Assert.ThrowsAsync<RaftLogException>(() =>
            producer.SendAsync("orders", "k", "v", ct: Ct).AsTask().WaitAsync(BrokerCluster.WaitTimeout, Ct)
        );

        Assert.Equal((ErrorCode.ClusterAuthorizationFailed, false), (failure.ErrorCode, failure.IsRetriable));
    }

    [Fact]
    public async Task A_consumer_does_not_report_a_denial_again_after_the_ACL_is_granted()
    {
        await using var broker = await StartAsync();
        await using var admin = Connect(broker, "admin", "first-secret");
        await admin.Admin.SetUserPasswordAsync("anna", "secret", ct: Ct);
        await admin.Admin.CreateTopicAsync(new("orders"), ct: Ct);
        await admin.Admin.CreateAclsAsync([new("User:anna", AclOperation.Read, AclResource.Topic, "orders")], Ct);
        await using var anna = Connect(broker, "anna", "secret");
        var denials = 0;
        await using var consumer = anna.CreateConsumer<string, string>(
            new()
            {
                GroupId = "billing",
                Topics = ["orders"],
                AlterGroup = group => group with { OnFailure = _ => Interlocked.Increment(ref denials) },
            }
        );
        await Assert.ThrowsAsync<RaftLogException>(ReadAsync);
        await Assert.ThrowsAsync<RaftLogException>(ReadAsync);
        await BrokerCluster.EventuallyAsync(() => Volatile.Read(ref denials) > 2);

        await admin.Admin.CreateAclsAsync([new("User:anna", AclOperation.Read, AclResource.Group, "billing")], Ct);
        await using var producer = admin.CreateProducer<string, string>();
        await producer.SendAsync("orders", "k", "v", ct: Ct);

        Assert.Equal("v", await ReadAsync());

        async Task<string?> ReadAsync() => (await consumer.ReadAsync(Ct).FirstAsync(Ct)).Value;
    }

    [Fact]
    public async Task Topic_creation_does_not_wait_for_metadata_that_the_user_cannot_describe()
    {
        await using var broker = await StartAsync();
        await using var admin = Connect(broker, "admin", "first-secret");
        await admin.Admin.SetUserPasswordAsync("anna", "secret", ct: Ct);
        await admin.Admin.CreateAclsAsync(
            [new AclRule("User:anna", AclOperation.Create, AclResource.Topic, "orders")],
            Ct
        );
        await using var anna = Connect(broker, "anna", "secret");
        var topic = new NewTopic("orders") { Partitions = 2 };

        await anna.Admin.CreateTopicAsync(topic, ct: Ct);
        await anna.Admin.CreateTopicAsync(topic, ifNotExists: true, Ct);

        Assert.Equal(2, (await admin.Admin.DescribeTopicAsync("orders", Ct)).Partitions.Count);
        Assert.Equal(
            ErrorCode.TopicAuthorizationFailed,
            (await Assert.ThrowsAsync<RaftLogException>(() => anna.Admin.DescribeTopicAsync("orders", Ct))).ErrorCode
        );
    }

    private static RaftLogClient Connect(
        EmbeddedBroker broker,
        string user,
        string password,
        SaslMechanism mechanism = SaslMechanism.ScramSha512
    ) =>
        new(
            new RaftLogClientOptions
            {
                BootstrapServers = broker.BootstrapServers,
                Sasl = new()
                {
                    Mechanism = mechanism,
                    Username = user,
                    Password = password,
                },
            }
        );

    private static Task<EmbeddedBroker> StartAsync() =>
        EmbeddedBroker.StartAsync(
            new()
            {
                Alter = static options =>
                {
                    options.Listeners[0].Security = ListenerSecurity.SaslPlaintext;
                    options.Listeners[0].Sasl.Mechanisms =
                    [
                        ListenerSaslMechanism.ScramSha256,
                        ListenerSaslMechanism.ScramSha512,
                    ];
                    options.Security.Administrator = new() { Name = "admin", Password = "first-secret" };
                    options.Security.Authorizer = AuthorizerKind.Acl;
                },
            },
            Ct
        );
}
