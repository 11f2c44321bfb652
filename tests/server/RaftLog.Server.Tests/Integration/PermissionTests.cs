using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Configuration;
using RaftLog.Server.Tests.KafkaApi.Handlers.Admin;
using RaftLog.Server.Tests.Security.Authorization;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Integration;

/// <summary>ACLs in a cluster: created on one broker, effective on another, and enforced by the controller.</summary>
public sealed class PermissionTests
{
    private const string Password = "the-same-for-both";

    [Fact]
    public async Task A_forwarded_request_is_authorized_on_the_controller_with_the_clients_ACLs()
    {
        await using var cluster = new BrokerCluster(3) { IsSteady = true };
        await Task.WhenAll(cluster.StartAsync(1, Guard), cluster.StartAsync(2, Guard), cluster.StartAsync(3, Guard));
        var controller = await cluster.ControllerAsync();
        var others = Enumerable.Range(1, 3).Where(id => id != controller).ToList();
        using var admin = await ConnectAsync(cluster[others[0]], "admin");
        var user = new AlterUserScramCredentialsRequest { Upsertions = [AdminRequests.Upsertion("shop", 1, Password)] };
        Assert.Empty(ResponseInspector.ErrorsIn(await admin.RoundTripAsync(ApiKey.AlterUserScramCredentials, user, 0)));
        await BrokerCluster.EventuallyAsync(() => cluster.Image(others[1]).Users.ContainsKey("shop"));
        using var shop = await ConnectAsync(cluster[others[1]], "shop");

        Assert.Equal([ErrorCode.TopicAuthorizationFailed], await CreateAsync(shop, "shop-1"));
        var rule = new CreateAclsRequest.AclCreation
        {
            ResourceType = (sbyte)AclResource.Topic,
            ResourceName = "shop-",
            ResourcePatternType = (sbyte)AclPattern.Prefixed,
            Principal = "User:shop",
            Host = "127.0.0.1",
            Operation = (sbyte)AclOperation.Create,
            PermissionType = (sbyte)AclPermission.Allow,
        };
        Assert.Empty(
            ResponseInspector.ErrorsIn(
                await admin.RoundTripAsync(ApiKey.CreateAcls, new CreateAclsRequest { Creations = [rule] }, 3)
            )
        );

        Assert.Equal([ErrorCode.None, ErrorCode.TopicAuthorizationFailed], await CreateAsync(shop, "shop-1", "other"));
        Assert.Equal(
            ErrorCode.ClusterAuthorizationFailed.ToString(),
            ResponseInspector.ErrorsIn(
                await shop.RoundTripAsync(ApiKey.CreateAcls, new CreateAclsRequest { Creations = [rule] }, 3)
            )
        );

        var all = new DeleteAclsRequest.DeleteAclsFilter
        {
            ResourceTypeFilter = 1,
            PatternTypeFilter = 1,
            Operation = 1,
            PermissionType = 1,
        };
        Assert.Empty(
            ResponseInspector.ErrorsIn(
                await admin.RoundTripAsync(ApiKey.DeleteAcls, new DeleteAclsRequest { Filters = [all] }, 3)
            )
        );
        Assert.Equal([ErrorCode.TopicAuthorizationFailed], await CreateAsync(shop, "shop-2"));
    }

    private static void Guard(BrokerOptions options)
    {
        options.Security = new()
        {
            Authorizer = AuthorizerKind.Acl,
            Administrator = new() { Name = "admin", Password = Password },
        };
        options.Listeners =
        [
            new ListenerOptions
            {
                Port = 0,
                Security = ListenerSecurity.SaslPlaintext,
                Sasl = new() { Mechanisms = [ListenerSaslMechanism.Plain] },
            },
        ];
    }

    private static async Task<RawClient> ConnectAsync(BrokerServer broker, string user)
    {
        var client = await RawClient.ConnectAsync(broker.KafkaEndpoints[0]);
        await client.LogInAsync(user, Password);
        return client;
    }

    private static async Task<IEnumerable<ErrorCode>> CreateAsync(RawClient client, params string[] names)
    {
        var request = AdminRequests.Create([.. names.Select(static name => AdminRequests.Topic(name))]);
        var response = (CreateTopicsResponse)await client.RoundTripAsync(ApiKey.CreateTopics, request, 7);
        return response.Topics.Select(static row => row.ErrorCode);
    }
}
