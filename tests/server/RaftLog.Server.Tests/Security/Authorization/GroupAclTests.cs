using System.Net;
using System.Text;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Configuration;
using RaftLog.Server.KafkaApi.Forwarding;
using RaftLog.Server.Security;
using RaftLog.Server.Tests.AdminApi;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Security.Authorization;

/// <summary>ACLs for the groups that a token lists.</summary>
public sealed class GroupAclTests : IAsyncDisposable
{
    private readonly OidcBroker _broker = new();

    public ValueTask DisposeAsync() => _broker.DisposeAsync();

    [Fact]
    public async Task A_groups_ACL_applies_to_its_members_and_deny_wins_and_the_audit_log_names_the_group()
    {
        await StartAsync();

        Assert.Equal(ErrorCode.None, await ProduceAsync("anna", """["staff","finance"]"""));
        Assert.Equal(ErrorCode.None, await ProduceAsync("bert", "\"finance\""));
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, await ProduceAsync("carl", """["finance","interns"]"""));
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, await ProduceAsync("finance", "[]"));
        _broker.AssertAudited("anna", "Write allowed to Group:finance");
        _broker.AssertAudited("carl", "lacks Write, denied to Group:interns");
    }

    [Theory]
    [InlineData("""  ,"groups":["finance"]""", HttpStatusCode.OK)]
    [InlineData("""  ,"roles":["finance"]""", HttpStatusCode.Forbidden)]
    [InlineData("""  ,"groups":["finance",7]""", HttpStatusCode.Unauthorized)]
    [InlineData("""  ,"groups":{"name":"finance"}""", HttpStatusCode.Unauthorized)]
    [InlineData("""  ,"_claim_names":{"groups":"src1"}""", HttpStatusCode.Unauthorized)]
    [InlineData("""  ,"hasgroups":true""", HttpStatusCode.Unauthorized)]
    public async Task The_admin_API_uses_the_groups_and_rejects_a_token_whose_groups_are_unknown(
        string claims,
        HttpStatusCode expected
    )
    {
        await StartAsync();

        var reply = await _broker.WithToken(_broker.Issuer.TokenFor("anna", more: claims)).SendAsync("topics/orders");

        Assert.Equal(expected, reply.Status);
    }

    [Theory]
    [InlineData("""  ,"realm.a.roles":["finance"]""", HttpStatusCode.OK)]
    [InlineData("""  ,"realm":{"a":{"roles":["finance"]}}""", HttpStatusCode.OK)]
    [InlineData("""  ,"realm.a":{"roles":["finance"]}""", HttpStatusCode.OK)]
    [InlineData("""  ,"realm":{}""", HttpStatusCode.Forbidden)]
    [InlineData("""  ,"realm":"finance" """, HttpStatusCode.Unauthorized)]
    public async Task A_claim_with_dots_may_be_nested(string claims, HttpStatusCode expected)
    {
        await StartAsync("realm.a.roles");

        var reply = await _broker.WithToken(_broker.Issuer.TokenFor("anna", more: claims)).SendAsync("topics/orders");

        Assert.Equal(expected, reply.Status);
    }

    [Fact]
    public async Task The_admin_API_rejects_a_user_whom_two_listeners_name_differently()
    {
        await StartListenersAsync(("sub", "groups"), ("email", "groups"));

        Assert.Equal(
            (HttpStatusCode.OK, HttpStatusCode.Unauthorized),
            (await SendAsync("root"), await SendAsync("anna"))
        );

        async Task<HttpStatusCode> SendAsync(string email)
        {
            var token = _broker.Issuer.TokenFor("root", more: $",\"email\":\"{email}\"");
            return (await _broker.WithToken(token).SendAsync("topics")).Status;
        }
    }

    [Fact]
    public async Task The_admin_API_rejects_a_token_whose_groups_one_listener_cannot_read()
    {
        await StartListenersAsync(("sub", "roles"), ("sub", "groups"));
        var token = _broker.Issuer.TokenFor("root", more: """  ,"_claim_names":{"groups":"src1"}""");

        var reply = await _broker.WithToken(token).SendAsync("topics");

        Assert.Equal(HttpStatusCode.Unauthorized, reply.Status);
    }

    [Theory]
    [InlineData("", HttpStatusCode.OK)]
    [InlineData("""  ,"groups":["interns"]""", HttpStatusCode.Unauthorized)]
    public async Task A_listener_that_finds_no_name_in_a_token_still_reads_its_groups(
        string more,
        HttpStatusCode status
    )
    {
        await StartListenersAsync(("sub", "roles"), ("upn", "groups"));

        var reply = await _broker.WithToken(_broker.Issuer.TokenFor("root", more: more)).SendAsync("topics");

        Assert.Equal(status, reply.Status);
    }

    [Fact]
    public void All_sections_of_an_issuer_must_read_its_groups()
    {
        var options = new BrokerOptions();
        options.Admin.OAuth.Issuer = "https://issuer.example";
        options.Listeners[0].Sasl.OAuth = new() { Issuer = options.Admin.OAuth.Issuer, GroupsClaim = "groups" };
        var errors = new ConfigErrors();

        OAuthChecks.AddGroupErrors(options, errors);

        Assert.False(errors.IsValid("admin.oauth.groupsClaim"));
    }

    [Theory]
    [InlineData("sub", true)]
    [InlineData("preferred_username", false)]
    public void The_admin_endpoint_must_not_miss_the_name_claim_of_the_listeners(string claim, bool isValid)
    {
        var options = new BrokerOptions();
        options.Admin.OAuth = new() { Issuer = "https://issuer.example", GroupsClaim = "groups" };
        options.Listeners[0].Sasl.OAuth = new()
        {
            Issuer = options.Admin.OAuth.Issuer,
            GroupsClaim = "groups",
            NameClaim = claim,
        };
        var errors = new ConfigErrors();

        OAuthChecks.AddGroupErrors(options, errors);

        Assert.Equal(isValid, errors.IsValid("admin.oauth.nameClaim"));
    }

    [Theory]
    [InlineData("group", """["interns"]""", "Compare oauth.groupsClaim (group) with the token's claims: ")]
    [InlineData("groups", "\"staff,interns\"", "counts as the single group 'staff,interns'")]
    public async Task A_claim_that_hides_the_groups_causes_a_warning(string claim, string groups, string warning)
    {
        await StartAsync(claim);

        await ProduceAsync("anna", groups);

        Assert.Contains(_broker.Log.Lines, line => line.Contains(warning, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_re_authentication_with_other_groups_makes_the_client_reconnect()
    {
        await StartAsync();
        using var client = await RawClient.ConnectAsync(_broker.Server.KafkaEndpoints[1]);
        await AuthenticateAsync(client, "anna", """["finance","staff"]""");
        await AuthenticateAsync(client, "anna", """["staff","finance"]""");

        await Assert.ThrowsAsync<IOException>(() => AuthenticateAsync(client, "anna", """["finance","interns"]"""));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2, "Group:a", "Group:b")]
    public void A_forwarded_request_carries_the_groups(byte envelope, params string[] groups)
    {
        var client = new ClientIdentity("default", new(IPAddress.Loopback, 1)) { Groups = [.. groups] };
        var header = new RequestHeader { RequestApiKey = ApiKey.CreateTopics, RequestApiVersion = 7 };

        var bytes = ForwardedRequest.Write(client, header, new CreateTopicsRequest());

        Assert.Equal(envelope, bytes.Span[0]);
        Assert.Equal(groups, ForwardedRequest.Read(bytes).Client.Groups);
    }

    private Task StartListenersAsync(params (string Name, string Groups)[] claims) =>
        _broker.StartAsync(options =>
        {
            options.Admin.OAuth = new();
            foreach (var (name, groups) in claims)
            {
                var listener = new ListenerOptions
                {
                    Name = $"{name}-{groups}",
                    Port = 0,
                    Security = ListenerSecurity.SaslPlaintext,
                };
                listener.Sasl = new()
                {
                    Mechanisms = [ListenerSaslMechanism.OAuthBearer],
                    OAuth = OidcBroker.Trusting(_broker.Issuer),
                };
                (listener.Sasl.OAuth.NameClaim, listener.Sasl.OAuth.GroupsClaim) = (name, groups);
                options.Listeners.Add(listener);
            }
        });

    private async Task StartAsync(string claim = "groups")
    {
        await _broker.StartAsync(options =>
        {
            options.Admin.OAuth.GroupsClaim = claim;
            options.Listeners.Add(
                new()
                {
                    Name = "tokens",
                    Port = 0,
                    Security = ListenerSecurity.SaslPlaintext,
                    Sasl = new() { Mechanisms = [ListenerSaslMechanism.OAuthBearer], OAuth = options.Admin.OAuth },
                }
            );
        });
        using var root = await RawClient.ConnectAsync(_broker.Server.KafkaEndpoints[0]);
        await root.CreateTopicAsync("orders");
        await root.RoundTripAsync<CreateAclsRequest, CreateAclsResponse>(
            new()
            {
                Creations =
                [
                    Acl("Group:finance", AclPermission.Allow, AclResource.Cluster, "kafka-cluster"),
                    Acl("Group:finance", AclPermission.Allow),
                    Acl("Group:interns", AclPermission.Deny),
                ],
            },
            3
        );

        static CreateAclsRequest.AclCreation Acl(
            string principal,
            AclPermission permission,
            AclResource resource = AclResource.Topic,
            string name = "orders"
        ) =>
            new()
            {
                Principal = principal,
                ResourceType = (sbyte)resource,
                ResourceName = name,
                Host = "*",
                Operation = (sbyte)AclOperation.All,
                PermissionType = (sbyte)permission,
            };
    }

    private async Task<ErrorCode> ProduceAsync(string user, string groups)
    {
        using var client = await RawClient.ConnectAsync(_broker.Server.KafkaEndpoints[1]);
        await AuthenticateAsync(client, user, groups);
        return (await client.ProduceAsync("orders", Batches.Of("a"))).ErrorCode;
    }

    private async Task AuthenticateAsync(RawClient client, string user, string groups)
    {
        var token = _broker.Issuer.TokenFor(user, more: $",\"groups\":{groups}");
        await client.RoundTripAsync<SaslHandshakeRequest, SaslHandshakeResponse>(
            new() { Mechanism = "OAUTHBEARER" },
            1
        );
        var response = await client.RoundTripAsync<SaslAuthenticateRequest, SaslAuthenticateResponse>(
            new() { AuthBytes = Encoding.UTF8.GetBytes($"n,,\u0001auth=Bearer {token}\u0001\u0001") },
            2
        );
        Assert.True(response.AuthBytes.IsEmpty);
    }
}
