using System.Globalization;

namespace RaftLog.Client.Admin;

/// <summary>Implements the topic and broker config operations of <see cref="AdminClient"/>.</summary>
internal sealed class ConfigAdmin(AdminCalls calls)
{
    private const sbyte TopicResource = 2;
    internal const sbyte BrokerResource = 4;
    private const sbyte GroupResource = 32;
    private const sbyte SetOperation = 0;
    private const sbyte DeleteOperation = 1;

    internal Task<Dictionary<string, ConfigValue>> DescribeTopicAsync(string topic, CancellationToken ct) =>
        DescribeAsync($"topic {topic}", RequestFor(TopicResource, topic), ConfigSource.Topic, ct);

    internal Task<Dictionary<string, ConfigValue>> DescribeGroupAsync(string groupId, CancellationToken ct) =>
        DescribeAsync($"group {groupId}", RequestFor(GroupResource, groupId), ConfigSource.Group, ct);

    /// <summary>Describes the dynamic defaults of all brokers.</summary>
    internal Task<Dictionary<string, ConfigValue>> DescribeDefaultsAsync(CancellationToken ct) =>
        DescribeAsync("all brokers", RequestFor(BrokerResource, ""), ConfigSource.Cluster, ct);

    /// <summary>Lists the groups that have configs, whether or not they exist (KIP-1142).</summary>
    internal async Task<IEnumerable<string>> ListGroupsAsync(CancellationToken ct)
    {
        var response = await calls
            .ReadAnyAsync<ListConfigResourcesRequest, ListConfigResourcesResponse>(
                calls.NewDeadline("Listing the groups that have configs"),
                new ListConfigResourcesRequest { ResourceTypes = [GroupResource] },
                static response => AdminCalls.ProblemOf(response.ErrorCode),
                ct
            )
            .ConfigureAwait(false);
        return response.ConfigResources.Select(static resource => resource.ResourceName);
    }

    /// <summary>Fails as a change of all brokers' defaults would, but changes nothing.</summary>
    internal Task ValidateDefaultsAsync(IReadOnlyDictionary<string, string?> changes, CancellationToken ct) =>
        ValidateAsync("all brokers", RequestFor(BrokerResource, "", changes), ct);

    internal async Task<Dictionary<string, ConfigValue>> DescribeBrokerAsync(int broker, CancellationToken ct)
    {
        var request = RequestFor(BrokerResource, broker.ToString(CultureInfo.InvariantCulture));
        var response = await calls
            .ReadBrokerAsync<DescribeConfigsRequest, DescribeConfigsResponse>(
                $"Reading the config of broker {broker}",
                broker,
                request,
                ProblemOf,
                ct
            )
            .ConfigureAwait(false);
        return ValuesOf(response, ConfigSource.Broker);
    }

    internal Task AlterTopicAsync(string topic, IReadOnlyDictionary<string, string?> changes, CancellationToken ct) =>
        AlterAsync($"topic {topic}", RequestFor(TopicResource, topic, changes), ct);

    internal Task AlterGroupAsync(string groupId, IReadOnlyDictionary<string, string?> changes, CancellationToken ct) =>
        AlterAsync($"group {groupId}", RequestFor(GroupResource, groupId, changes), ct);

    /// <summary>Fails as <see cref="AlterTopicAsync"/> would, but changes nothing.</summary>
    internal Task ValidateTopicAsync(
        string topic,
        IReadOnlyDictionary<string, string?> changes,
        CancellationToken ct
    ) => ValidateAsync($"topic {topic}", RequestFor(TopicResource, topic, changes), ct);

    /// <summary>Fails as <see cref="AlterGroupAsync"/> would, but changes nothing.</summary>
    internal Task ValidateGroupAsync(
        string groupId,
        IReadOnlyDictionary<string, string?> changes,
        CancellationToken ct
    ) => ValidateAsync($"group {groupId}", RequestFor(GroupResource, groupId, changes), ct);

    /// <summary>Sends a per-broker change to that broker, because Apache Kafka validates it there.</summary>
    internal Task AlterBrokerAsync(int? broker, IReadOnlyDictionary<string, string?> changes, CancellationToken ct)
    {
        var request = RequestFor(BrokerResource, broker?.ToString(CultureInfo.InvariantCulture) ?? "", changes);
        return broker is { } id
            ? calls.ReadBrokerAsync<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>(
                $"Changing the config of broker {id}",
                id,
                request,
                ProblemOf,
                ct
            )
            : AlterAsync("all brokers", request, ct);
    }

    private async Task<Dictionary<string, ConfigValue>> DescribeAsync(
        string subject,
        DescribeConfigsRequest request,
        ConfigSource own,
        CancellationToken ct
    )
    {
        var response = await calls
            .ReadAnyAsync<DescribeConfigsRequest, DescribeConfigsResponse>(
                calls.NewDeadline($"Reading the config of {subject}"),
                request,
                ProblemOf,
                ct
            )
            .ConfigureAwait(false);
        return ValuesOf(response, own);
    }

    private Task ValidateAsync(string subject, IncrementalAlterConfigsRequest request, CancellationToken ct)
    {
        request.ValidateOnly = true;
        return AlterAsync(subject, request, ct);
    }

    private Task AlterAsync(string subject, IncrementalAlterConfigsRequest request, CancellationToken ct) =>
        calls.RequestAnyAsync<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>(
            calls.NewDeadline($"Changing the config of {subject}"),
            request,
            static (response, _) => ProblemOf(response),
            ct
        );

    internal static IncrementalAlterConfigsRequest RequestFor(
        sbyte type,
        string resourceName,
        IReadOnlyDictionary<string, string?> changes
    )
    {
        var resource = new IncrementalAlterConfigsRequest.AlterConfigsResource
        {
            ResourceType = type,
            ResourceName = resourceName,
        };
        foreach (var (name, value) in changes)
        {
            resource.Configs.Add(
                new IncrementalAlterConfigsRequest.AlterableConfig
                {
                    Name = name,
                    Value = value,
                    ConfigOperation = value is null ? DeleteOperation : SetOperation,
                }
            );
        }

        return new IncrementalAlterConfigsRequest { Resources = [resource] };
    }

    internal static Problem? ProblemOf(IncrementalAlterConfigsResponse response) =>
        AdminCalls.ProblemOf(
            response.Responses[0].ErrorCode,
            response.Responses[0].ErrorMessage,
            response.Responses[0] is { ResourceType: GroupResource, ErrorCode: ErrorCode.InvalidConfig }
                ? "List the group's configs and their values: raftlog group config get GROUP"
                : null
        );

    private static DescribeConfigsRequest RequestFor(sbyte resource, string name) =>
        new()
        {
            Resources =
            [
                new DescribeConfigsRequest.DescribeConfigsResource
                {
                    ResourceType = resource,
                    ResourceName = name,
                    ConfigurationKeys = null,
                },
            ],
        };

    private static Problem? ProblemOf(DescribeConfigsResponse response) =>
        AdminCalls.ProblemOf(response.Results[0].ErrorCode, response.Results[0].ErrorMessage);

    private static Dictionary<string, ConfigValue> ValuesOf(DescribeConfigsResponse response, ConfigSource own)
    {
        var values = new Dictionary<string, ConfigValue>();
        foreach (var config in response.Results[0].Configs)
        {
            var source = Enum.IsDefined((ConfigSource)config.ConfigSource)
                ? (ConfigSource)config.ConfigSource
                : ConfigSource.Unknown;
            values[config.Name] = new ConfigValue
            {
                Value = config.Value,
                IsOverridden = source == own,
                Source = source,
                IsSensitive = config.IsSensitive,
                IsReadOnly = config.ReadOnly,
            };
        }

        return values;
    }
}
