using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>AlterConfigs (key 33), versions 0-2.</summary>
/// <remarks>
/// Replaces the whole config: omitted keys revert to their defaults. v2 is flexible. Divergences from Kafka: none
/// known.
/// </remarks>
internal sealed class AlterConfigsHandler(IAuthorizer authorizer, MetadataWriter writer, ILogger logger)
    : ConfigChangeHandler<AlterConfigsRequest, AlterConfigsResponse, ResourceReplacement>(authorizer, writer, logger)
{
    protected override IEnumerable<(ConfigResource Resource, ResourceReplacement Change)> ChangesOf(
        AlterConfigsRequest request
    ) =>
        request.Resources.Select(static row =>
        {
            var resource = new ConfigResource((ConfigResourceType)row.ResourceType, row.ResourceName);
            var configs = row.Configs.Select(static config => new KeyValuePair<string, string?>(
                config.Name,
                config.Value
            ));
            return (resource, new ResourceReplacement(resource, [.. configs]));
        });

    protected override Decision<ImmutableArray<AlterConfigsResult>> Decide(
        MetadataMachine machine,
        AlterConfigsRequest request,
        ImmutableArray<ResourceReplacement> changes
    ) => machine.DecideAlterConfigs(changes, request.ValidateOnly);

    protected override AlterConfigsResponse ResponseOf(IEnumerable<AlterConfigsResult> results) =>
        new()
        {
            Responses =
            [
                .. results.Select(static result => new AlterConfigsResponse.AlterConfigsResourceResponse
                {
                    ErrorCode = result.Error,
                    ErrorMessage = result.Message,
                    ResourceType = (sbyte)result.Resource.Type,
                    ResourceName = result.Resource.Name,
                }),
            ],
        };
}
