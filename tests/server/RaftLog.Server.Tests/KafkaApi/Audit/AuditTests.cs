using System.Net;
using System.Text;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.Configuration;
using RaftLog.Server.KafkaApi.Audit;
using RaftLog.Server.KafkaApi.Forwarding;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security;
using RaftLog.Server.Tests.Security;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.KafkaApi.Audit;

/// <summary>Tests the audit log.</summary>
public sealed class AuditTests
{
    /// <summary>Has the length of a salted password.</summary>
    private const string Secret = "recognisable-secret-0123456789ab";

    [Fact]
    public async Task A_forwarded_change_is_audited_once_with_the_original_client()
    {
        await using var cluster = new BrokerCluster(3) { IsSteady = true };
        await cluster.StartAllAsync(1, 2, 3);
        var controller = await cluster.ControllerAsync();
        var other = controller == 1 ? 2 : 1;
        using var client = await RawClient.ConnectAsync(cluster[other].KafkaEndpoints[0]);
        client.ClientId = "tool";

        await client.RoundTripAsync<CreateTopicsRequest, CreateTopicsResponse>(
            new()
            {
                Topics =
                [
                    new()
                    {
                        Name = "orders",
                        NumPartitions = 2,
                        ReplicationFactor = 3,
                        Configs = [new() { Name = "retention.ms", Value = "7" }],
                    },
                ],
                TimeoutMs = 20_000,
            },
            7
        );
        await client.RoundTripAsync<DeleteTopicsRequest, DeleteTopicsResponse>(
            new() { Topics = [new() { Name = "gone" }], TimeoutMs = 20_000 },
            6
        );

        var lines = Audited(cluster.Log);
        Assert.Equal(2, lines.Count);
        Assert.Matches(
            "^RaftLog.Audit: User:ANONYMOUS at 127.0.0.1:[0-9]+ on listener external, client.id 'tool': CreateTopics topic orders \\(partitions=2 replicas=3 retention.ms\\): None",
            lines[0]
        );
        Assert.Contains(": DeleteTopics topic gone (): UnknownTopicOrPartition", lines[1], StringComparison.Ordinal);
    }

    [Fact]
    public void Each_run_of_a_tool_that_resets_offsets_is_audited()
    {
        using var bench = new AuthenticationHarness();
        var audit = new AuditTrail(bench.Log, bench.Time);
        var request = new OffsetCommitRequest { GroupId = "g", GenerationIdOrMemberEpoch = -1 };
        var response = new OffsetCommitResponse { Topics = [new() { Name = "t", Partitions = [new()] }] };

        Answer(audit, bench, request, response, port: 1);
        bench.Time.Advance(TimeSpan.FromMinutes(2));
        Answer(audit, bench, request, response, port: 2);

        Assert.Equal(2, Audited(bench.Log).Count);
    }

    [Fact]
    public void External_offset_changes_are_audited_once_per_topic_group_and_outcome()
    {
        using var bench = new AuthenticationHarness();
        var audit = new AuditTrail(bench.Log, bench.Time);

        foreach (
            var (group, outcome) in ((string, ErrorCode)[])
                [("a", ErrorCode.NotCoordinator), ("a", ErrorCode.None), ("b", ErrorCode.None), ("a", ErrorCode.None)]
        )
        {
            Answer(
                audit,
                bench,
                new OffsetCommitRequest { GroupId = group, GenerationIdOrMemberEpoch = -1 },
                new OffsetCommitResponse
                {
                    Topics = [new() { Name = "t", Partitions = [new() { ErrorCode = outcome }] }],
                }
            );
        }

        Assert.Equal(
            ["a (offsets of t): NotCoordinator", "a (offsets of t): None", "b (offsets of t): None"],
            Audited(bench.Log).Select(static line => line.Split(" group ")[1].TrimEnd())
        );
    }

    [Fact]
    public void Changes_are_audited_even_if_the_client_did_not_wait()
    {
        using var bench = new AuthenticationHarness();
        var late = Enumerable
            .Range(0, 100)
            .Select(static i => new DeleteTopicsResponse.DeletableTopicResult
            {
                Name = $"t{i}",
                ErrorCode = ErrorCode.RequestTimedOut,
            });

        Answer(
            new AuditTrail(bench.Log, bench.Time),
            bench,
            new DeleteTopicsRequest(),
            new DeleteTopicsResponse { Responses = [.. late] }
        );

        Assert.Equal(100, Audited(bench.Log).Count(static line => line.Contains(" topic t", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Many_ineffective_changes_do_not_hide_an_applied_change()
    {
        using var log = new RecordedLog();
        await using var broker = await StartAsync(log, ListenerSecurity.Plaintext);
        using var client = await RawClient.ConnectAsync(broker.KafkaEndpoints[0]);
        await client.CreateTopicAsync("orders");

        List<DeleteTopicsRequest.DeleteTopicState> topics =
        [
            .. Enumerable
                .Range(0, 500)
                .Select(static i => new DeleteTopicsRequest.DeleteTopicState { Name = $"nowhere-{i}" }),
            new() { Name = "orders" },
        ];
        await client.RoundTripAsync<DeleteTopicsRequest, DeleteTopicsResponse>(
            new() { Topics = topics, TimeoutMs = 20_000 },
            6
        );

        var lines = Audited(log).Where(static line => line.Contains("DeleteTopics", StringComparison.Ordinal)).ToList();
        Assert.InRange(lines.Count, 10, 50);
        Assert.Contains(lines, static line => line.Contains("topic orders (): None", StringComparison.Ordinal));
        Assert.Contains(lines, static line => line.Contains("480 more", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Audited_configs_belong_to_the_resource_and_fit_the_line_limit()
    {
        using var log = new RecordedLog();
        await using var broker = await StartAsync(log, ListenerSecurity.Plaintext);
        using var client = await RawClient.ConnectAsync(broker.KafkaEndpoints[0]);
        await client.CreateTopicAsync("x");
        List<IncrementalAlterConfigsRequest.AlterableConfig> many =
        [
            .. Enumerable
                .Range(0, 10_000)
                .Select(static i => new IncrementalAlterConfigsRequest.AlterableConfig
                {
                    Name = $"invented-{i}",
                    Value = "",
                }),
        ];

        await client.RoundTripAsync<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>(
            new()
            {
                Resources =
                [
                    new()
                    {
                        ResourceType = 2,
                        ResourceName = "x",
                        Configs = [new() { Name = "retention.ms", Value = "7" }],
                    },
                    new()
                    {
                        ResourceType = 32,
                        ResourceName = "x",
                        Configs = many,
                    },
                ],
            },
            1
        );

        Assert.Single(Audited(log), static line =>
            line.Contains("IncrementalAlterConfigs topic x (set retention.ms): None", StringComparison.Ordinal)
        );
        Assert.All(Audited(log), static line => Assert.InRange(line.Length, 0, 1500));
    }

    [Fact]
    public void Failed_authentication_with_changing_client_ids_is_logged_once_a_minute()
    {
        using var bench = new AuthenticationHarness();
        var audit = new AuditTrail(bench.Log, bench.Time);
        for (var i = 0; i < 100; i++)
        {
            var client = new ClientIdentity("external", bench.Client.Address);
            client.RecordClientId($"client-{i}");
            audit.AuthenticationFailed(client, null, "it wants a mechanism that is not offered");
        }

        Assert.Single(Audited(bench.Log));
    }

    [Fact]
    public void A_repeatedly_denied_client_is_audited_once_a_minute()
    {
        using var bench = new AuthenticationHarness();
        var audit = new AuditTrail(bench.Log, bench.Time);
        var authorizer = new AuditingAuthorizer(
            new RecordingAuthorizer { Forbids = static (_, name) => name != "mine" },
            audit
        );
        var context = new RequestContext(
            new LocalRequest(),
            bench.Client,
            new RequestHeader { RequestApiKey = ApiKey.Fetch, ClientId = "poller" },
            bench.Time
        );

        for (var i = 0; i < 100; i++)
            Assert.False(authorizer.Allows(context, AclOperation.Read, AclResource.Topic, "theirs"));
        Assert.True(authorizer.Allows(context, AclOperation.Read, AclResource.Topic, "mine"));
        Assert.EndsWith(
            "client.id 'poller': Fetch topic theirs (lacks Read): TopicAuthorizationFailed ",
            Assert.Single(Audited(bench.Log)),
            StringComparison.Ordinal
        );

        bench.Time.Advance(TimeSpan.FromMinutes(1));
        authorizer.Allows(context, AclOperation.Read, AclResource.Topic, "theirs");
        authorizer.Allows(context, AclOperation.Write, AclResource.Topic, "theirs");
        Assert.Equal(3, Audited(bench.Log).Count);
    }

    [Fact]
    public void A_denial_hides_no_denial_of_another_API_or_route()
    {
        using var bench = new AuthenticationHarness();
        var authorizer = new AuditingAuthorizer(
            new RecordingAuthorizer { Forbids = static (_, _) => true },
            new AuditTrail(bench.Log, bench.Time)
        );
        (ApiKey, string?)[] requests =
        [
            (ApiKey.CreateAcls, null),
            (ApiKey.DeleteAcls, null),
            (ApiKey.AlterUserScramCredentials, "createUser"),
            (ApiKey.AlterUserScramCredentials, "deleteUser"),
        ];

        foreach (var (api, route) in requests.Concat(requests))
        {
            var header = new RequestHeader { RequestApiKey = api };
            var context = new RequestContext(new LocalRequest(), bench.Client, header, bench.Time) { Route = route };
            authorizer.Allows(context, AclOperation.Alter, AclResource.Cluster, "kafka-cluster");
        }

        Assert.Equal(requests.Length, Audited(bench.Log).Count);
    }

    [Fact]
    public void Many_denials_of_one_API_are_counted_and_hide_none_of_another()
    {
        using var bench = new AuthenticationHarness();
        var authorizer = new AuditingAuthorizer(
            new RecordingAuthorizer { Forbids = static (_, _) => true },
            new AuditTrail(bench.Log, bench.Time)
        );

        for (var i = 0; i < 25; i++)
            authorizer.Allows(ContextOf(ApiKey.Metadata), AclOperation.Describe, AclResource.Topic, $"topic-{i}");
        authorizer.Allows(ContextOf(ApiKey.DeleteTopics), AclOperation.Delete, AclResource.Topic, "payments");
        bench.Time.Advance(TimeSpan.FromMinutes(1));

        var lines = Audited(bench.Log);
        Assert.Equal(22, lines.Count);
        Assert.Contains("DeleteTopics topic payments", lines[20], StringComparison.Ordinal);
        Assert.Contains("Metadata 5 more", lines[21], StringComparison.Ordinal);

        RequestContext ContextOf(ApiKey api) =>
            new(new LocalRequest(), bench.Client, new RequestHeader { RequestApiKey = api }, bench.Time);
    }

    /// <summary>
    /// Sends every mutating request, with a secret in every possible field. No log line or response may contain it.
    /// </summary>
    [Fact]
    public async Task No_secret_is_in_the_log_a_response_or_a_metric()
    {
        using var log = new RecordedLog();
        await using var broker = await StartAsync(log, ListenerSecurity.SaslPlaintext);
        using (var outsider = await RawClient.ConnectAsync(broker.KafkaEndpoints[0]))
        {
            await outsider.RoundTripAsync<SaslHandshakeRequest, SaslHandshakeResponse>(
                new() { Mechanism = "PLAIN" },
                1
            );
            var rejected = await outsider.RoundTripAsync<SaslAuthenticateRequest, SaslAuthenticateResponse>(
                new() { AuthBytes = Encoding.UTF8.GetBytes($"\0{Secret}\0{Secret}") },
                2
            );
            Assert.Equal(ErrorCode.SaslAuthenticationFailed, rejected.ErrorCode);
            AssertNoSecret(rejected);
        }

        using var client = await RawClient.ConnectAsync(broker.KafkaEndpoints[0]);
        await client.RoundTripAsync<SaslHandshakeRequest, SaslHandshakeResponse>(new() { Mechanism = "PLAIN" }, 1);
        await client.RoundTripAsync<SaslAuthenticateRequest, SaslAuthenticateResponse>(
            new() { AuthBytes = Encoding.UTF8.GetBytes($"\0admin\0{Secret}") },
            2
        );
        var bytes = Encoding.UTF8.GetBytes(Secret);
        foreach (var (type, name) in ((sbyte, string)[])[(2, "t"), (4, ""), (4, "1"), (32, "g")])
        {
            foreach (
                var config in (string[])
                    [
                        "sasl.jaas.config",
                        "ssl.keystore.password",
                        "listener.name.external.plain.sasl.jaas.config",
                        "retention.ms",
                        "invented",
                    ]
            )
            {
                AssertNoSecret(
                    await client.RoundTripAsync<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>(
                        new()
                        {
                            Resources =
                            [
                                new()
                                {
                                    ResourceType = type,
                                    ResourceName = name,
                                    Configs = [new() { Name = config, Value = Secret }],
                                },
                            ],
                        },
                        1
                    ),
                    config == "retention.ms"
                );
                AssertNoSecret(
                    await client.RoundTripAsync<AlterConfigsRequest, AlterConfigsResponse>(
                        new()
                        {
                            Resources =
                            [
                                new()
                                {
                                    ResourceType = type,
                                    ResourceName = name,
                                    Configs = [new() { Name = config, Value = Secret }],
                                },
                            ],
                        },
                        2
                    ),
                    config == "retention.ms"
                );
            }
        }

        AssertNoSecret(
            await client.RoundTripAsync<CreateTopicsRequest, CreateTopicsResponse>(
                new()
                {
                    Topics =
                    [
                        new()
                        {
                            Name = "t",
                            NumPartitions = 1,
                            ReplicationFactor = 1,
                            Configs = [new() { Name = "sasl.jaas.config", Value = Secret }],
                        },
                    ],
                    TimeoutMs = 9000,
                },
                7
            )
        );
        AssertNoSecret(
            await client.RoundTripAsync<AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse>(
                new()
                {
                    Upsertions =
                    [
                        new()
                        {
                            Name = "bob",
                            Mechanism = 1,
                            Iterations = 4096,
                            Salt = bytes,
                            SaltedPassword = bytes,
                        },
                        new()
                        {
                            Name = "eve",
                            Mechanism = 1,
                            Iterations = 1,
                            Salt = bytes,
                            SaltedPassword = bytes,
                        },
                    ],
                },
                0
            )
        );
        AssertNoSecret(
            await client.RoundTripAsync<DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse>(
                new() { Users = null },
                0
            )
        );
        AssertNoSecret(
            await client.RoundTripAsync<DescribeConfigsRequest, DescribeConfigsResponse>(
                new() { Resources = [new() { ResourceType = 4, ResourceName = "1" }] },
                4
            )
        );

        Assert.Contains(Audited(log), static line =>
            line.Contains(": AlterUserScramCredentials user bob (set SCRAM-SHA-256): None", StringComparison.Ordinal)
        );
        Assert.Contains(Audited(log), static line =>
            line.Contains("User:admin at 127.0.0.1:", StringComparison.Ordinal)
            && line.Contains(": Login  (PLAIN): None", StringComparison.Ordinal)
        );
        Assert.Contains(Audited(log), static line =>
            line.Contains(": Login  (wrong user or password): SaslAuthenticationFailed", StringComparison.Ordinal)
        );
        Assert.All(log.Lines, static line => AssertNoSecret(line));
        using var http = new HttpClient();
        AssertNoSecret(
            await http.GetStringAsync(
                new Uri($"http://{broker.AdminEndpoint}/metrics"),
                TestContext.Current.CancellationToken
            )
        );
    }

    [Fact]
    public async Task Events_of_all_brokers_are_in_the_topic()
    {
        await using var cluster = new BrokerCluster(3);
        await Task.WhenAll(
            ((int[])[1, 2, 3]).Select(id =>
                cluster.StartAsync(id, static options => options.Security.Audit.Topic = "audit")
            )
        );
        await cluster.ControllerAsync();
        foreach (var broker in cluster.Brokers)
        {
            using var client = await RawClient.ConnectAsync(broker.KafkaEndpoints[0]);
            await client.RoundTripAsync<DeleteTopicsRequest, DeleteTopicsResponse>(
                new() { Topics = [new() { Name = $"of-{broker.Member.Metadata.SelfId.Value}" }], TimeoutMs = 20_000 },
                6
            );
        }

        await DeletionsAreInTheTopicAsync(cluster.Brokers, "of-1", "of-2", "of-3");
    }

    /// <summary>The controller of a standalone broker receives no leader reports.</summary>
    [Fact]
    public async Task Events_of_a_standalone_broker_are_in_the_topic()
    {
        using var log = new RecordedLog();
        await using var broker = await StartAsync(log, ListenerSecurity.Plaintext, auditTopic: "audit");
        using var client = await RawClient.ConnectAsync(broker.KafkaEndpoints[0]);
        await client.RoundTripAsync<DeleteTopicsRequest, DeleteTopicsResponse>(
            new() { Topics = [new() { Name = "gone" }], TimeoutMs = 20_000 },
            6
        );

        await DeletionsAreInTheTopicAsync([broker], "gone");
    }

    [Fact]
    public async Task Changes_that_undo_each_other_are_all_audited_in_order()
    {
        using var log = new RecordedLog();
        await using var broker = await StartAsync(log, ListenerSecurity.Plaintext);
        using var client = await RawClient.ConnectAsync(broker.KafkaEndpoints[0]);

        await client.CreateTopicAsync("orders");
        await client.RoundTripAsync<DeleteTopicsRequest, DeleteTopicsResponse>(
            new() { Topics = [new() { Name = "orders" }], TimeoutMs = 20_000 },
            6
        );
        await client.CreateTopicAsync("orders");

        Assert.Equal(
            [true, false, true],
            Audited(log).Select(static line => line.Contains("CreateTopics", StringComparison.Ordinal))
        );
    }

    [Theory]
    [InlineData(false, "delete", "automatic topic creation is disabled; create the topic")]
    [InlineData(true, "compact", "the topic is compacted")]
    public async Task An_unusable_audit_topic_is_explained_and_gets_no_record(bool creates, string policy, string why)
    {
        using var log = new RecordedLog();
        await using var broker = await BrokerServer.StartAsync(
            new BrokerOptions
            {
                Node = { DataDir = NodeOptions.InMemoryDataDir },
                Listeners = [new() { Port = 0 }],
                Admin = { Port = 0 },
                AutoCreateTopics = creates,
                TopicDefaults = { ["cleanup.policy"] = policy },
                Security = { Audit = { Topic = "audit" } },
            },
            new BrokerDependencies { LoggerFactory = log },
            TestContext.Current.CancellationToken
        );
        using var client = await RawClient.ConnectAsync(broker.KafkaEndpoints[0]);

        await client.CreateTopicAsync("orders");

        await BrokerCluster.EventuallyAsync(() => log.HasMessage(why));
        var fetched = await client.RoundTripAsync<FetchRequest, FetchResponse>(Batches.Fetch("audit", 0, 0), 11);
        Assert.True(fetched.Only().Records.Bytes.IsEmpty);
    }

    [Theory]
    [InlineData("audit log")]
    [InlineData("__consumer_offsets")]
    public void An_invalid_or_internal_audit_topic_gets_a_warning(string name) =>
        Assert.Contains(
            BrokerOptionsChecks.WarningsOf(new() { Security = { Audit = { Topic = name } } }),
            static warning => warning.StartsWith("security.audit.topic", StringComparison.Ordinal)
        );

    [Fact]
    public async Task Dropped_events_are_counted_and_logged()
    {
        using var bench = new AuthenticationHarness();
        var dropped = 0;
        var metadata = new TestClusterMetadata(Guid.NewGuid(), Configs.StaticConfigs.Empty, static (_, _) => { });
        var records = new InternalProducer(metadata, null!, null!, null!);
        var topic = new AuditTopic(
            "audit",
            metadata,
            records,
            () => Interlocked.Increment(ref dropped),
            bench.Time,
            bench.Log.CreateLogger("audit")
        );

        for (var i = 0; i < AuditTopic.EventsMax + 200; i++)
            topic.Add(new("User:a", bench.Client.Address, "external", "", "Login", "", "", ErrorCode.None));

        Assert.InRange(dropped, 100, 200);
        Assert.True(bench.Log.HasMessage("Audit queue full"));
        var disposal = topic.DisposeAsync();
        bench.Time.Advance(AuditTopic.ShutdownTimeout);
        await disposal;
        Assert.Equal(AuditTopic.EventsMax + 200, dropped);
    }

    /// <summary>The topic is created on the first event, and appears in the metadata before it has a leader.</summary>
    private static Task DeletionsAreInTheTopicAsync(IEnumerable<BrokerServer> brokers, params string[] deleted) =>
        BrokerCluster.EventuallyAsync(async () =>
        {
            var text = "";
            foreach (var broker in brokers)
            {
                using var reader = await RawClient.ConnectAsync(broker.KafkaEndpoints[0]);
                var response = await reader.RoundTripAsync<FetchRequest, FetchResponse>(
                    Batches.Fetch("audit", 0, 0, maxWaitMs: 100),
                    11
                );
                text += Encoding.UTF8.GetString(response.Only().Records.Bytes.Span);
            }

            return deleted.All(name =>
                text.Contains($"\"action\":\"DeleteTopics\",\"resource\":\"topic {name}\"", StringComparison.Ordinal)
            );
        });

    private static Task<BrokerServer> StartAsync(RecordedLog log, ListenerSecurity security, string? auditTopic = null)
    {
        var options = new BrokerOptions
        {
            Node = { DataDir = NodeOptions.InMemoryDataDir },
            Listeners = [new() { Port = 0, Security = security }],
            Admin = { Port = 0 },
            Security = { Administrator = { Name = "admin", Password = Secret }, Audit = { Topic = auditTopic } },
        };
        if (security == ListenerSecurity.SaslPlaintext)
            options.Listeners[0].Sasl.Mechanisms = [ListenerSaslMechanism.Plain];
        return BrokerServer.StartAsync(
            options,
            new BrokerDependencies { LoggerFactory = log },
            TestContext.Current.CancellationToken
        );
    }

    private static void Answer(
        AuditTrail audit,
        AuthenticationHarness bench,
        IWireMessage request,
        IWireMessage response,
        int? port = null
    )
    {
        var context = new RequestContext(
            new LocalRequest(),
            port is null ? bench.Client : new("external", new IPEndPoint(IPAddress.Loopback, port.Value)),
            new RequestHeader { ClientId = "tool" },
            bench.Time
        );
        audit.AuditOnResponse(context, request);
        context.Completed?.Invoke(response);
    }

    private static List<string> Audited(RecordedLog log) =>
        [.. log.Lines.Where(static line => line.StartsWith(AuditTrail.Category, StringComparison.Ordinal))];

    /// <param name="response">The response to check.</param>
    /// <param name="isItsOwn">True if Kafka echoes a non-numeric value to its sender.</param>
    private static void AssertNoSecret<T>(T response, bool isItsOwn = false)
        where T : IWireMessage
    {
        if (!isItsOwn)
            AssertNoSecret(System.Text.Json.JsonSerializer.Serialize(response, response.GetType()));
    }

    private static void AssertNoSecret(string text)
    {
        foreach (
            var form in (string[])
                [
                    Secret,
                    Convert.ToBase64String(Encoding.UTF8.GetBytes(Secret)),
                    Convert.ToHexString(Encoding.UTF8.GetBytes(Secret)),
                ]
        )
            Assert.DoesNotContain(form, text, StringComparison.OrdinalIgnoreCase);
    }
}
