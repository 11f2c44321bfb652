using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using RaftLog.Admin.Models;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.AdminApi;
using RaftLog.Server.AdminApi.Serving;
using RaftLog.Server.Configuration;
using RaftLog.Server.Security.Authorization;
using RaftLog.Server.Tests.Configuration;
using RaftLog.Server.Tests.KafkaApi.Handlers.Admin;
using RaftLog.Server.Tests.Security.Authorization;
using RaftLog.Server.Tests.Security.Tls;
using RaftLog.Testing;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.AdminApi;

/// <summary>Authentication and authorization in the admin API.</summary>
public sealed class ApiAccessTests : IDisposable
{
    private const string LoopbackOnly = "address: 0.0.0.0, insecure: true, anonymousLoopback: true";

    private const string Password = "the-same-for-all";

    private readonly TlsFolder _folder = new();
    private readonly TestAuthority _authority = new("ours");
    private readonly RecordedLog _log = new();

    public void Dispose()
    {
        _folder.Dispose();
        _authority.Dispose();
        _log.Dispose();
    }

    [Fact]
    public async Task Cross_site_requests_get_nothing_from_an_open_endpoint()
    {
        await using var broker = await StartAsync(static _ => { });
        using var api = new ApiClient(broker.RunningServer);
        const string Topic = """{"name":"t"}""";

        (await api.SendAsync("topics", alter: static r => r.Headers.Host = "rebound.example:9644")).AssertProblem(
            403,
            "requests for host 'rebound.example'"
        );
        (await api.SendAsync("topics", alter: static r => r.Headers.Host = "localhost.rebound.example")).AssertProblem(
            403,
            "DNS rebinding"
        );
        (await api.SendAsync("topics", alter: static r => r.Headers.Add("Sec-Fetch-Site", "cross-site"))).AssertProblem(
            403,
            "Cross-site"
        );
        (await api.SendAsync("topics", Topic, static r => r.Headers.Add("Sec-Fetch-Site", "same-site"))).AssertProblem(
            403,
            "Cross-site"
        );
        (await api.SendAsync("topics", Topic, static r => r.Headers.Add("Origin", "http://127.0.0.1:1"))).AssertProblem(
            403,
            "Cross-site"
        );
        (await api.SendAsync("topics", Topic, static r => r.Headers.Add("Origin", "null"))).AssertProblem(
            403,
            "Cross-site"
        );
        (
            await api.SendAsync("topics", Topic, static r => r.Content!.Headers.ContentType = new("text/plain"))
        ).AssertProblem(415, "application/json");

        foreach (var host in (string[])["localhost:1", "[::1]:9644", "raftlog.localhost"])
            Assert.Equal(
                0,
                (await api.SendAsync("topics", alter: r => r.Headers.Host = host)).As<Page<TopicSummary>>().Total
            );
        Assert.Equal(
            HttpStatusCode.Created,
            (
                await api.SendAsync("topics", Topic, r =>
                    r.Headers.Add("Origin", $"http://127.0.0.1:{broker.AdminEndpoint.Port}")
                )
            ).Status
        );
    }

    [Fact]
    public async Task Every_route_requires_authentication_when_a_listener_does()
    {
        await using var broker = await StartAsync(WithLogins);
        using var api = new ApiClient(broker.RunningServer);

        foreach (var route in ApiRoutes.All)
        {
            var reply = await api.SendAsync(route.Path, route.Body is null ? null : "{}", r =>
                r.Method = new(route.Method)
            );
            reply.AssertProblem(401, "Authentication required");
            Assert.StartsWith("Basic", reply.Headers["WWW-Authenticate"], StringComparison.Ordinal);
        }

        Assert.Equal(HttpStatusCode.OK, (await api.SendAsync("/metrics")).Status);
        (await api.As("admin", "wrong").SendAsync("overview")).AssertProblem(401, "Authentication required");
        Assert.Equal("User:admin", (await api.As("admin", Password).GetAsync<Overview>("overview")).User);
    }

    [Fact]
    public async Task A_scrapers_token_reads_metrics_only()
    {
        const string Token = "0123456789abcdef";
        await using var broker = await StartAsync(options => options.Admin.TokenFile = Write("token", Token));
        using var api = new ApiClient(broker.RunningServer);
        (await api.SendAsync("topics")).AssertProblem(401, "Authentication required");

        api.Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", Token);

        (await api.SendAsync("topics")).AssertProblem(403, "metrics and health only");
        Assert.Equal(HttpStatusCode.OK, (await api.SendAsync("/metrics")).Status);
    }

    [Theory]
    [InlineData("logins", HttpStatusCode.Unauthorized)]
    [InlineData("certificates", HttpStatusCode.OK)]
    [InlineData("other certificates", HttpStatusCode.Unauthorized)]
    public async Task A_certificate_is_accepted_only_if_a_listener_would_accept_it(
        string listenerTakes,
        HttpStatusCode expected
    )
    {
        var (certificate, key) = _authority.Issue("prometheus");
        await using var broker = await StartAsync(options =>
        {
            options.Admin.Tls = _folder.WriteForClients("broker", _authority);
            (options.Admin.Tls.ClientAuth, options.Admin.Tls.Ca) = (TlsClientAuth.Require, Write("ca", _authority.Pem));
            var tls = _folder.WriteForClients("listener", _authority);
            (tls.ClientAuth, tls.Ca) = (TlsClientAuth.Require, options.Admin.Tls.Ca);
            if (listenerTakes == "other certificates")
                tls.Revoked = Write("withdrawn", certificate);
            if (listenerTakes == "logins")
                WithLogins(options);
            else
                options.Listeners =
                [
                    new ListenerOptions
                    {
                        Port = 0,
                        Security = ListenerSecurity.Tls,
                        Tls = tls,
                    },
                ];
        });
        using var own = TestAuthority.Load((certificate, key));
        using var handler = new SocketsHttpHandler { UseProxy = false };
        handler.SslOptions.RemoteCertificateValidationCallback = static (_, shown, _, _) =>
            shown?.Subject == "CN=broker";
        handler.SslOptions.ClientCertificateContext = SslStreamCertificateContext.Create(own, null, offline: true);
        using var api = new ApiClient(broker.RunningServer, handler);

        Assert.Equal(expected, (await api.SendAsync("topics")).Status);
    }

    /// <summary>Calls the access check directly, so that no test listens beyond loopback.</summary>
    [Theory]
    [InlineData("address: 0.0.0.0, insecure: true", "10.0.0.1", "admin.insecure exposes only metrics and health")]
    [InlineData("address: 0.0.0.0, insecure: true, anonymous: true", "10.0.0.1", null)]
    [InlineData("address: 0.0.0.0, insecure: true, anonymous: true", "raftlog", null)]
    [InlineData(
        "address: 0.0.0.0, insecure: true, anonymous: true",
        "rebound.example",
        "Unauthenticated requests for host"
    )]
    [InlineData(
        "address: 0.0.0.0, insecure: true, anonymous: true",
        "10.0.0.1",
        "Password authentication is disabled",
        "Basic YTpi"
    )]
    [InlineData(
        "address: 0.0.0.0, insecure: true",
        "localhost",
        "admin.insecure exposes only",
        null,
        "127.0.0.1",
        "127.0.0.1"
    )]
    [InlineData(LoopbackOnly, "localhost", null, null, "127.0.0.1", "127.0.0.1")]
    [InlineData(LoopbackOnly, "localhost", null, null, "::ffff:127.0.0.1", "::ffff:127.0.0.1")]
    [InlineData(LoopbackOnly, "rebound.example", "Unauthenticated requests for host", null, "::1", "::1")]
    [InlineData(LoopbackOnly, "localhost", "The API accepts only loopback")]
    [InlineData(LoopbackOnly, "localhost", "The API accepts only loopback", null, "127.0.0.6")]
    public async Task Anonymous_access_beyond_loopback_must_be_enabled_explicitly(
        string admin,
        string host,
        string? rejection,
        string? login = null,
        string remote = "10.0.0.2",
        string local = "10.0.0.1"
    )
    {
        var configuration = Load.All($"admin: {{ {admin} }}", []);
        Assert.Empty(configuration.Lines());
        var gate = new ApiAccessControl(
            configuration.Options,
            new AdminAccess(null, null, TimeProvider.System, NullLogger.Instance)
        );
        var context = new DefaultHttpContext
        {
            Request =
            {
                Method = "GET",
                Host = new HostString(host),
                Headers = { Authorization = login },
            },
            Connection = { RemoteIpAddress = IPAddress.Parse(remote), LocalIpAddress = IPAddress.Parse(local) },
        };

        var problem = await Record.ExceptionAsync(() =>
            gate.AuthorizeAsync(context, new CallerFactory(new AllowAll(), null, TimeProvider.System))
        );

        Assert.Equal(rejection, problem?.Message[..(rejection?.Length ?? 0)]);
    }

    [Theory]
    [InlineData("admin: { anonymousLoopback: true, tokenFile: f }")]
    [InlineData("admin: { anonymousLoopback: true }\nlisteners: [{ security: saslPlaintext }]")]
    public void Anonymous_loopback_access_cannot_bypass_authentication(string yaml) =>
        Assert.Contains(Load.All(yaml, []).Lines(), static line =>
            line.Contains("admin.anonymousLoopback: would bypass", StringComparison.Ordinal)
        );

    [Fact]
    public void Anonymous_access_and_authentication_settings_conflict() =>
        Assert.Contains(
            "admin.anonymous: has no effect",
            Assert.Single(Load.All("admin: { tokenFile: f, anonymous: true }", []).Lines()),
            StringComparison.Ordinal
        );

    [Fact]
    public async Task ACLs_determine_what_a_user_can_see_and_do()
    {
        await using var broker = await StartAsync(static options =>
        {
            WithLogins(options);
            options.Security.Authorizer = AuthorizerKind.Acl;
            options.Groups["offsets.topic.num.partitions"] = "1";
            options.Groups["group.initial.rebalance.delay.ms"] = "0";
        });
        using var kafka = await RawClient.ConnectAsync(broker.KafkaEndpoint);
        await kafka.LogInAsync("admin", Password);
        await kafka.RoundTripAsync(
            ApiKey.AlterUserScramCredentials,
            new AlterUserScramCredentialsRequest { Upsertions = [AdminRequests.Upsertion("anna", 1, Password)] },
            0
        );
        using var admin = new ApiClient(broker.RunningServer).As("admin", Password);
        using var anna = new ApiClient(broker.RunningServer).As("anna", Password);
        await admin.CreateAsync("hers");
        await admin.CreateAsync("secret");
        var commit = new OffsetCommitRequest
        {
            GroupId = "g",
            Topics = [new() { Name = "hers", Partitions = [new()] }, new() { Name = "secret", Partitions = [new()] }],
        };
        await BrokerCluster.EventuallyAsync(async () =>
        {
            await kafka.RoundTripAsync(
                ApiKey.FindCoordinator,
                new FindCoordinatorRequest { CoordinatorKeys = ["g"] },
                4
            );
            return ResponseInspector.ErrorsIn(await kafka.RoundTripAsync(ApiKey.OffsetCommit, commit, 8)).Length == 0;
        });

        (await anna.SendAsync("topics")).AssertProblem(403, "User:anna lacks the permission Describe on the cluster");
        (await anna.SendAsync("users", "{}")).AssertProblem(403, "Describe on the cluster");
        Assert.True(_log.HasMessage("(lacks Describe for createUser)"));
        await AllowAsync(AclOperation.Describe, AclResource.Cluster, IAuthorizer.ClusterName);
        await AllowAsync(AclOperation.Describe, AclResource.Topic, "hers");

        var seen = Assert.Single((await anna.GetAsync<Page<TopicSummary>>("topics?internal=true")).Items);
        Assert.Equal(("hers", null), (seen.Name, seen.CleanupPolicy));
        Assert.Equal("hers", Assert.Single((await anna.GetAsync<RaftOverview>("raft")).Items).Topic);
        Assert.True(
            Assert.Single((await anna.GetAsync<Page<GroupSummary>>("groups")).Items)
                is { Id: "g", Members: null, Topics: [], Lag: null }
        );
        Assert.DoesNotContain((await anna.GetAsync<Page<ClusterEvent>>("events?limit=1000")).Items, static each =>
            each.Kind is BrokerEventKind.Audit or BrokerEventKind.Topic
        );
        foreach (var topic in (string[])["secret", "absent"])
            (await anna.SendAsync($"topics/{topic}")).AssertProblem(403, $"Describe on topic '{topic}'");
        (await anna.SendAsync("topics/hers/configs")).AssertProblem(403, "DescribeConfigs on topic 'hers'");
        (await anna.SendAsync("brokers/1/configs")).AssertProblem(403, "DescribeConfigs on the cluster");
        (await anna.SendAsync("topics/hers/records")).AssertProblem(403, "Read on topic 'hers'");
        (await anna.SendAsync("topics/hers/records", "{}")).AssertProblem(403, "Write on topic 'hers'");
        (await anna.SendAsync("topics", """{"name":"new"}""")).AssertProblem(403, "Create on topic 'new'");
        (await anna.SendAsync("groups/g")).AssertProblem(403, "Describe on group 'g'");
        (await anna.SendAsync("groups/g/offsets", """{"topic":"hers","to":"end","dryRun":true}""")).AssertProblem(
            403,
            "Read on group 'g'"
        );
        (await anna.SendAsync("topics/secret/partitions/0/corrupt-ranges")).AssertProblem(
            403,
            "Describe on topic 'secret'"
        );
        (await anna.SendAsync("topics/hers/partitions/0/corrupt-ranges/discard", """{"ranges":[]}""")).AssertProblem(
            403,
            "Delete on topic 'hers'"
        );
        Assert.True(_log.HasMessage("Fetch topic hers (lacks Read for listRecords): TopicAuthorizationFailed"));

        await AllowAsync(AclOperation.Write, AclResource.Topic, "hers");
        await AllowAsync(AclOperation.Describe, AclResource.Group, "g");
        await anna.PostAsync<RecordReceipt>("topics/hers/records", """{"value":{"text":"private"}}""");

        Assert.Equal(
            new GroupPosition("hers", 0, 0, 1, 1, null, LagRange: new(1, 1)),
            Assert.Single((await anna.GetAsync<GroupDetail>("groups/g")).Positions) with
            {
                LagMs = null,
                RetentionUsed = null,
            }
        );
        Assert.Equal(["hers"], Assert.Single((await anna.GetAsync<Page<GroupSummary>>("groups")).Items).Topics);
        Assert.Contains(_log.Lines, static line =>
            line.Contains("User:anna", StringComparison.Ordinal)
            && line.Contains("Produce topic hers (a record for partition 0): None", StringComparison.Ordinal)
        );
        Assert.False(_log.HasMessage("private"));

        var join = new JoinGroupRequest
        {
            GroupId = "g",
            SessionTimeoutMs = 120_000,
            RebalanceTimeoutMs = 60_000,
            ProtocolType = "consumer",
            Protocols = [new() { Name = "range" }],
        };
        var joined = (JoinGroupResponse)await kafka.RoundTripAsync(ApiKey.JoinGroup, join, 3);

        // Version 0; two topics, each with its name and the partition 0; no user data.
        byte[] both =
        [
            0,
            0,
            0,
            0,
            0,
            2,
            0,
            4,
            .. "hers"u8,
            0,
            0,
            0,
            1,
            0,
            0,
            0,
            0,
            0,
            6,
            .. "secret"u8,
            0,
            0,
            0,
            1,
            0,
            0,
            0,
            0,
            255,
            255,
            255,
            255,
        ];
        var sync = new SyncGroupRequest
        {
            GroupId = "g",
            GenerationId = joined.GenerationId,
            MemberId = joined.MemberId,
            Assignments = [new() { MemberId = joined.MemberId, Assignment = both }],
        };
        await kafka.RoundTripAsync(ApiKey.SyncGroup, sync, 3);
        Assert.Equal(
            "hers",
            Assert.Single(Assert.Single((await anna.GetAsync<GroupDetail>("groups/g")).Members).Assignment).Topic
        );

        await AllowAsync(AclOperation.Delete, AclResource.Topic, "*");
        (
            await anna.SendAsync("topics/__consumer_offsets/partitions/0/corrupt-ranges/discard", """{"ranges":[]}""")
        ).AssertProblem(403, "Alter on the cluster");

        async Task AllowAsync(AclOperation operation, AclResource resource, string name)
        {
            var rule = new CreateAclsRequest.AclCreation
            {
                Principal = "User:anna",
                Host = "127.0.0.1",
                Operation = (sbyte)operation,
                ResourceType = (sbyte)resource,
                ResourceName = name,
                ResourcePatternType = (sbyte)AclPattern.Literal,
                PermissionType = (sbyte)AclPermission.Allow,
            };
            Assert.Empty(
                ResponseInspector.ErrorsIn(
                    await kafka.RoundTripAsync(ApiKey.CreateAcls, new CreateAclsRequest { Creations = [rule] }, 3)
                )
            );
        }
    }

    private static void WithLogins(BrokerOptions options)
    {
        options.Security.Administrator = new() { Name = "admin", Password = Password };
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

    private Task<EmbeddedBroker> StartAsync(Action<BrokerOptions> alter) =>
        EmbeddedBroker.StartAsync(new() { LoggerFactory = _log, Alter = alter }, TestContext.Current.CancellationToken);

    private string Write(string name, string text)
    {
        var path = Path.Combine(_folder.Path, name);
        File.WriteAllText(path, text);
        return path;
    }
}
