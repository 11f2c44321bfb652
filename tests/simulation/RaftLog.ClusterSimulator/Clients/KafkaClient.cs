using RaftLog.ClusterSimulator.Brokers;
using RaftLog.ClusterSimulator.Runtime;

namespace RaftLog.ClusterSimulator.Clients;

/// <summary>
/// One run of a client program: its connections, and its cached leaders and coordinators. Like a real client, it learns
/// about the cluster only from responses.
/// </summary>
internal sealed class KafkaClient(SimulatedCluster cluster, string name)
{
    private readonly Dictionary<(int Broker, string Purpose), KafkaConnection> _connections = [];
    private readonly Dictionary<TopicPartition, int> _leaders = [];
    private readonly Dictionary<Coordinator, int> _coordinators = [];

    internal SimulatedCluster Cluster => cluster;

    internal World World => cluster.World;

    internal string Name => name;

    internal int Host { get; } = cluster.NewClientHost();

    internal SimulatedProcess Time { get; } = new(cluster.World);

    /// <summary>The name that each new connection reports in ApiVersions; null sends no such request.</summary>
    internal string? Software { get; set; }

    internal TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(8);

    /// <summary>The age of the timestamps of the records that this client writes.</summary>
    internal TimeSpan RecordAge { get; init; }

    /// <summary>The number of requests that got no response, and may therefore still be on their way.</summary>
    internal int UnansweredRequests { get; private set; }

    /// <summary>Completes when the application's own work, such as a database query, can continue.</summary>
    internal Task Unblocked { get; set; } = Task.CompletedTask;

    /// <summary>The latest error, which explains a stall.</summary>
    internal string LastError { get; private set; } = "no error";

    /// <summary>Sends a request once. Returns null if no response arrives.</summary>
    /// <remarks>Each purpose has its own connection, because a waiting request holds up the later ones.</remarks>
    internal async Task<TResponse?> SendAsync<TResponse>(
        int broker,
        IWireMessage request,
        short version,
        string purpose = ""
    )
        where TResponse : class, IKafkaMessage<TResponse>
    {
        if (_connections.GetValueOrDefault((broker, purpose)) is not { IsClosed: false } connection)
        {
            _connections[(broker, purpose)] = connection = new KafkaConnection(this, broker);
            if (Software is not null)
                _ = connection.SendAsync(
                    ApiKey.ApiVersions,
                    3,
                    new ApiVersionsRequest { ClientSoftwareName = Software, ClientSoftwareVersion = "1" },
                    RequestTimeout
                );
        }

        var timeout = TResponse.Api is ApiKey.JoinGroup or ApiKey.ElectLeaders ? 4 * RequestTimeout : RequestTimeout;
        var response = (TResponse?)await connection.SendAsync(TResponse.Api, version, request, timeout);
        if (response is null)
            UnansweredRequests++;
        if (response.Error() is not ErrorCode.None and var error)
            World.Note($"{name}: {LastError = $"{TResponse.Api} to broker {broker} got {error}"}");
        return response;
    }

    /// <summary>Sends a request to any broker, and repeats it after retriable errors.</summary>
    internal Task<TResponse> CallAnyAsync<TResponse>(IWireMessage request, short version)
        where TResponse : class, IKafkaMessage<TResponse> =>
        RetryAsync(() => SendAsync<TResponse>(AnyBroker(), request, version));

    /// <summary>Sends a request to the partition's leader, and repeats it after retriable errors.</summary>
    internal Task<TResponse> CallAsync<TResponse>(TopicPartition partition, IWireMessage request, short version)
        where TResponse : class, IKafkaMessage<TResponse> =>
        RetryAsync(() => SendAsync<TResponse>(partition, request, version));

    /// <summary>Sends a request to a coordinator, and repeats it after retriable errors.</summary>
    internal Task<TResponse> CallAsync<TResponse>(Coordinator coordinator, IWireMessage request, short version)
        where TResponse : class, IKafkaMessage<TResponse> =>
        RetryAsync(() => SendAsync<TResponse>(coordinator, request, version));

    /// <summary>Sends a request to the partition's leader once. Returns null if none is known or responds.</summary>
    internal async Task<TResponse?> SendAsync<TResponse>(TopicPartition partition, IWireMessage request, short version)
        where TResponse : class, IKafkaMessage<TResponse>
    {
        if (await FindLeaderAsync(partition) is not { } leader)
            return null;
        var response = await SendAsync<TResponse>(leader, request, version, $"{TResponse.Api} {partition}");
        if (response.Error().RefreshesMetadata())
            ForgetLeader(partition);
        return response;
    }

    /// <summary>Sends a request to a coordinator once. Returns null if none is known or responds.</summary>
    internal async Task<TResponse?> SendAsync<TResponse>(Coordinator coordinator, IWireMessage request, short version)
        where TResponse : class, IKafkaMessage<TResponse>
    {
        if (!_coordinators.TryGetValue(coordinator, out var broker))
        {
            var found = await SendAsync<FindCoordinatorResponse>(
                AnyBroker(),
                coordinator.Lookup,
                Coordinator.LookupVersion
            );
            if (found is not { ErrorCode: ErrorCode.None })
                return null;
            _coordinators[coordinator] = broker = found.NodeId;
        }

        var response = await SendAsync<TResponse>(broker, request, version, $"{coordinator}");
        if (
            response.Error()
            is ErrorCode.NetworkException
                or ErrorCode.NotCoordinator
                or ErrorCode.CoordinatorNotAvailable
        )
            _coordinators.Remove(coordinator);
        return response;
    }

    internal async ValueTask<int?> FindLeaderAsync(TopicPartition partition)
    {
        if (!_leaders.ContainsKey(partition))
            await TryDescribeAsync(partition.Topic);
        return _leaders.TryGetValue(partition, out var leader) ? leader : null;
    }

    internal void ForgetLeader(TopicPartition partition) => _leaders.Remove(partition);

    internal async Task<MetadataResponse.Topic> DescribeAsync(string topic) =>
        (await RetryAsync(() => TryDescribeAsync(topic))).Topics[0];

    internal Task BackOffAsync() => Time.DelayAsync(World.RandomTime(20, 200));

    internal void Pause(TimeSpan duration)
    {
        Time.PausedUntil = World.Now + duration;
        cluster.Network.Stall(Network.AnyHost, Host, duration);
    }

    internal void Disconnect()
    {
        foreach (var connection in _connections.Values)
            connection.Close();
    }

    /// <summary>Kills the program: none of its tasks resumes.</summary>
    internal void Kill()
    {
        Time.HasEnded = true;
        Disconnect();
    }

    private int AnyBroker() => World.Pick(cluster.Machines).Id;

    private async Task<MetadataResponse?> TryDescribeAsync(string topic)
    {
        var request = new MetadataRequest { Topics = [new() { Name = topic }], AllowAutoTopicCreation = false };
        var response = await SendAsync<MetadataResponse>(AnyBroker(), request, 12);
        foreach (var partition in response?.Topics[0].Partitions.Where(static p => p.LeaderId >= 0) ?? [])
            _leaders[new(topic, partition.PartitionIndex)] = partition.LeaderId;
        return response;
    }

    private async Task<TResponse> RetryAsync<TResponse>(Func<Task<TResponse?>> send)
        where TResponse : class, IWireMessage
    {
        while (true)
        {
            if (await send() is { } response && !response.Error().IsRetriable())
                return response;
            await BackOffAsync();
        }
    }
}
