using System.Diagnostics;
using RaftLog.LoadGenerator.Load;
using RaftLog.LoadGenerator.Systems;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.LoadGenerator.Wire;

/// <summary>A topic created for one run, and its partition leaders. Thread-safe.</summary>
internal sealed class Topic : IDisposable
{
    private const short MetadataVersion = 9;
    private const short ListOffsetsVersion = 5;
    private const short CreateTopicsVersion = 5;
    private const short DeleteTopicsVersion = 4;
    private const long LatestTimestamp = -1;
    private const int CallTimeoutMs = 30_000;
    private static readonly TimeSpan ReadyMax = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(50);

    private readonly BrokerAddress _bootstrap;
    private readonly SemaphoreSlim _looking = new(1);
    private long _lookedAt;
    private volatile BrokerAddress[] _leaders = [];

    private Topic(BrokerAddress bootstrap, string name, int partitions) =>
        (_bootstrap, Name, Partitions) = (bootstrap, name, partitions);

    internal string Name { get; }

    internal int Partitions { get; }

    /// <summary>Each partition's leader at the last metadata refresh.</summary>
    internal IReadOnlyList<BrokerAddress> Leaders => _leaders;

    /// <summary>The time from the create request until every partition had a serving leader and a full ISR.</summary>
    internal TimeSpan ReadyAfter { get; private set; }

    /// <summary>
    /// Makes a topic, with the cluster's default replication, and waits until all its replicas are in sync.
    /// </summary>
    internal static async Task<Topic> CreateAsync(string bootstrap, TopicOptions options)
    {
        var (clock, firstAttempt) = (Stopwatch.StartNew(), Stopwatch.GetTimestamp());
        var topic = new Topic(
            BrokerAddress.FirstOf(bootstrap, options.IsTls),
            $"load-{Guid.NewGuid():N}",
            options.Partitions
        );
        while (true)
        {
            // The name is unique, so an existing topic is from an attempt that failed but took effect.
            var error = topic.TryCreate(options);
            if (error is ErrorCode.None or ErrorCode.TopicAlreadyExists)
                break;
            if (Stopwatch.GetElapsedTime(firstAttempt) > ReadyMax)
                throw new TimeoutException($"The topic could not be made: {error}.");
            await Task.Delay(LookInterval);
            clock.Restart();
        }

        await topic.WaitUntilInSyncAsync();
        topic.ReadyAfter = clock.Elapsed;
        return topic;
    }

    /// <summary>Creates the topic for a workload.</summary>
    internal static Task<Topic> CreateAsync(ISystemUnderTest system, Workload workload) =>
        CreateAsync(
            system.Bootstrap,
            new TopicOptions(workload.Partitions, workload.Configs) { IsTls = system.Certificate is not null }
        );

    /// <summary>Waits until every partition's leader serves requests, and all its replicas are in the ISR.</summary>
    internal async Task WaitUntilInSyncAsync()
    {
        var clock = Stopwatch.StartNew();
        while (!Look() || !AreLeadersServing())
        {
            if (clock.Elapsed > ReadyMax)
                throw new TimeoutException("The topic's replicas did not come in sync.");
            await Task.Delay(LookInterval);
        }
    }

    /// <summary>Refreshes the partition leaders, unless another caller has just done so.</summary>
    internal async Task RefreshAsync()
    {
        await _looking.WaitAsync();
        try
        {
            if (Stopwatch.GetElapsedTime(_lookedAt) < LookInterval)
                await Task.Delay(LookInterval);
            else
                Look();
        }
        finally
        {
            _looking.Release();
        }
    }

    public void Dispose()
    {
        using (var connection = KafkaConnection.Open(_bootstrap))
        {
            var request = new DeleteTopicsRequest { TimeoutMs = CallTimeoutMs };
            request.TopicNames.Add(Name);
            connection.Call<DeleteTopicsResponse>(ApiKey.DeleteTopics, DeleteTopicsVersion, request);
        }

        _looking.Dispose();
    }

    private ErrorCode TryCreate(TopicOptions options)
    {
        using var connection = KafkaConnection.Open(_bootstrap);
        var row = new CreateTopicsRequest.CreatableTopic
        {
            Name = Name,
            NumPartitions = options.Partitions,
            ReplicationFactor = -1,
        };
        if (options.Replicas is { } replicas)
        {
            row.NumPartitions = -1;
            row.Assignments.AddRange(
                Enumerable
                    .Range(0, options.Partitions)
                    .Select(p => new CreateTopicsRequest.CreatableReplicaAssignment
                    {
                        PartitionIndex = p,
                        BrokerIds = [.. replicas],
                    })
            );
        }

        foreach (var (key, value) in options.Configs)
            row.Configs.Add(new CreateTopicsRequest.CreatableTopicConfig { Name = key, Value = value });
        var request = new CreateTopicsRequest { TimeoutMs = CallTimeoutMs };
        request.Topics.Add(row);
        var response = connection.Call<CreateTopicsResponse>(ApiKey.CreateTopics, CreateTopicsVersion, request);
        return response.Topics[0].ErrorCode;
    }

    /// <summary>
    /// Kafka names a leader before that broker has created the log. It may then reject a producer's first batch and
    /// accept the second, which reorders the records.
    /// </summary>
    private bool AreLeadersServing() =>
        Enumerable.Range(0, Partitions).GroupBy(partition => _leaders[partition]).All(led => Serves(led.Key, led));

    private bool Serves(BrokerAddress leader, IEnumerable<int> partitions)
    {
        using var connection = KafkaConnection.Open(leader);
        var topic = new ListOffsetsRequest.ListOffsetsTopic { Name = Name };
        foreach (var partition in partitions)
            topic.Partitions.Add(new() { PartitionIndex = partition, Timestamp = LatestTimestamp });
        var request = new ListOffsetsRequest { ReplicaId = -1, Topics = [topic] };
        return connection
            .Call<ListOffsetsResponse>(ApiKey.ListOffsets, ListOffsetsVersion, request)
            .Topics[0]
            .Partitions.TrueForAll(static partition => partition.ErrorCode == ErrorCode.None);
    }

    private bool Look()
    {
        using var connection = KafkaConnection.Open(_bootstrap);
        var request = new MetadataRequest
        {
            AllowAutoTopicCreation = false,
            Topics = [new MetadataRequest.Topic { Name = Name }],
        };
        var response = connection.Call<MetadataResponse>(ApiKey.Metadata, MetadataVersion, request);
        _lookedAt = Stopwatch.GetTimestamp();
        var brokers = response.Brokers.ToDictionary(
            static b => b.NodeId,
            b => _bootstrap with { Host = b.Host, Port = b.Port }
        );
        var partitions = response.Topics[0].Partitions;
        if (partitions.Count != Partitions || partitions.Any(p => !brokers.ContainsKey(p.LeaderId)))
            return false;
        var leaders = new BrokerAddress[Partitions];
        foreach (var partition in partitions)
            leaders[partition.PartitionIndex] = brokers[partition.LeaderId];
        _leaders = leaders;
        return partitions.All(static p => p.IsrNodes.Count == p.ReplicaNodes.Count);
    }
}
