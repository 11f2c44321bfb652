using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>UpdateFeatures (key 57), versions 0-2.</summary>
/// <remarks>
/// Updates are atomic and fail with a single top-level error, as in Kafka 4. On success, v0 and v1 list the features.
/// v1 adds the upgrade type and validate-only. Divergences from Kafka: only the format level changes stored
/// data, and it cannot be lowered. A downgrade of any other feature is accepted with any upgrade type.
/// </remarks>
internal sealed class UpdateFeaturesHandler(IAuthorizer authorizer, MetadataWriter writer, ILogger logger)
    : AsyncRequestHandler<UpdateFeaturesRequest, UpdateFeaturesResponse>(logger)
{
    private const sbyte UpgradeTypeMin = 1;
    private const sbyte UpgradeTypeMax = 3;
    private const short ListsFeaturesUntilVersion = 1;

    protected override async Task<UpdateFeaturesResponse> ProcessAsync(
        RequestContext context,
        UpdateFeaturesRequest request
    )
    {
        if (!authorizer.AllowsCluster(context, AclOperation.Alter))
            return BuildErrorResponse(context, request, ErrorCode.ClusterAuthorizationFailed);
        if (request.FeatureUpdates.DistinctBy(static update => update.Feature).Count() != request.FeatureUpdates.Count)
            return Failed(context, ErrorCode.InvalidRequest, "Each feature must appear at most once.");
        if (UnknownUpgradeTypeIn(context, request) is { } unknown)
            return FailedBy(context, ErrorCode.InvalidUpdateVersion, unknown);

        ImmutableArray<FeatureUpdate> updates =
        [
            .. request.FeatureUpdates.Select(static update => new FeatureUpdate(
                update.Feature,
                update.MaxVersionLevel
            )),
        ];
        var results = await writer.DecideAsync(
            machine => machine.DecideUpdateFeatures(updates, request.ValidateOnly),
            request.TimeoutMs
        );
        foreach (var result in results)
        {
            if (result.Error != ErrorCode.None)
                return FailedBy(context, result.Error, result.Message);
        }

        var response = new UpdateFeaturesResponse();
        if (context.Version > ListsFeaturesUntilVersion)
            return response;
        foreach (var result in results)
            response.Results.Add(new UpdateFeaturesResponse.UpdatableFeatureResult { Feature = result.Name });
        return response;
    }

    protected override UpdateFeaturesResponse BuildErrorResponse(
        RequestContext context,
        UpdateFeaturesRequest request,
        ErrorCode error
    ) => Failed(context, error, KafkaErrorMessages.Of(error));

    private static UpdateFeaturesResponse FailedBy(RequestContext context, ErrorCode error, string? reason) =>
        Failed(
            context,
            error,
            $"The update failed for all features since the following feature had an error: {reason}"
        );

    private static UpdateFeaturesResponse Failed(RequestContext context, ErrorCode error, string? message)
    {
        context.RecordError(error);
        return new UpdateFeaturesResponse { ErrorCode = error, ErrorMessage = message };
    }

    private static string? UnknownUpgradeTypeIn(RequestContext context, UpdateFeaturesRequest request)
    {
        if (context.Version == 0)
            return null; // v0 has only an allow-downgrade flag
        var update = request.FeatureUpdates.Find(static update =>
            update.UpgradeType is < UpgradeTypeMin or > UpgradeTypeMax
        );
        return update is null
            ? null
            : $"Invalid update version {update.MaxVersionLevel} for feature {update.Feature}."
                + " The controller does not support the given upgrade type.";
    }
}
