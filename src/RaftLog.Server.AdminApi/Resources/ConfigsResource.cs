using System.Globalization;
using RaftLog.Admin.Models;
using RaftLog.Configs;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.AdminApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>Handles the <c>configs</c> routes of topics and brokers, using DescribeConfigs.</summary>
internal static class ConfigsResource
{
    internal static Task<ConfigList> OfTopicAsync(ApiRequest request)
    {
        var topic = request.Topic(request.Name, ApiKey.DescribeConfigs, AclOperation.DescribeConfigs);
        return DescribeAsync(request, request.Services.Cluster.SelfId, ConfigResourceType.Topic, topic.Name);
    }

    internal static Task<ConfigList> OfBrokerAsync(ApiRequest request)
    {
        request.Caller.Require(
            ApiKey.DescribeConfigs,
            AclOperation.DescribeConfigs,
            AclResource.Cluster,
            IAuthorizer.ClusterName
        );
        return
            int.TryParse(request.Name, NumberStyles.None, CultureInfo.InvariantCulture, out var id)
            && request.Image.Brokers.TryGetValue(id, out var broker)
            ? DescribeAsync(request, broker.Id, ConfigResourceType.Broker, broker.Id.ToString())
            : throw ApiException.NotFound(
                ErrorCode.BrokerIdNotRegistered,
                $"There is no broker '{request.Name}'. The brokers are {string.Join(", ", request.Image.Brokers.Keys)}."
            );
    }

    private static async Task<ConfigList> DescribeAsync(
        ApiRequest request,
        NodeId broker,
        ConfigResourceType type,
        string name
    )
    {
        var kafkaRequest = new DescribeConfigsRequest
        {
            Resources =
            [
                new()
                {
                    ResourceType = (sbyte)type,
                    ResourceName = name,
                    ConfigurationKeys = null,
                },
            ],
            IncludeDocumentation = true,
        };
        var result = (await request.QueryAsync<DescribeConfigsResponse>(broker, kafkaRequest, version: 4)).Results[0];
        if (result.ErrorCode != ErrorCode.None)
            throw ApiException.Of(result.ErrorCode, "The configs cannot be read", result.ErrorMessage);
        return new ConfigList([
            .. result
                .Configs.OrderBy(static config => config.Name, StringComparer.Ordinal)
                .Select(static config => new ConfigValue(
                    config.Name,
                    config.Value,
                    SourceOf((ConfigSource)config.ConfigSource),
                    config.ReadOnly,
                    config.IsSensitive,
                    config.Documentation
                )),
        ]);
    }

    private static ValueSource SourceOf(ConfigSource source) =>
        source switch
        {
            ConfigSource.TopicOverride => ValueSource.Topic,
            ConfigSource.DynamicBroker => ValueSource.Broker,
            ConfigSource.DynamicDefaultBroker => ValueSource.Cluster,
            ConfigSource.StaticBroker => ValueSource.File,
            _ => ValueSource.Default,
        };
}
