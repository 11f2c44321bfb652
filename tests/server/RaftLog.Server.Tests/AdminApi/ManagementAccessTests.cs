using System.Net;
using RaftLog.Admin.Models;
using RaftLog.Configs;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.AdminApi.Management;
using RaftLog.Server.AdminApi.Requests;
using RaftLog.Server.Tests.CoordinatorRuntime.Transactions;
using RaftLog.Server.Tests.Security.Authorization;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.AdminApi;

/// <summary>Authorization and auditing of the management routes, and the routes for users and ACLs.</summary>
public sealed class ManagementAccessTests : IAsyncDisposable
{
    private const string Cluster = "cluster kafka-cluster";
    private const string Reassignment = "topics/t/partitions/0/reassignment";

    /// <summary>Every change, in a feasible order. An ACL is an operation, a type and a name.</summary>
    private static readonly (string Operation, string Path, string? Body, string[] Acls, string Audit)[] Cases =
    [
        (
            "alterTopicConfigs",
            "topics/t/configs",
            """{"set":{"retention.ms":"-1"}}""",
            ["AlterConfigs topic t"],
            "topic t (set retention.ms): None"
        ),
        ("addPartitions", "topics/t/partitions", """{"count":2}""", ["Alter topic t"], "(to 2 partitions): None"),
        (
            "trimTopic",
            "topics/t/trim",
            """{"before":"end","partitions":[0]}""",
            ["Delete topic t"],
            "DeleteRecords partition t-0 (before offset 1): None"
        ),
        ("deleteOffsets", "groups/h/offsets/t", null, ["Delete group h", "Read topic t"], "h (offsets of t): None"),
        ("deleteGroup", "groups/g", null, ["Delete group g"], "DeleteGroups group g (): None"),
        (
            "createUser",
            "users",
            """{"name":"u","password":"first-secret"}""",
            [$"Alter {Cluster}"],
            "user u (set SCRAM-SHA-256, set SCRAM-SHA-512): None"
        ),
        ("setPassword", "users/u/password", """{"password":"next-secret"}""", [$"Alter {Cluster}"], "user u (set "),
        ("deleteUser", "users/u", null, [$"Alter {Cluster}"], "(delete SCRAM-SHA-256, delete SCRAM-SHA-512): None"),
        ("createAcls", "acls", Batch("u", "Read topic t"), [$"Alter {Cluster}"], "(allow User:u from * Read): None"),
        ("deleteAcls", "acls/delete", Batch("u", "Read topic t"), [$"Alter {Cluster}"], "User:u from * Read): None"),
        (
            "alterQuotas",
            "quotas",
            """{"entity":[{"type":"user","name":"u"}],"set":{"producer_byte_rate":5}}""",
            [$"AlterConfigs {Cluster}"],
            "user u (set producer_byte_rate=5): None"
        ),
        ("abortTransaction", "transactions/x/abort", "{}", ["Write transactionalId x"], "x (abort the transaction"),
        ("reassignPartition", Reassignment, """{"replicas":[1]}""", [$"Alter {Cluster}"], "t-0 (to 1): None"),
        ("cancelReassignment", Reassignment, null, [$"Alter {Cluster}"], "t-0 (cancelled): NoReassignmentInProgress"),
        ("deleteTopic", "topics/t", null, ["Delete topic t"], "DeleteTopics topic t (): None"),
    ];

    private readonly OidcBroker _broker = new();

    public ValueTask DisposeAsync() => _broker.DisposeAsync();

    [Fact]
    public async Task Every_change_needs_its_ACLs_and_both_outcomes_are_audited()
    {
        Assert.Equal(
            ManagementRoutes
                .Build(ApiJson.Default)
                .Where(static r => r.Method != "GET")
                .Select(static r => r.Operation)
                .Order(),
            Cases.Select(static each => each.Operation).Order()
        );
        var root = await StartWithDataAsync();

        foreach (var (user, path, body, acls, audit) in Cases)
        {
            var api = _broker.As(user);
            foreach (var acl in acls)
            {
                var operation = acl.Split(' ')[0];
                (await SendAsync()).AssertProblem(403, $"User:{user} lacks the permission {operation} on");
                _broker.AssertAudited(user, $"(lacks {operation} for ");
                await root.PostAsync<ChangeReceipt>("acls", Batch(user, acl));
            }

            var reply = await SendAsync();
            Assert.True(
                reply.Status == (user == "cancelReassignment" ? HttpStatusCode.Conflict : HttpStatusCode.OK),
                reply.Text
            );
            _broker.AssertAudited(user, audit);

            Task<ApiClient.Reply> SendAsync() => body is null ? api.DeleteAsync(path) : api.SettledAsync(path, body);
        }

        Assert.False(_broker.Log.HasMessage("-secret"));
    }

    [Fact]
    public async Task A_redrive_needs_the_ACLs_of_the_CLI_and_is_audited()
    {
        var root = await StartWithDataAsync();
        await root.CreateAsync("dlq.q");
        using var kafka = await RawClient.ConnectAsync(_broker.Server.KafkaEndpoints[0]);
        IncrementalAlterConfigsRequest.AlterConfigsResource group = new()
        {
            ResourceType = (sbyte)ConfigResourceType.Group,
            ResourceName = "q",
            Configs = [new() { Name = GroupConfigs.DeadLetterTopic, Value = "dlq.q" }],
        };
        await kafka.RoundTripAsync(
            ApiKey.IncrementalAlterConfigs,
            new IncrementalAlterConfigsRequest { Resources = [group] },
            1
        );
        await kafka.RoundTripAsync(
            ApiKey.AlterShareGroupOffsets,
            new AlterShareGroupOffsetsRequest
            {
                GroupId = "q",
                Topics = [new() { TopicName = "t", Partitions = [new()] }],
            },
            0
        );
        var headers = ((string, string)[])[("group", "q"), ("topic", "t"), ("partition", "0"), ("offset", "0")];
        var json = headers.Select(static h =>
            $$$"""{"key":"__dlq.errors.{{{h.Item1}}}","value":{"text":"{{{h.Item2}}}"}}"""
        );
        await root.PostAsync<RecordReceipt>("topics/dlq.q/records", $$"""{"headers":[{{string.Join(',', json)}}]}""");
        var anna = _broker.As("anna");
        await root.PostAsync<ChangeReceipt>("acls", Batch("anna", "Read topic t"));

        foreach (var acl in (string[])["Describe group q", "Read topic dlq.q", "Read group q.redrive"])
        {
            (await anna.SettledAsync("groups/q/redrive", "{}")).AssertProblem(
                403,
                $"lacks the permission {acl.Split(' ')[0]}"
            );
            await root.PostAsync<ChangeReceipt>("acls", Batch("anna", acl));
        }

        var denied = await anna.PostAsync<RedriveReceipt>("groups/q/redrive", "{}");
        Assert.Contains("lacks the permission Write", Assert.Single(denied.LeftOut).Reason, StringComparison.Ordinal);
        await root.PostAsync<ChangeReceipt>("acls", Batch("anna", "Write topic t"));
        Assert.Equal(1, (await anna.PostAsync<RedriveReceipt>("groups/q/redrive", "{}")).Letters);
        _broker.AssertAudited("anna", "group q.redrive (the progress of a redrive): None");
    }

    [Fact]
    public async Task Lists_omit_what_the_caller_may_not_describe()
    {
        var root = await StartWithDataAsync();
        var anna = _broker.As("anna");

        (await anna.SendAsync("quotas")).AssertProblem(403, "DescribeConfigs on the cluster");
        (await anna.SendAsync("topics/__consumer_offsets/records?internalFormat=json")).AssertProblem(403, "Read on");
        Assert.Equal(0, (await anna.GetAsync<Page<TransactionSummary>>("transactions")).Total);
        await root.PostAsync<ChangeReceipt>("acls", Batch("anna", "Describe transactionalId x"));
        Assert.Empty(Assert.Single((await anna.GetAsync<Page<TransactionSummary>>("transactions")).Items).Topics);
    }

    [Fact]
    public async Task Anonymous_access_cannot_manage_a_broker_that_authenticates()
    {
        await _broker.StartAsync(static options => options.Admin.Anonymous = true);
        var anonymous = _broker.WithToken(null);
        await anonymous.CreateAsync("t");

        foreach (var (_, path, body, _, _) in Cases)
        {
            var reply = await (body is null ? anonymous.DeleteAsync(path) : anonymous.SendAsync(path, body));
            reply.AssertProblem(403, "Anonymous callers");
            _broker.AssertAudited("ANONYMOUS", $"{path} (not authenticated): ClusterAuthorizationFailed");
        }

        (await anonymous.SendAsync("backups/b/restore", "{}")).AssertProblem(403, "Anonymous callers");
        await anonymous.PostAsync<RecordReceipt>("topics/t/records", "{}");
        Assert.Empty((await anonymous.GetAsync<Page<ScramUser>>("users")).Items);
    }

    [Theory]
    [InlineData("localhost", "192.0.2.1", false)]
    [InlineData("192.0.2.2", "192.0.2.1", false)]
    [InlineData("192.0.2.1", "::ffff:192.0.2.1", true)]
    [InlineData("0.0.0.0", "192.0.2.1", true)]
    [InlineData("192.0.2.1", "::1", true)]
    public void Anonymous_management_needs_a_reachable_listener(string listener, string local, bool isAllowed)
    {
        var policy = new SecurityPolicy(new() { Listeners = [new() { Address = listener }] });

        Assert.Equal(isAllowed, policy.FindAnonymousDenial(IPAddress.Parse(local)) is null);
    }

    [Fact]
    public async Task Only_the_current_password_of_an_existing_user_authenticates()
    {
        await _broker.StartAsync();
        var root = _broker.As("root");

        await root.PostAsync<ChangeReceipt>("users", """{"name":"root","password":"päss 1"}""");
        (await root.SendAsync("users", """{"name":"root","password":"x"}""")).AssertProblem(409, "already exists");
        Assert.True(await AuthenticatesAsync("päss 1"));
        await root.PostAsync<ChangeReceipt>("users/root/password", """{"password":"second"}""");
        Assert.Equal((false, true), (await AuthenticatesAsync("päss 1"), await AuthenticatesAsync("second")));
        Assert.Equal(
            [new("SCRAM-SHA-256", 8192), new("SCRAM-SHA-512", 8192)],
            Assert.Single((await root.GetAsync<Page<ScramUser>>("users?search=OO")).Items).Credentials
        );
        (await root.DeleteAsync("users/root")).As<ChangeReceipt>();
        Assert.False(await AuthenticatesAsync("second"));

        async Task<bool> AuthenticatesAsync(string password) =>
            (await _broker.WithToken(null).As("root", password).SendAsync("users")).Status == HttpStatusCode.OK;
    }

    [Fact]
    public async Task ACLs_are_filtered_paged_and_deleted_one_by_one()
    {
        await _broker.StartAsync();
        var root = _broker.As("root");
        await root.PostAsync<ChangeReceipt>("acls", Batch("anna", "Read topic t", "All topic *", "Read group g"));
        await root.PostAsync<ChangeReceipt>("acls", Batch("*", "Read topic public"));
        await root.PostAsync<ChangeReceipt>("acls", Batch("annabel", "Read topic other"));

        await root.PostAsync<ChangeReceipt>("acls/delete", Batch("anna", "All topic *"));

        (await root.SendAsync("acls/delete", Batch("anna", "All topic *"))).AssertProblem(404, "does not exist");
        var first = await root.GetAsync<AclPage>("acls?principal=User:anna&limit=2");
        var second = await root.GetAsync<AclPage>($"acls?principal=User:anna&limit=2&pageToken={first.NextPageToken}");
        Assert.Equal(["public", "g", "t"], first.Items.Concat(second.Items).Select(static acl => acl.ResourceName));
        Assert.Equal(("acl", 3, null), (second.Authorizer, second.Total, second.NextPageToken));
        Assert.Equal(2, (await root.GetAsync<AclPage>("acls?search=ANNA&resourceType=topic")).Total);
    }

    [Fact]
    public async Task A_batch_with_one_invalid_ACL_creates_nothing()
    {
        await _broker.StartAsync();
        var root = _broker.As("root");
        var valid = Batch("anna", "Read topic t");
        (string Body, string Error)[] cases =
        [
            (Batch("anna", "Read topic t", "Read topic orders-*"), "ACL 2 is invalid. Only the literal name *"),
            (Batch("anna", "Read topic t", "Alter cluster mine"), "must be kafka-cluster"),
            (Batch("anna", "Read topic *.pii"), "Only the literal name *"),
            (Batch("anna", "Write group g"), "Operation Write does not apply to a Group"),
            (valid.Replace("}]", ""","host":"10.1.2"}]""", StringComparison.Ordinal), "Write one IP address"),
            (Batch("anna", "Read topic "), "The resource name is empty"),
            (Batch("anna", "read,write topic t"), "$.acls[0].operation"),
            (Batch("anna", "any topic t"), "$.acls[0].operation"),
            (valid.Replace("User:", "user:", StringComparison.Ordinal), "Write User:NAME"),
            (valid.Replace("}]", ""","host":"10.0.0.0/8"}]""", StringComparison.Ordinal), "Write one IP address"),
            ("""{"acls":[null]}""", "contains null"),
            (Batch("anna"), "has 0 ACLs"),
        ];

        foreach (var (body, error) in cases)
            (await root.SendAsync("acls", body)).AssertProblem(400, error);

        Assert.Equal(0, (await root.GetAsync<AclPage>("acls")).Total);
    }

    private static string Batch(string user, params string[] acls)
    {
        var items = acls.Select(static acl => acl.Split(' '))
            .Select(parts =>
                $$"""{"principal":"User:{{user}}","operation":"{{parts[0]}}","resourceType":"{{parts[1]}}","resourceName":"{{parts[2]}}"}"""
            );
        return $$"""{"acls":[{{string.Join(',', items)}}]}""";
    }

    /// <summary>Creates topic t with one record, groups g and h, and an open transaction of x.</summary>
    private async Task<ApiClient> StartWithDataAsync()
    {
        await _broker.StartAsync();
        var root = _broker.As("root");
        await root.PostAsync<ChangeReceipt>("acls", Batch("*", $"Describe {Cluster}"));
        await root.CreateAsync("t");
        await root.PostAsync<RecordReceipt>("topics/t/records", "{}");
        using var kafka = await RawClient.ConnectAsync(_broker.Server.KafkaEndpoints[0]);
        await SendAsync(ApiKey.FindCoordinator, new FindCoordinatorRequest { CoordinatorKeys = ["g"] }, 4);
        foreach (var group in (string[])["g", "h"])
            await SendAsync(
                ApiKey.OffsetCommit,
                new OffsetCommitRequest { GroupId = group, Topics = [new() { Name = "t", Partitions = [new()] }] },
                8
            );
        await SendAsync(ApiKey.FindCoordinator, TransactionRequests.Find("x"), 4);
        await SendAsync(ApiKey.InitProducerId, TransactionRequests.Init("x"), 4);
        var producer = (await root.GetAsync<Page<TransactionSummary>>("transactions")).Items[0];
        await SendAsync(
            ApiKey.AddPartitionsToTxn,
            TransactionRequests.Add("x", new(producer.ProducerId.Value, (short)producer.ProducerEpoch), "t"),
            3
        );
        return root;

        Task SendAsync(ApiKey api, IWireMessage request, short version) =>
            BrokerCluster.EventuallyAsync(async () =>
                ResponseInspector.ErrorsIn(await kafka.RoundTripAsync(api, request, version)).Length == 0
            );
    }
}
