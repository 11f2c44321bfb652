using RaftLog.Admin;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>DescribeConfigs (key 32), versions 1-4.</summary>
/// <remarks>
/// Returns every config with its default and source, plus synonyms (v1) and documentation (v3) on request; v4 is
/// flexible. Divergences from Kafka: broker loggers and client metrics have no configs, and a request describes at most
/// 1,000 groups.
/// </remarks>
internal sealed class DescribeConfigsHandler(
    IAuthorizer authorizer,
    IClusterMetadata cluster,
    string? registryUrl = null,
    string? adminUrl = null
) : SyncRequestHandler<DescribeConfigsRequest, DescribeConfigsResponse>
{
    /// <summary>Bounds the response, because every group id has configs, even if no such group exists.</summary>
    private const int GroupsMax = 1000;

    private readonly ConfigDescriber _describer = new(cluster.Configs);

    protected override DescribeConfigsResponse Process(RequestContext context, DescribeConfigsRequest request)
    {
        if (request.Resources.Count(static row => row.ResourceType == (sbyte)ConfigResourceType.Group) > GroupsMax)
        {
            context.RecordError(ErrorCode.InvalidRequest);
            return BuildErrorResponse(context, request, ErrorCode.InvalidRequest);
        }

        var image = cluster.Image;
        var response = new DescribeConfigsResponse();
        foreach (var requested in request.Resources)
        {
            var resource = ResourceOf(requested);
            var rejection = ConfigAccess.Check(authorizer, context, resource, AclOperation.DescribeConfigs);
            var row =
                rejection == ErrorCode.None
                    ? RowOf(
                        _describer.Describe(
                            image,
                            resource,
                            requested.ConfigurationKeys,
                            request.IncludeSynonyms,
                            request.IncludeDocumentation
                        )
                    )
                    : Failed(requested, rejection);
            AddUrl(AdminContract.AdminUrlConfig, adminUrl, requested, row);
            AddUrl(AdminContract.RegistryUrlConfig, registryUrl, requested, row);
            context.RecordError(row.ErrorCode);
            response.Results.Add(row);
        }

        return response;
    }

    protected override DescribeConfigsResponse BuildErrorResponse(
        RequestContext context,
        DescribeConfigsRequest request,
        ErrorCode error
    )
    {
        var response = new DescribeConfigsResponse();
        foreach (var requested in request.Resources)
            response.Results.Add(Failed(requested, error));
        return response;
    }

    /// <summary>A URL is not a static config, because its port is known only after binding.</summary>
    private static void AddUrl(
        string name,
        string? url,
        DescribeConfigsRequest.DescribeConfigsResource requested,
        DescribeConfigsResponse.DescribeConfigsResult row
    )
    {
        if (
            url is null
            || row
                is not {
                    ErrorCode: ErrorCode.None,
                    ResourceType: (sbyte)ConfigResourceType.Broker,
                    ResourceName: not ""
                }
            || (requested.ConfigurationKeys is [_, ..] names && !names.Contains(name))
        )
            return;
        row.Configs.Add(
            new()
            {
                Name = name,
                Value = url,
                ReadOnly = true,
                ConfigSource = (sbyte)ConfigSource.StaticBroker,
                ConfigType = (sbyte)ConfigType.String,
            }
        );
    }

    private static ConfigResource ResourceOf(DescribeConfigsRequest.DescribeConfigsResource requested) =>
        new((ConfigResourceType)requested.ResourceType, requested.ResourceName);

    private static DescribeConfigsResponse.DescribeConfigsResult Failed(
        DescribeConfigsRequest.DescribeConfigsResource requested,
        ErrorCode error
    ) =>
        new()
        {
            ErrorCode = error,
            ErrorMessage = KafkaErrorMessages.Of(error),
            ResourceType = requested.ResourceType,
            ResourceName = requested.ResourceName,
        };

    private static DescribeConfigsResponse.DescribeConfigsResult RowOf(ConfigDescription description)
    {
        var row = new DescribeConfigsResponse.DescribeConfigsResult
        {
            ErrorCode = description.Error,
            ErrorMessage = description.Message,
            ResourceType = (sbyte)description.Resource.Type,
            ResourceName = description.Resource.Name,
        };
        foreach (var config in description.Configs)
            row.Configs.Add(RowOf(config));
        return row;
    }

    private static DescribeConfigsResponse.DescribeConfigsResourceResult RowOf(DescribedConfig config)
    {
        var row = new DescribeConfigsResponse.DescribeConfigsResourceResult
        {
            Name = config.Name,
            Value = config.Value,
            ReadOnly = config.IsReadOnly,
            ConfigSource = (sbyte)config.Source,
            IsSensitive = config.IsSensitive,
            ConfigType = (sbyte)config.Type,
            Documentation = config.Documentation,
        };
        foreach (var synonym in config.Synonyms)
        {
            row.Synonyms.Add(
                new DescribeConfigsResponse.DescribeConfigsSynonym
                {
                    Name = synonym.Name,
                    Value = synonym.Value,
                    Source = (sbyte)synonym.Source,
                }
            );
        }

        return row;
    }
}
