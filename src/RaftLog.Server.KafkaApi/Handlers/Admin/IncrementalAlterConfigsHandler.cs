using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>IncrementalAlterConfigs (key 44), versions 0-1.</summary>
/// <remarks>
/// Sets, removes, appends to or subtracts from single configs (KIP-339). v1 is flexible. Divergences from Kafka: none
/// known.
/// </remarks>
internal sealed class IncrementalAlterConfigsHandler(IAuthorizer authorizer, MetadataWriter writer, ILogger logger)
    : ConfigChangeHandler<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse, ResourceAlterations>(
        authorizer,
        writer,
        logger
    )
{
    protected override IEnumerable<(ConfigResource Resource, ResourceAlterations Change)> ChangesOf(
        IncrementalAlterConfigsRequest request
    ) =>
        request.Resources.Select(static row =>
        {
            var resource = new ConfigResource((ConfigResourceType)row.ResourceType, row.ResourceName);
            var changes = row.Configs.Select(static config => new ConfigAlteration(
                (ConfigOperation)config.ConfigOperation,
                config.Name,
                config.Value
            ));
            return (resource, new ResourceAlterations(resource, [.. changes]));
        });

    protected override Decision<ImmutableArray<AlterConfigsResult>> Decide(
        MetadataMachine machine,
        IncrementalAlterConfigsRequest request,
        ImmutableArray<ResourceAlterations> changes
    ) => machine.DecideIncrementalAlterConfigs(changes, request.ValidateOnly);

    protected override IncrementalAlterConfigsResponse ResponseOf(IEnumerable<AlterConfigsResult> results) =>
        new()
        {
            Responses =
            [
                .. results.Select(static result => new IncrementalAlterConfigsResponse.AlterConfigsResourceResponse
                {
                    ErrorCode = result.Error,
                    ErrorMessage = result.Message,
                    ResourceType = (sbyte)result.Resource.Type,
                    ResourceName = result.Resource.Name,
                }),
            ],
        };
}
