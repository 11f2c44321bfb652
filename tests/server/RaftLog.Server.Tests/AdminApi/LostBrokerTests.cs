using Microsoft.Extensions.Time.Testing;
using RaftLog.Admin.Models;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.AdminApi;
using RaftLog.Server.AdminApi.FanOut;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.Observability;
using RaftLog.Server.Tests.CoordinatorRuntime.Transactions;
using RaftLog.Server.Tests.KafkaApi.Handlers.Admin;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.AdminApi;

/// <summary>Brokers that are down, hang, or do not support the API.</summary>
[Slow(SlowBecause.RealTime)]
public sealed class LostBrokerTests
{
    [Fact]
    public async Task A_share_groups_lag_is_unknown_while_a_partition_has_no_leader()
    {
        await using var cluster = await BrokerCluster.FormedAsync(3);
        using var api = new ApiClient(cluster[1]);
        await using var kafka = new TransactionCluster(cluster);
        await api.CreateAsync("safe", replicas: 3);
        await kafka.CreateAsync("lost", 3);
        await kafka.RoundTripAsync<FindCoordinatorResponse>(
            new FindCoordinatorRequest { CoordinatorKeys = ["workers"] },
            4
        );
        var start = new AlterShareGroupOffsetsRequest
        {
            GroupId = "workers",
            Topics =
            [
                new() { TopicName = "safe", Partitions = [new()] },
                new() { TopicName = "lost", Partitions = [new()] },
            ],
        };
        await kafka.RoundTripAsync<AlterShareGroupOffsetsResponse>(start, 0, static response =>
            response.ErrorCode == ErrorCode.None
            && response.Responses.All(static topic => topic.Partitions[0].ErrorCode == ErrorCode.None)
        );
        await api.UntilAsync<GroupDetail>("groups/workers", static group => group is { Lag: 0, Positions.Count: 2 });

        await cluster.KillAsync(3);

        var partial = await api.UntilAsync<GroupDetail>(
            "groups/workers",
            static group => group.Positions is [{ EndOffset: null, Queue: null }, { Lag: 0 }],
            isWhole: false
        );
        Assert.Equal((null, null), (partial.Lag, partial.Positions[0].Lag));
    }

    [Fact]
    public async Task The_group_list_reports_stale_metadata_that_lacks_the_offsets_topic()
    {
        await using var cluster = await BrokerCluster.FormedAsync(3);
        using var api = new ApiClient(cluster[1]);

        await cluster.KillAsync(2);
        await cluster.KillAsync(3);

        var stale = new Gap(null, "Broker 1 cannot reach a controller, so this list may be stale.");
        await api.UntilAsync<Page<GroupSummary>>("groups", page => page.Missing.Contains(stale), isWhole: false);
    }

    [Fact]
    public async Task Responses_omit_a_lost_broker_and_report_the_omission()
    {
        await using var cluster = await BrokerCluster.FormedAsync(3);
        using var api = new ApiClient(cluster[1]);
        await api.CreateAsync("safe", partitions: 3, replicas: 3);
        await using var kafka = new TransactionCluster(cluster);
        await kafka.CreateAsync("lost", 3);
        await api.GetAsync<RecordPage>("topics/lost/records");
        await BrokerCluster.EventuallyAsync(async () =>
        {
            // Another broker may have won the first election, and leadership does not return automatically.
            await kafka.RoundTripAsync<ElectLeadersResponse>(AdminRequests.Elect(0, "safe", 0, 1, 2), 2, static _ =>
                true
            );
            return (await api.GetAsync<TopicDetail>("topics/safe")).Partitions.Any(static partition =>
                partition.Leader == 3
            );
        });

        await cluster.KillAsync(3);

        var overview = await api.UntilAsync<Overview>(
            "overview",
            static o =>
                o.Problems.Select(static p => p.Code).SequenceEqual(["brokerDown", "leaderless", "underReplicated"])
                && o.Counts is { Leaderless: 1, BrokersUp: 2 },
            isWhole: false
        );
        Assert.Equal(ClusterHealth.Critical, overview.Health);
        Assert.Equal("1 partition has no leader, and cannot be written or read: lost-0.", overview.Problems[1].Message);
        Assert.EndsWith("raftlog explain partition lost-0", overview.Problems[1].Advice, StringComparison.Ordinal);
        Assert.Matches(@"raftlog explain partition \S+-\d+$", overview.Problems[2].Advice);
        await api.UntilAsync<Overview>(
            "overview",
            static o => o.Missing.Contains(new(3, "Broker 3 is down.")),
            isWhole: false
        );

        var why = await api.UntilAsync<Explanation<ReplicaLook>>(
            "explain/partitions/lost/0?watchMs=100",
            static seen => seen.Causes.Any(static cause => cause is { Code: "brokerDown", Broker: 3 }),
            isWhole: false
        );
        Assert.Contains(
            (overview.Problems[0].Message, overview.Problems[0].Advice),
            why.Causes.Select(static cause => (cause.Message, cause.Advice))
        );

        var topics = await api.UntilAsync<Page<TopicSummary>>(
            "topics",
            static page => page.Items[1] is { UnderReplicated: 3, Records: 0 },
            isWhole: false
        );
        Assert.Equal(("lost", null, 1), (topics.Items[0].Name, topics.Items[0].Bytes, topics.Items[0].Leaderless));
        var replica = (await api.SettledAsync("topics/safe"))
            .As<TopicDetail>()
            .Partitions[0]
            .Replicas.Single(static each => each.Broker == 3);
        Assert.Equal((ReplicaCondition.Offline, null), (replica.State, replica.EndOffset));
        (await api.SendAsync("topics/lost/records")).AssertProblem(503, "There is no leader for lost-0");
        (await api.SendAsync("topics/lost/records", "{}")).AssertProblem(503, "There is no leader for lost-0");
        await api.UntilAsync<Page<ClusterEvent>>(
            "events?limit=1000",
            static page =>
                page.Items.Any(static e => e is { Kind: BrokerEventKind.Election, Topic: "safe" })
                && page.Items.Any(static e => e.Message.StartsWith("Broker 3 is fenced", StringComparison.Ordinal)),
            isWhole: false
        );
    }

    [Fact]
    public async Task DescribeTopicPartitions_shows_a_lost_majority_without_a_controller()
    {
        await using var cluster = await BrokerCluster.FormedAsync(3);
        await using var kafka = new TransactionCluster(cluster);
        await cluster.CreateAsync("led-here", 1, 2, 3);
        await cluster.CreateAsync("led-there", 2, 3, 1);

        await Task.WhenAll(cluster.KillAsync(2), cluster.KillAsync(3));

        await BrokerCluster.EventuallyAsync(async () =>
            (
                await kafka.RoundTripAsync<DescribeTopicPartitionsResponse>(
                    new DescribeTopicPartitionsRequest(),
                    0,
                    static _ => true
                )
            ).Topics.Count(static topic => topic.Partitions is [{ LeaderId: -1, IsrNodes: [1] }]) == 2
        );
    }

    [Theory]
    [InlineData("", ErrorCode.None, false)]
    [InlineData("{\"later\":1}", ErrorCode.None, true)]
    [InlineData("null", ErrorCode.InvalidRequest, false)]
    [InlineData("{", ErrorCode.InvalidRequest, false)]
    public async Task DescribeCluster_adds_the_status_only_for_a_valid_query(
        string query,
        ErrorCode error,
        bool hasStatus
    )
    {
        await using var cluster = await BrokerCluster.FormedAsync(1);
        await using var kafka = new TransactionCluster(cluster);

        var response = await kafka.RoundTripAsync<DescribeClusterResponse>(
            new DescribeClusterRequest { RaftLogStatusQuery = query },
            0,
            static _ => true
        );

        Assert.Equal((error, hasStatus), (response.ErrorCode, !response.RaftLogStatus.IsEmpty));
    }

    [Fact]
    public async Task A_request_to_a_hung_broker_times_out()
    {
        var time = new FakeTimeProvider();
        var calls = new PeerCallDispatcher();
        calls.Register(PeerCallKind.Report, static (_, _, _) =>
            new(new TaskCompletionSource<ReadOnlyMemory<byte>>().Task)
        );

        var asking = AskAsync(calls, time);
        time.Advance(TimeSpan.FromSeconds(2));

        Assert.Equal(
            "Broker 2 did not respond: the request timed out after 2 s.",
            (await Assert.ThrowsAsync<ApiException>(() => asking)).Message
        );
    }

    [Fact]
    public async Task A_broker_of_the_previous_release_is_reported_as_such()
    {
        var problem = await Assert.ThrowsAsync<ApiException>(() =>
            AskAsync(new PeerCallDispatcher(), new FakeTimeProvider())
        );

        Assert.Equal(503, problem.Status);
        Assert.Matches(
            "^Broker 2 did not respond: .* starting, or running a release without this API.$",
            problem.Message
        );
    }

    [Fact]
    public void An_election_storm_evicts_only_election_events()
    {
        var history = new RecentHistory(new FakeTimeProvider());
        history.Add(
            new BrokerEvent(BrokerEventKind.Storage, Microsoft.Extensions.Logging.LogLevel.Error) { Text = "why" }
        );

        for (var term = 2; term < 1000; term++)
            history.Elected(new RaftGroupId(Guid.Empty, 0), new Term(term));

        var kept = history.List();
        Assert.Equal(
            (RecentHistory.PerKindMax + 1, 999),
            (kept.Count, kept.Max(static each => each.Election?.Term.Value))
        );
        Assert.Contains(kept, static each => each.Text == "why");
    }

    private static Task<ReadOnlyMemory<byte>> AskAsync(PeerCallDispatcher other, TimeProvider time) =>
        new AdminPeerCall(
            PeerCallKind.Report,
            static _ => throw new InvalidOperationException("Another broker is asked."),
            new NodeId(1),
            new OnePeer(other),
            time
        ).SendAsync(new NodeId(2), default, TimeSpan.FromSeconds(2), TestContext.Current.CancellationToken);

    private sealed class OnePeer(PeerCallDispatcher calls) : IPeerCalls
    {
        public TimeProvider Time => TimeProvider.System;

        public async Task<ReadOnlyMemory<byte>> CallUntilAsync(
            NodeId to,
            byte kind,
            ReadOnlyMemory<byte> request,
            CancellationToken deadline
        ) =>
            await calls.HandleAsync(
                new PeerIdentity(new NodeId(1), Guid.Empty, Guid.Empty, null),
                kind,
                request,
                deadline
            );
    }
}
