using System.Diagnostics;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Tests.CoordinatorRuntime.Transactions;
using RaftLog.Server.Tests.KafkaApi.Handlers.Admin;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Security.Authorization;

/// <summary>
/// Sends each request of the <see cref="AccessTable"/> as a separate user. It must be denied if any permission is
/// missing, and succeed with exactly the listed permissions. The same table holds for Apache Kafka.
/// </summary>
public sealed class AccessTableTests
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(20);

    [Fact]
    public async Task Every_request_needs_its_permissions_and_no_others()
    {
        await using var broker = await SecuredBroker.StartAsync();

        await AssertHoldsAsync(broker, isKafka: false);
    }

    [Fact]
    [Slow(SlowBecause.Processes)]
    public async Task The_table_holds_for_Apache_Kafka()
    {
        await using var broker = await SecuredBroker.StartKafkaAsync();

        await AssertHoldsAsync(broker, isKafka: true);
    }

    [Fact]
    public async Task Every_permission_that_an_API_asks_for_is_in_the_table()
    {
        await using var broker = await TestBroker.StartAsync();
        var asked = broker.Connections.Apis.All.SelectMany(static api => api.Checks.Select(check => (api.Key, check)));
        var tried = AccessTable.Cases.SelectMany(static row => row.Needs.Select(need => (row.Api, need.Check)));

        Assert.Empty(asked.Except(tried));
        Assert.Empty(tried.Except(asked));
    }

    private static async Task AssertHoldsAsync(SecuredBroker broker, bool isKafka)
    {
        using var admin = await broker.ConnectAsync();
        var ids = await PrepareAsync(admin);
        var users = new Queue<string>(SecuredBroker.Users);
        var differences = new List<string>();
        foreach (var row in AccessTable.Cases)
        {
            foreach (var missing in row.Needs)
            {
                var seen = await TryAsync(
                    broker,
                    admin,
                    row,
                    users.Dequeue(),
                    ids,
                    row.Needs.Where(need => need != missing),
                    missing.Without
                );
                if (seen != missing.Without)
                    differences.Add(
                        $"{row} without {missing.Check.Operation} on {missing.Check.Resource}: '{seen}', not '{missing.Without}'"
                    );
            }

            var works = isKafka ? row.WorksInKafka ?? row.Works : row.Works;
            var outcome = await TryAsync(broker, admin, row, users.Dequeue(), ids, row.Needs, works);
            if (outcome != works)
                differences.Add($"{row} with all permissions: '{outcome}', not '{works}'");
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }

    /// <summary>Makes the topics, a group that has committed, and an ongoing transaction.</summary>
    private static async Task<Func<string, Guid>> PrepareAsync(RawClient admin)
    {
        var topics = AdminRequests.Create([
            .. AccessTable.Doomed.Append(AccessTable.Topic).Select(static name => AdminRequests.Topic(name)),
        ]);
        var created = (CreateTopicsResponse)await admin.RoundTripAsync(ApiKey.CreateTopics, topics, 7);
        Assert.Empty(ResponseInspector.ErrorsIn(created));
        await UntilAsync(
            () =>
                admin.RoundTripAsync(
                    ApiKey.FindCoordinator,
                    new FindCoordinatorRequest { CoordinatorKeys = [AccessTable.Group] },
                    4
                ),
            ""
        );
        await UntilAsync(() => admin.RoundTripAsync(ApiKey.OffsetCommit, AccessTable.Commit(AccessTable.Group), 8), "");
        await UntilAsync(
            () => admin.RoundTripAsync(ApiKey.FindCoordinator, TransactionRequests.Find(TransactionAccess.Ongoing), 4),
            ""
        );
        InitProducerIdResponse given = new();
        await UntilAsync(
            async () =>
                given = (InitProducerIdResponse)
                    await admin.RoundTripAsync(
                        ApiKey.InitProducerId,
                        TransactionRequests.Init(TransactionAccess.Ongoing),
                        4
                    ),
            ""
        );
        var add = TransactionRequests.Add(
            TransactionAccess.Ongoing,
            new(given.ProducerId, given.ProducerEpoch),
            AccessTable.Topic
        );
        await UntilAsync(() => admin.RoundTripAsync(ApiKey.AddPartitionsToTxn, add, 3), "");
        return name => created.Topics.Single(topic => topic.Name == name).TopicId;
    }

    /// <summary>
    /// Returns the result for a user with these permissions. In Kafka, ACLs take a moment to propagate.
    /// </summary>
    private static async Task<string> TryAsync(
        SecuredBroker broker,
        RawClient admin,
        AccessCase row,
        string user,
        Func<string, Guid> ids,
        IEnumerable<AccessNeed> needs,
        string expected
    )
    {
        var rules = needs
            .Select(need => new CreateAclsRequest.AclCreation
            {
                ResourceType = (sbyte)need.Check.Resource,
                ResourceName = need.Name,
                Principal = $"User:{user}",
                Host = "*",
                Operation = (sbyte)need.Check.Operation,
                PermissionType = (sbyte)AclPermission.Allow,
            })
            .ToList();
        if (rules.Count > 0)
            Assert.Empty(
                ResponseInspector.ErrorsIn(
                    await admin.RoundTripAsync(ApiKey.CreateAcls, new CreateAclsRequest { Creations = rules }, 3)
                )
            );
        using var client = await broker.ConnectAsync(user);
        return await UntilAsync(
            async () =>
            {
                await row.Prepare(client, ids);
                return await client.RoundTripAsync(row.Api, row.Request(ids), row.Version);
            },
            expected,
            row.See
        );
    }

    private static async Task<string> UntilAsync(
        Func<Task<IWireMessage>> ask,
        string expected,
        Func<IWireMessage, string>? see = null
    )
    {
        var began = Stopwatch.GetTimestamp();
        while (true)
        {
            var seen = (see ?? ResponseInspector.ErrorsIn)(
                await ask().WaitAsync(WaitTimeout, TestContext.Current.CancellationToken)
            );
            if (seen == expected || Stopwatch.GetElapsedTime(began) > WaitTimeout)
                return seen;
        }
    }
}
