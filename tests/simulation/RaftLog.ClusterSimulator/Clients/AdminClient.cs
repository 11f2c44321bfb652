using System.Globalization;
using System.Text.RegularExpressions;
using RaftLog.Configs;

namespace RaftLog.ClusterSimulator.Clients;

/// <summary>Sends the operator's Kafka requests.</summary>
internal sealed partial class AdminClient(KafkaClient client)
{
    private const int TimeoutMs = 5000;

    internal KafkaClient Client => client;

    internal AdminApiClient Api { get; } = new(client);

    /// <summary>The result is TOPIC_ALREADY_EXISTS also if an attempt without a response has succeeded.</summary>
    internal async Task<ErrorCode> CreateTopicAsync(
        string name,
        int partitions,
        int replicas,
        params IEnumerable<(string Name, string Value)> configs
    )
    {
        CreateTopicsRequest.CreatableTopic topic = new()
        {
            Name = name,
            NumPartitions = partitions,
            ReplicationFactor = (short)replicas,
            Configs =
            [
                .. configs.Select(static each => new CreateTopicsRequest.CreatableTopicConfig
                {
                    Name = each.Name,
                    Value = each.Value,
                }),
            ],
        };
        return (
            await client.CallAnyAsync<CreateTopicsResponse>(
                new CreateTopicsRequest { Topics = [topic], TimeoutMs = TimeoutMs },
                7
            )
        ).Error();
    }

    internal async Task<List<int>> ReplicasOfAsync(TopicPartition partition) =>
        (await client.DescribeAsync(partition.Topic)).Partitions[partition.Partition].ReplicaNodes;

    internal Task<DeleteTopicsResponse?> TryDeleteTopicAsync(string name) =>
        SendAsync<DeleteTopicsResponse>(new DeleteTopicsRequest { TopicNames = [name], TimeoutMs = TimeoutMs }, 5);

    internal Task<IncrementalAlterConfigsResponse> SetGroupConfigAsync(string group, string name, string value) =>
        SetConfigAsync(ConfigResourceType.Group, group, name, value);

    internal Task<IncrementalAlterConfigsResponse> SetConfigAsync(
        ConfigResourceType type,
        string owner,
        string name,
        string value
    )
    {
        IncrementalAlterConfigsRequest.AlterConfigsResource resource = new()
        {
            ResourceType = (sbyte)type,
            ResourceName = owner,
            Configs = [new() { Name = name, Value = value }],
        };
        return client.CallAnyAsync<IncrementalAlterConfigsResponse>(
            new IncrementalAlterConfigsRequest { Resources = [resource] },
            1
        );
    }

    /// <summary>Commits offset 0 in each partition for a group without members.</summary>
    internal Task<OffsetCommitResponse> SeekToStartAsync(string group, string topic, int partitions)
    {
        var offsets = Enumerable
            .Range(0, partitions)
            .Select(static index => new OffsetCommitRequest.Partition { PartitionIndex = index });
        var request = new OffsetCommitRequest
        {
            GroupId = group,
            Topics = [new() { Name = topic, Partitions = [.. offsets] }],
        };
        return client.CallAsync<OffsetCommitResponse>(Coordinator.OfGroup(group), request, 8);
    }

    /// <summary>Commits one offset for a group without members.</summary>
    internal Task<OffsetCommitResponse> CommitAsync(
        string group,
        TopicPartition partition,
        long offset,
        string metadata = ""
    )
    {
        OffsetCommitRequest.Partition row = new()
        {
            PartitionIndex = partition.Partition,
            CommittedOffset = offset,
            CommittedMetadata = metadata,
        };
        var request = new OffsetCommitRequest
        {
            GroupId = group,
            Topics = [new() { Name = partition.Topic, Partitions = [row] }],
        };
        return client.CallAsync<OffsetCommitResponse>(Coordinator.OfGroup(group), request, 8);
    }

    internal Task<AlterShareGroupOffsetsResponse> SeekQueueToStartAsync(string group, string topic, int partitions)
    {
        var offsets = Enumerable
            .Range(0, partitions)
            .Select(static index => new AlterShareGroupOffsetsRequest.Partition { PartitionIndex = index });
        var request = new AlterShareGroupOffsetsRequest
        {
            GroupId = group,
            Topics = [new() { TopicName = topic, Partitions = [.. offsets] }],
        };
        return client.CallAsync<AlterShareGroupOffsetsResponse>(Coordinator.OfGroup(group), request, 0);
    }

    internal async Task<OffsetFetchResponse.Partition> FetchOffsetAsync(string group, TopicPartition partition)
    {
        var request = new OffsetFetchRequest
        {
            GroupId = group,
            Topics = [new() { Name = partition.Topic, PartitionIndexes = [partition.Partition] }],
        };
        return (await client.CallAsync<OffsetFetchResponse>(Coordinator.OfGroup(group), request, 7))
            .Topics[0]
            .Partitions[0];
    }

    /// <summary>Lists a group's offsets as an admin tool does, which shows them as they are stored.</summary>
    internal async Task<long> ListOffsetAsync(string group, TopicPartition partition)
    {
        var request = new OffsetFetchRequest { GroupId = group, Topics = null };
        return (await client.CallAsync<OffsetFetchResponse>(Coordinator.OfGroup(group), request, 7))
            .Topics.Single(topic => topic.Name == partition.Topic)
            .Partitions.Single(row => row.PartitionIndex == partition.Partition)
            .CommittedOffset;
    }

    internal async Task<long> FetchQueueStartAsync(string group, TopicPartition partition)
    {
        var request = new DescribeShareGroupOffsetsRequest
        {
            Groups =
            [
                new()
                {
                    GroupId = group,
                    Topics = [new() { TopicName = partition.Topic, Partitions = [partition.Partition] }],
                },
            ],
        };
        var response = await client.CallAsync<DescribeShareGroupOffsetsResponse>(
            Coordinator.OfGroup(group),
            request,
            0
        );
        return response.Groups[0].Topics is [var topic] ? topic.Partitions[0].StartOffset : -1;
    }

    internal Task<DeleteRecordsResponse> TrimAsync(TopicPartition partition, long before)
    {
        DeleteRecordsRequest.DeleteRecordsPartition row = new()
        {
            PartitionIndex = partition.Partition,
            Offset = before,
        };
        var request = new DeleteRecordsRequest
        {
            TimeoutMs = TimeoutMs,
            Topics = [new() { Name = partition.Topic, Partitions = [row] }],
        };
        return client.CallAsync<DeleteRecordsResponse>(partition, request, 2);
    }

    internal Task<AlterPartitionReassignmentsResponse?> TryReassignAsync(TopicPartition partition, List<int> replicas)
    {
        AlterPartitionReassignmentsRequest.ReassignablePartition target = new()
        {
            PartitionIndex = partition.Partition,
            Replicas = replicas,
        };
        var request = new AlterPartitionReassignmentsRequest
        {
            TimeoutMs = TimeoutMs,
            Topics = [new() { Name = partition.Topic, Partitions = [target] }],
        };
        return SendAsync<AlterPartitionReassignmentsResponse>(request, 0);
    }

    internal Task<ElectLeadersResponse?> TryElectPreferredLeadersAsync() =>
        SendAsync<ElectLeadersResponse>(new ElectLeadersRequest { TopicPartitions = null, TimeoutMs = TimeoutMs }, 2);

    /// <summary>Runs <c>elect-leader --unclean --all</c> once.</summary>
    /// <returns>The first offset that may be lost in each elected partition; null without a response.</returns>
    internal async Task<List<(TopicPartition Partition, long? LostFrom, bool NeedsRestore)>> TryElectUncleanlyAsync(
        bool isForced
    )
    {
        var request = new ElectLeadersRequest
        {
            ElectionType = 1,
            TopicPartitions = null,
            TimeoutMs = 4 * TimeoutMs,
            IsForced = isForced,
        };
        var response = await SendAsync<ElectLeadersResponse>(request, 2);
        return
        [
            .. from topic in response?.ReplicaElectionResults ?? []
            from row in topic.PartitionResult
            let loss = Loss().Match(row.ErrorMessage ?? "")
            select (
                new TopicPartition(topic.Topic, row.PartitionId),
                loss.Success ? long.Parse(loss.Groups[1].ValueSpan, CultureInfo.InvariantCulture) : (long?)null,
                row.ErrorMessage?.Contains("which the backup has", StringComparison.Ordinal) == true
            ),
        ];
    }

    [GeneratedRegex(@"Records starting at offset (\d+) may be lost")]
    private static partial Regex Loss();

    /// <summary>Sends a request to any broker, once.</summary>
    internal Task<TResponse?> SendAsync<TResponse>(IWireMessage request, short version)
        where TResponse : class, IKafkaMessage<TResponse> =>
        client.SendAsync<TResponse>(client.World.Pick(client.Cluster.Machines).Id, request, version);
}
