using System.Globalization;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.ClusterSimulator.Tests;

/// <summary>
/// Group coordinators in a cluster: state after a leadership change, and lag metrics for partitions on other brokers.
/// </summary>
public sealed class GroupCoordinatorTests
{
    private const string Group = "g";
    private const short CommitVersion = 8;
    private const short FetchVersion = 8;

    [Fact]
    public Task A_commit_that_reached_no_majority_is_refused_and_forgotten_with_the_leadership() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            await cluster.CreateAsync("orders", 1);
            await CommitAtCoordinatorAsync(cluster, 1);
            var before = await CoordinatorAsync(cluster);

            cluster.Network.Isolate(before, [.. Others(before)]);
            var rejected = CommitAsync(cluster[before], 2);
            Assert.Equal((ErrorCode.None, 1), await FetchAtCoordinatorAsync(cluster, except: before));
            await CommitAtCoordinatorAsync(cluster, 3, except: before);
            cluster.Network.Heal();

            Assert.NotEqual(ErrorCode.None, await rejected.WithTimeoutAsync());
            Assert.Equal((ErrorCode.None, 3), await FetchAsync(cluster[before]));
            Assert.Equal((ErrorCode.None, 3), await FetchAtCoordinatorAsync(cluster));
        });

    [Fact]
    public Task OffsetFetch_succeeds_at_every_broker_while_the_coordinator_moves() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            await cluster.CreateAsync("orders", 1);
            await CommitAtCoordinatorAsync(cluster, 1);
            var before = await CoordinatorAsync(cluster);

            var drain = cluster[before].Node.Host.DrainAsync(WaitTimeout);
            var isLastRound = false;
            while (!isLastRound)
            {
                isLastRound = drain.IsCompleted;
                foreach (var broker in cluster.Brokers)
                    Assert.Equal((ErrorCode.None, 1), await FetchAsync(broker));
            }

            Assert.Equal(0, await drain);
            Assert.Equal(ErrorCode.NotCoordinator, await CommitAsync(cluster[before], 2));
        });

    [Theory]
    [InlineData("librdkafka", ErrorCode.RequestTimedOut)]
    [InlineData("apache-kafka-java", ErrorCode.NotCoordinator)]
    public Task Without_a_coordinator_OffsetFetch_gets_an_error_that_its_client_retries(
        string software,
        ErrorCode expected
    ) =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            await cluster.CreateAsync("orders", 1);
            await CommitAtCoordinatorAsync(cluster, 1);
            var asked = Others(await CoordinatorAsync(cluster)).First();
            using var client = cluster[asked].Connect();
            await client.RoundTripAsync<ApiVersionsRequest, ApiVersionsResponse>(
                new() { ClientSoftwareName = software, ClientSoftwareVersion = "1" },
                3
            );

            cluster.Network.Isolate(asked, [.. Others(asked)]);

            Assert.Equal((expected, -1), await FetchAsync(client));
        });

    [Fact]
    public Task An_isolated_coordinator_returns_no_offsets_though_it_has_not_stepped_down() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            await cluster.CreateAsync("orders", 1);
            await CommitAtCoordinatorAsync(cluster, 1);
            var before = await CoordinatorAsync(cluster);
            using var client = cluster[before].Connect();

            // The coordinator steps down after an election timeout. The request arrives well before that.
            cluster.Network.Isolate(before, [.. Others(before)]);

            Assert.Equal(ErrorCode.NotCoordinator, (await FetchAsync(client)).Error);
        });

    [Fact]
    public Task The_next_coordinator_has_everything_that_was_committed_and_the_one_before_loads_it_again() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            await cluster.CreateAsync("orders", 1);
            for (var round = 1; round <= 3; round++)
            {
                Assert.Equal(round == 1 ? -1 : (round - 1) * 10, (await FetchAtCoordinatorAsync(cluster)).Position);
                for (var i = 1; i <= 10; i++)
                    await CommitAtCoordinatorAsync(cluster, ((round - 1) * 10) + i);

                var coordinator = await CoordinatorAsync(cluster);
                cluster.Kill(coordinator);
                Assert.Equal((ErrorCode.None, round * 10), await FetchAtCoordinatorAsync(cluster, except: coordinator));
                await cluster.StartAsync(coordinator);
            }
        });

    [Fact]
    public Task Lag_is_shown_by_the_coordinator_for_every_partition_regardless_of_its_leader() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3, hasLongTimeouts: true);
            for (var i = 0; i < 6; i++)
                await cluster.CreateAsync(Name(i), (i % 3) + 1);
            var coordinator = await CoordinatorAsync(cluster);
            for (var i = 0; i < 6; i++)
            {
                await ProduceAsync(cluster, Name(i), records: 10);
                Assert.Equal(ErrorCode.None, await CommitAsync(cluster[coordinator], i, Name(i)));
            }

            var series = new Dictionary<string, string>();
            await EventuallyAsync(async () => (series = await LagsAsync(cluster[coordinator])).Count == 6);
            for (var i = 0; i < 6; i++)
                Assert.Equal(
                    (10 - i).ToString(CultureInfo.InvariantCulture),
                    series[$"raftlog_group_lag{{group=\"{Group}\",topic=\"{Name(i)}\",partition=\"0\"}}"]
                );
            foreach (var other in Others(coordinator))
                Assert.Empty(await LagsAsync(cluster[other]));

            // Each broker leads two partitions. Lag is shown for reachable leaders; a busy broker may miss one scrape.
            cluster.Network.Isolate(Others(coordinator)[0], coordinator);
            await EventuallyAsync(async () => (await LagsAsync(cluster[coordinator])).Count >= 4);
        });

    private static string Name(int number) => $"topic-{number}";

    private static int[] Others(int node) => [.. new[] { 1, 2, 3 }.Where(other => other != node)];

    /// <summary>Returns the group's coordinator, once that broker confirms the role and has loaded the group.</summary>
    private static async Task<int> CoordinatorAsync(ScenarioCluster cluster, int except = 0)
    {
        var coordinator = 0;
        await EventuallyAsync(async () =>
        {
            foreach (var broker in cluster.Brokers.Where(b => b.Member.Metadata.SelfId.Value != except))
            {
                var response = await AskAsync<FindCoordinatorRequest, FindCoordinatorResponse>(
                    broker,
                    new FindCoordinatorRequest { CoordinatorKeys = [Group] },
                    4
                );
                var node = response.Coordinators[0] is { ErrorCode: ErrorCode.None } row ? row.NodeId : 0;
                if (node == 0 || node == except)
                    continue;
                if (!cluster.Brokers.Any(b => b.Member.Metadata.SelfId.Value == node))
                    continue;
                if ((await FetchAsync(cluster[node])).Error != ErrorCode.None)
                    continue;
                coordinator = node;
                return true;
            }

            return false;
        });
        return coordinator;
    }

    private static async Task CommitAtCoordinatorAsync(ScenarioCluster cluster, long position, int except = 0) =>
        Assert.Equal(
            ErrorCode.None,
            await AskCoordinatorAsync(cluster, broker => CommitAsync(broker, position), static error => error, except)
        );

    private static Task<(ErrorCode Error, long Position)> FetchAtCoordinatorAsync(
        ScenarioCluster cluster,
        int except = 0
    ) => AskCoordinatorAsync(cluster, FetchAsync, static response => response.Error, except);

    /// <summary>
    /// Retries as clients do: the coordinator may change before the request arrives.
    /// </summary>
    private static async Task<TAnswer> AskCoordinatorAsync<TAnswer>(
        ScenarioCluster cluster,
        Func<ScenarioBroker, Task<TAnswer>> askAsync,
        Func<TAnswer, ErrorCode> errorOf,
        int except = 0
    )
    {
        while (true)
        {
            var response = await askAsync(cluster[await CoordinatorAsync(cluster, except)]);
            if (
                errorOf(response)
                is not (
                    ErrorCode.NotCoordinator
                    or ErrorCode.CoordinatorLoadInProgress
                    or ErrorCode.CoordinatorNotAvailable
                )
            )
                return response;
        }
    }

    private static async Task<TResponse> AskAsync<TRequest, TResponse>(
        ScenarioBroker broker,
        TRequest request,
        short version
    )
        where TRequest : class, IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse>
    {
        using var client = broker.Connect();
        return await client.RoundTripAsync<TRequest, TResponse>(request, version);
    }

    private static async Task<ErrorCode> CommitAsync(ScenarioBroker broker, long position, string topic = "orders")
    {
        var response = await AskAsync<OffsetCommitRequest, OffsetCommitResponse>(
            broker,
            new OffsetCommitRequest
            {
                GroupId = Group,
                GenerationIdOrMemberEpoch = -1,
                Topics =
                [
                    new() { Name = topic, Partitions = [new() { PartitionIndex = 0, CommittedOffset = position }] },
                ],
            },
            CommitVersion
        );
        return response.Topics[0].Partitions[0].ErrorCode;
    }

    private static async Task<(ErrorCode Error, long Position)> FetchAsync(ScenarioBroker broker)
    {
        using var client = broker.Connect();
        return await FetchAsync(client);
    }

    private static async Task<(ErrorCode Error, long Position)> FetchAsync(RawClient client)
    {
        var response = await client.RoundTripAsync<OffsetFetchRequest, OffsetFetchResponse>(
            new OffsetFetchRequest
            {
                Groups = [new() { GroupId = Group, Topics = [new() { Name = "orders", PartitionIndexes = [0] }] }],
            },
            FetchVersion
        );
        return response.Groups[0] is { ErrorCode: ErrorCode.None } row
            ? (ErrorCode.None, row.Topics[0].Partitions[0].CommittedOffset)
            : (response.Groups[0].ErrorCode, -1);
    }

    private static async Task ProduceAsync(ScenarioCluster cluster, string topic, int records)
    {
        var leader = cluster[cluster.Image(1).TopicsByName[topic].Partitions[0].Leader.Value];
        using var client = leader.Connect();
        var response = await client.RoundTripAsync<ProduceRequest, ProduceResponse>(
            Batches.Produce(topic, 0, BatchOf([.. Enumerable.Range(0, records).Select(static i => $"v{i}")])),
            9
        );
        Assert.Equal(ErrorCode.None, response.Only().ErrorCode);
    }

    private static async Task<Dictionary<string, string>> LagsAsync(ScenarioBroker broker)
    {
        var (_, text) = await broker.GetAsync("/metrics");
        return text.Split('\n')
            .Where(static line => line.StartsWith("raftlog_group_lag{", StringComparison.Ordinal))
            .ToDictionary(
                static line => line[..line.LastIndexOf(' ')],
                static line => line[(line.LastIndexOf(' ') + 1)..]
            );
    }
}
