using RaftLog.Configs;
using RaftLog.Coordination.Transactions;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Tests.CoordinatorRuntime.Transactions;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.AdminApi;

/// <summary>Three healthy brokers shared by tests. Each test uses its own topics and groups.</summary>
public sealed class SharedCluster : IAsyncLifetime
{
    internal const string Name = "a cluster for the admin API";

    private readonly List<ApiClient> _clients = [];

    internal TransactionCluster Kafka { get; } = new(new BrokerCluster(3) { IsSteady = true });

    /// <summary>The items of each broker's <c>mirrorSources</c>: names and bootstrap servers.</summary>
    internal Dictionary<string, string> MirrorSources { get; } = [];

    /// <summary>Each broker's API.</summary>
    internal IReadOnlyList<ApiClient> All => _clients;

    internal ApiClient Api => _clients[0];

    public async ValueTask InitializeAsync()
    {
        await Task.WhenAll(
            Enumerable
                .Range(1, 3)
                .Select(id => Kafka.Nodes.StartAsync(id, options =>
                    {
                        options.SchemaRegistry.Port = 0;
                        options.Groups[BrokerConfigs.OffsetsTopicNumPartitions] = "3";
                        options.Groups["group.initial.rebalance.delay.ms"] = "0";
                        options.Transactions[BrokerConfigs.TransactionStateLogNumPartitions] = "1";
                        options.Transactions[BrokerConfigs.TransactionMaxTimeoutMs] = $"{TransactionRequests.LongMs}";
                        foreach (var (name, servers) in MirrorSources)
                            options.MirrorSources.Add(new() { Name = name, BootstrapServers = servers });
                    }))
        );
        await BrokerCluster.EventuallyAsync(() =>
            Kafka.Nodes.Brokers.All(static broker =>
                broker.Member.Metadata.Image.Brokers.Values.Count(static each => !each.IsFenced) == 3
            )
        );
        _clients.AddRange(Kafka.Nodes.Brokers.Select(static broker => new ApiClient(broker)));
    }

    internal async Task RegisterAsync(string subject, string schema)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var response = await http.PostAsJsonAsync(
            $"{Kafka.Nodes.Brokers.First().SchemaRegistryUrl}/subjects/{subject}/versions",
            new { schema }
        );
        response.EnsureSuccessStatusCode();
    }

    public async ValueTask DisposeAsync()
    {
        _clients.ForEach(static client => client.Dispose());
        await Kafka.DisposeAsync();
    }

    /// <summary>Creates a topic, and waits until every broker sees it.</summary>
    internal async Task CreateAsync(string topic, int partitions = 1, int replicas = 1)
    {
        await Api.CreateAsync(topic, partitions, replicas);
        await BrokerCluster.EventuallyAsync(() =>
            Kafka.Nodes.Brokers.All(broker => broker.Member.Metadata.Image.TopicsByName.ContainsKey(topic))
        );
    }

    internal async Task ProduceAsync(string topic, int partition, byte[] batch) =>
        Assert.Equal(
            ErrorCode.None,
            await Kafka.ErrorAsync<ProduceResponse>(Batches.Produce(topic, partition, batch), 9)
        );

    internal async Task<ProducerIdentity> InitProducerAsync(string transactionalId)
    {
        await Kafka.RoundTripAsync<FindCoordinatorResponse>(TransactionRequests.Find(transactionalId), 4);
        var response = await Kafka.RoundTripAsync<InitProducerIdResponse>(TransactionRequests.Init(transactionalId), 4);
        return new(response.ProducerId, response.ProducerEpoch);
    }

    /// <summary>Commits these offsets for a group, starting at partition 0.</summary>
    internal async Task CommitAsync(string group, string topic, params long[] offsets)
    {
        await Kafka.RoundTripAsync<FindCoordinatorResponse>(
            new FindCoordinatorRequest { CoordinatorKeys = [group] },
            4
        );
        var rows = offsets.Select(
            static (offset, partition) =>
                new OffsetCommitRequest.Partition { PartitionIndex = partition, CommittedOffset = offset }
        );
        var commit = new OffsetCommitRequest
        {
            GroupId = group,
            Topics = [new() { Name = topic, Partitions = [.. rows] }],
        };
        Assert.Equal(ErrorCode.None, await Kafka.ErrorAsync<OffsetCommitResponse>(commit, 8));
    }
}

[CollectionDefinition(SharedCluster.Name)]
public sealed class SharedClusterTests : ICollectionFixture<SharedCluster>;
