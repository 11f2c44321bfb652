using System.Collections.Immutable;
using RaftLog.Client;
using RaftLog.Client.Admin;
using RaftLog.Client.Connections;
using RaftLog.Client.Metadata;
using RaftLog.Configs;
using RaftLog.Protocol.Messages;

namespace RaftLog.Server.Mirroring.Sources;

/// <summary>
/// Reads a source's metadata, configs and groups. Connects on first use. Every method throws a
/// <see cref="SourceException"/> if its request fails as a whole. Thread-safe.
/// </summary>
internal sealed class SourceCluster : IAsyncDisposable
{
    private const int ResourcesPerRequest = 200;

    private readonly ClientCore _client;
    private readonly AdminCalls _calls;
    private readonly List<IDisposable> _renewals;

    internal SourceCluster(string name, RaftLogClientOptions options, List<IDisposable> renewals)
    {
        (Name, _client, _renewals) = (name, new ClientCore(options, new PayloadPool()), renewals);
        _calls = new AdminCalls(_client);
        Leaders = new SourceLeaders(_client);
    }

    internal string Name { get; }

    /// <summary>True if IAM policies decide what the mirror sees. No Kafka API lists them.</summary>
    internal bool UsesIam { get; init; }

    internal SourceLeaders Leaders { get; }

    /// <summary>
    /// Skips a frozen broker after a short timeout. If all brokers are that slow, tries again until the call timeout.
    /// </summary>
    /// <param name="topics">The topics; null for all.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <param name="withOperations">True to learn what the user may do with each topic.</param>
    internal Task<SourceMetadata> ReadMetadataAsync(
        IEnumerable<string>? topics,
        CancellationToken ct,
        bool withOperations = false
    ) =>
        SourceException.TranslateAsync(async () =>
        {
            var deadline = _calls.NewDeadline("Reading the metadata");
            while (true)
            {
                var started = deadline.Elapsed;
                try
                {
                    return await ProbeMetadataAsync(topics, withOperations, ct);
                }
                catch (CallFailedException e)
                    when (e.Problem is { IsRetriable: true, AuthenticationFailure: null }
                        && deadline.HasTime
                        && deadline.Elapsed - started > _client.Calls.ProbeTimeout / 2
                    )
                {
                    // The handshake continues, and the timeout has grown. A refused connection fails at once instead.
                }
            }
        });

    internal async Task<Dictionary<string, (ErrorCode Error, ImmutableArray<SourceConfig> Configs)>> ReadConfigsAsync(
        IEnumerable<string> resources,
        CancellationToken ct,
        ConfigResourceType type = ConfigResourceType.Topic
    )
    {
        Dictionary<string, (ErrorCode, ImmutableArray<SourceConfig>)> found = [];
        foreach (var names in resources.Chunk(ResourcesPerRequest))
        {
            var request = new DescribeConfigsRequest
            {
                Resources =
                [
                    .. names.Select(name => new DescribeConfigsRequest.DescribeConfigsResource
                    {
                        ResourceType = (sbyte)type,
                        ResourceName = name,
                        ConfigurationKeys = null,
                    }),
                ],
            };
            var response = await ReadAnyAsync<DescribeConfigsRequest, DescribeConfigsResponse>(
                request,
                static _ => ErrorCode.None,
                ct
            );
            foreach (var result in response.Results)
            {
                var configs =
                    from config in result.Configs
                    let value = config.Value
                    where value is not null
                    select new SourceConfig(
                        config.Name,
                        value,
                        (ConfigSource)config.ConfigSource is ConfigSource.TopicOverride or ConfigSource.GroupOverride
                    );
                found[result.ResourceName] = (
                    result.ErrorCode,
                    result.ErrorCode != ErrorCode.None ? []
                    : type == ConfigResourceType.Topic ? WithTimestampLimits([.. configs])
                    : [.. configs]
                );
            }
        }

        return found;
    }

    internal Task<Dictionary<string, string?>> ReadBrokerConfigsAsync(int broker, CancellationToken ct) =>
        SourceException.TranslateAsync(async () =>
        {
            var resource = new DescribeConfigsRequest.DescribeConfigsResource
            {
                ResourceType = (sbyte)ConfigResourceType.Broker,
                ResourceName = $"{broker}",
                ConfigurationKeys = null,
            };
            var response = await _calls.ReadBrokerAsync<DescribeConfigsRequest, DescribeConfigsResponse>(
                $"Reading the config of broker {broker}",
                broker,
                new() { Resources = [resource] },
                static response =>
                    AdminCalls.FirstProblem(
                        response
                            .Results.Where(static each => each.ErrorCode != ErrorCode.ClusterAuthorizationFailed)
                            .Select(static each => (each.ErrorCode, each.ErrorMessage))
                    ),
                ct
            );
            return response.Results is [{ ErrorCode: ErrorCode.None } result]
                ? result
                    .Configs.DistinctBy(static each => each.Name)
                    .ToDictionary(static each => each.Name, static each => each.Value)
                : throw new SourceException(Problems.Unauthorized("DescribeConfigs on the cluster"));
        });

    internal async Task<List<ApiVersionsResponse.ApiVersion>> ReadApisAsync(CancellationToken ct) =>
        (
            await ReadAnyAsync<ApiVersionsRequest, ApiVersionsResponse>(
                BrokerApiVersions.NewRequest(),
                static response => response.ErrorCode,
                ct
            )
        ).ApiKeys;

    internal Task<List<ListGroupsResponse.ListedGroup>> ListGroupsAsync(CancellationToken ct) =>
        SourceException.TranslateAsync(async () =>
        {
            var groups = await _calls.ListAsync<ListGroupsRequest, ListGroupsResponse, ListGroupsResponse.ListedGroup>(
                _calls.NewDeadline("Listing groups"),
                new ListGroupsRequest(),
                static response => (response.ErrorCode, response.Groups),
                static group => group.GroupId,
                ct
            );

            // ListGroups has no state before version 4.
            foreach (var group in groups.Where(static each => each.GroupState.Length == 0))
                group.GroupState = await ReadStateAsync(group.GroupId, ct);
            return groups;
        });

    /// <summary>
    /// True if the user lacks Describe on the cluster. ListGroups then omits the groups that the user may not describe.
    /// </summary>
    internal async Task<bool> MayHideGroupsAsync(CancellationToken ct)
    {
        // Kafka before 2.8 has no DescribeCluster.
        var response = await SourceException.TranslateAsync(() =>
            RequestMetadataAsync(new() { Topics = [], IncludeClusterAuthorizedOperations = true }, ct)
        );
        return OperationBits.Deny(response.ClusterAuthorizedOperations, AclOperation.Describe);
    }

    /// <summary>Returns the names and patterns of the selected topics that the source would not list.</summary>
    internal Task<List<string>> FindHiddenTopicsAsync(MirrorImage mirror, CancellationToken ct) =>
        SourceException.TranslateAsync(() => HiddenTopics.FindAsync(_calls, mirror.Topics, mirror.Selects, ct));

    /// <param name="requireStable">True to wait for the offsets of open transactions (KIP-447).</param>
    /// <param name="ct">Cancels the wait.</param>
    internal Task<Dictionary<TopicPartition, (long Offset, string Metadata)>> ReadOffsetsAsync(
        string groupId,
        bool requireStable,
        CancellationToken ct
    ) =>
        SourceException.TranslateAsync(async () =>
        {
            var response = await _calls.ReadCoordinatorAsync<OffsetFetchRequest, OffsetFetchResponse>(
                _calls.NewDeadline($"Reading the offsets of group {groupId}"),
                new Coordinator(_client, groupId),
                new OffsetFetchRequest
                {
                    GroupId = groupId,
                    Topics = null,
                    RequireStable = requireStable,
                },
                static response =>
                    AdminCalls.FirstProblem(
                        response
                            .Topics.SelectMany(static topic => topic.Partitions)
                            .Select(static each => each.ErrorCode)
                            .Prepend(response.ErrorCode)
                            .Select(static error => (error, (string?)null))
                    ),
                ct
            );
            return (
                from topic in response.Topics
                from partition in topic.Partitions
                where partition.CommittedOffset >= 0
                select (
                    new TopicPartition(topic.Name, partition.PartitionIndex),
                    (partition.CommittedOffset, partition.Metadata ?? "")
                )
            ).ToDictionary();
        });

    /// <summary>
    /// Returns a share group's start offsets, in the partitions where it has started. An unknown lag is -1.
    /// </summary>
    internal Task<Dictionary<TopicPartition, (long Offset, long Lag)>> ReadStartOffsetsAsync(
        string groupId,
        CancellationToken ct
    ) =>
        SourceException.TranslateAsync(async () =>
        {
            var response = await _calls.ReadCoordinatorAsync<
                DescribeShareGroupOffsetsRequest,
                DescribeShareGroupOffsetsResponse
            >(
                _calls.NewDeadline($"Reading the offsets of group {groupId}"),
                new Coordinator(_client, groupId),
                new() { Groups = [new() { GroupId = groupId }] },
                static response =>
                    AdminCalls.FirstProblem(
                        response.Groups.SelectMany(static group =>
                            group
                                .Topics.SelectMany(static topic => topic.Partitions)
                                .Select(static each => (each.ErrorCode, each.ErrorMessage))
                                .Prepend((group.ErrorCode, group.ErrorMessage))
                        )
                    ),
                ct
            );
            return (
                from topic in response.Groups.SelectMany(static each => each.Topics)
                from partition in topic.Partitions
                where partition.StartOffset >= 0
                select (
                    new TopicPartition(topic.TopicName, partition.PartitionIndex),
                    (partition.StartOffset, partition.Lag)
                )
            ).ToDictionary();
        });

    internal async Task<List<string>> ListUsersAsync(CancellationToken ct)
    {
        var response = await ReadAnyAsync<DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse>(
            new() { Users = null },
            static response => response.ErrorCode,
            ct
        );
        return [.. response.Results.Select(static each => each.User).Order(StringComparer.Ordinal)];
    }

    public ValueTask DisposeAsync()
    {
        _renewals.ForEach(static each => each.Dispose());
        Leaders.Dispose();
        return _client.DisposeAsync();
    }

    /// <summary>
    /// Kafka 3 has one config for both limits, which by default accepts any timestamp. Since 3.6, it applies where the
    /// newer configs set no limit.
    /// </summary>
    internal static ImmutableArray<SourceConfig> WithTimestampLimits(ImmutableArray<SourceConfig> configs)
    {
        var unlimited = $"{long.MaxValue}";
        var limit = configs.FirstOrDefault(
            static each => each.Name == TopicConfigs.MessageTimestampDifferenceMaxMs,
            new(TopicConfigs.MessageTimestampDifferenceMaxMs, unlimited, false)
        );
        foreach (
            var name in (string[])[TopicConfigs.MessageTimestampBeforeMaxMs, TopicConfigs.MessageTimestampAfterMaxMs]
        )
        {
            var own = configs.FirstOrDefault(each => each.Name == name);
            if (own == default || (own.Value == unlimited && limit.Value != unlimited))
                configs = configs.Remove(own).Add(limit with { Name = name });
        }

        return configs.Remove(limit);
    }

    private async Task<string> ReadStateAsync(string groupId, CancellationToken ct)
    {
        var response = await _calls.ReadCoordinatorAsync<DescribeGroupsRequest, DescribeGroupsResponse>(
            _calls.NewDeadline($"Describing group {groupId}"),
            new Coordinator(_client, groupId),
            new() { Groups = [groupId] },
            static response =>
                AdminCalls.FirstProblem(response.Groups.Select(static each => (each.ErrorCode, (string?)null))),
            ct
        );
        return response.Groups is [var group] ? group.GroupState : "";
    }

    /// <summary>Metadata has no authorized operations before version 8, so the request is repeated without.</summary>
    private async Task<MetadataResponse> RequestMetadataAsync(MetadataRequest request, CancellationToken ct)
    {
        try
        {
            using var response = await _client.Probes.RequestAnyAsync<MetadataRequest, MetadataResponse>(
                _client.Metadata.View,
                request,
                ct
            );
            return response.Body;
        }
        catch (CallFailedException e)
            when (e.Problem.Code == ErrorCode.InvalidRequest
                && (request.IncludeTopicAuthorizedOperations || request.IncludeClusterAuthorizedOperations)
            )
        {
            (request.IncludeTopicAuthorizedOperations, request.IncludeClusterAuthorizedOperations) = (false, false);
            return await RequestMetadataAsync(request, ct);
        }
    }

    private async Task<SourceMetadata> ProbeMetadataAsync(
        IEnumerable<string>? topics,
        bool withOperations,
        CancellationToken ct
    )
    {
        // This teaches the client the brokers beyond the bootstrap servers.
        await _client.Metadata.RequestAsync([], mayCreate: false, ct);
        var request = topics is null
            ? new MetadataRequest { Topics = null }
            : ClusterMetadata.RequestFor(topics, mayCreate: false);
        (request.AllowAutoTopicCreation, request.IncludeTopicAuthorizedOperations) = (false, withOperations);
        var response = await RequestMetadataAsync(request, ct);

        // Such a response lists no topics either, which must not look like their deletion.
        return response.Brokers.Count > 0
            ? new SourceMetadata(response)
            : throw new SourceException(Problems.Unreachable("The source lists no brokers. It may be starting."));
    }

    private Task<TResponse> ReadAnyAsync<TRequest, TResponse>(
        TRequest request,
        Func<TResponse, ErrorCode> errorOf,
        CancellationToken ct
    )
        where TRequest : class, IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse> =>
        SourceException.TranslateAsync(() =>
            _calls.ReadAnyAsync<TRequest, TResponse>(
                _calls.NewDeadline(TRequest.Api.ToString()),
                request,
                response => AdminCalls.ProblemOf(errorOf(response)),
                ct
            )
        );
}
