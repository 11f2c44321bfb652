using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>
/// Base class for AlterConfigs and IncrementalAlterConfigs. Each resource is authorized separately and gets its own
/// result.
/// </summary>
/// <typeparam name="TRequest">The request.</typeparam>
/// <typeparam name="TResponse">The response.</typeparam>
/// <typeparam name="TChange">The requested change to one resource.</typeparam>
internal abstract class ConfigChangeHandler<TRequest, TResponse, TChange>(
    IAuthorizer authorizer,
    MetadataWriter writer,
    ILogger logger
) : AsyncRequestHandler<TRequest, TResponse>(logger)
    where TRequest : class, IKafkaMessage<TRequest>
    where TResponse : class, IKafkaMessage<TResponse>
{
    protected sealed override async Task<TResponse> ProcessAsync(RequestContext context, TRequest request)
    {
        var changes = ChangesOf(request).ToList();
        var rejections = new Dictionary<ConfigResource, ErrorCode>();
        foreach (var (resource, _) in changes)
        {
            var error = ConfigAccess.Check(authorizer, context, resource, AclOperation.AlterConfigs);
            if (error != ErrorCode.None)
                rejections[resource] = error;
        }

        ImmutableArray<TChange> allowed =
        [
            .. changes.Where(change => !rejections.ContainsKey(change.Resource)).Select(static change => change.Change),
        ];
        var results = allowed.IsEmpty
            ? []
            : await writer.DecideAsync(machine => Decide(machine, request, allowed), ControllerTimeouts.DefaultMs);
        var byResource = results.ToDictionary(static result => result.Resource);

        List<AlterConfigsResult> responses = [];
        foreach (var resource in changes.Select(static change => change.Resource).Distinct())
        {
            var response = byResource.GetValueOrDefault(resource) ?? Rejected(resource, rejections[resource]);
            context.RecordError(response.Error);
            responses.Add(response);
        }

        return ResponseOf(responses);
    }

    protected sealed override TResponse BuildErrorResponse(RequestContext context, TRequest request, ErrorCode error) =>
        ResponseOf(
            ChangesOf(request)
                .Select(static change => change.Resource)
                .Distinct()
                .Select(resource => Rejected(resource, error))
        );

    /// <summary>Returns the change for each resource, in request order.</summary>
    protected abstract IEnumerable<(ConfigResource Resource, TChange Change)> ChangesOf(TRequest request);

    protected abstract Decision<ImmutableArray<AlterConfigsResult>> Decide(
        MetadataMachine machine,
        TRequest request,
        ImmutableArray<TChange> changes
    );

    protected abstract TResponse ResponseOf(IEnumerable<AlterConfigsResult> results);

    private static AlterConfigsResult Rejected(ConfigResource resource, ErrorCode error) =>
        new(resource, error, KafkaErrorMessages.Of(error));
}
