using System.Buffers;
using RaftLog.Configs;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Requests;

namespace RaftLog.Server.KafkaApi.Handlers;

/// <summary>ApiVersions (key 18), versions 0-4.</summary>
/// <remarks>
/// Returns the supported API versions and the finalized features. v3 is flexible and adds client software (KIP-511); v4
/// adds supported features with a minimum of 0. Divergences from Kafka: any printable software name is accepted.
/// </remarks>
internal sealed class ApiVersionsHandler(IClusterMetadata cluster, IRequestMetrics metrics, Func<ApiTable> table)
    : SyncRequestHandler<ApiVersionsRequest, ApiVersionsResponse>
{
    private const int SoftwareCharsMax = 64;

    private static readonly SearchValues<char> SoftwareChars = SearchValues.Create(
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._+"
    );

    protected override ApiVersionsResponse Process(RequestContext context, ApiVersionsRequest request)
    {
        if (context.Version >= 3)
            RecordSoftware(context, request);
        var response = new ApiVersionsResponse { ApiKeys = table().Advertised() };
        if (context.Version >= 3)
            AddFeatures(response, context.Version);
        return response;
    }

    protected override ApiVersionsResponse BuildErrorResponse(
        RequestContext context,
        ApiVersionsRequest request,
        ErrorCode error
    ) => new() { ErrorCode = error, ApiKeys = table().Advertised() };

    /// <summary>
    /// Records the client software for diagnostics. The names become metric labels, so unusual names are ignored.
    /// </summary>
    private void RecordSoftware(RequestContext context, ApiVersionsRequest request)
    {
        if (context.Client.Software is not null)
            return;
        if (!IsValidSoftwareText(request.ClientSoftwareName) || !IsValidSoftwareText(request.ClientSoftwareVersion))
            return;
        context.Client.Software = (request.ClientSoftwareName, request.ClientSoftwareVersion);
        metrics.SoftwareConnected(request.ClientSoftwareName, request.ClientSoftwareVersion);
    }

    private static bool IsValidSoftwareText(string text) =>
        text.Length is > 0 and <= SoftwareCharsMax && !text.AsSpan().ContainsAnyExcept(SoftwareChars);

    private void AddFeatures(ApiVersionsResponse response, short version)
    {
        foreach (var feature in ClusterFeatures.Supported)
        {
            // Before ApiVersions v4, clients throw if a feature's minimum level is 0 (KAFKA-17011).
            if (version < 4 && feature.LevelMin == 0)
                continue;
            response.SupportedFeatures.Add(
                new ApiVersionsResponse.SupportedFeatureKey
                {
                    Name = feature.Name,
                    MinVersion = feature.LevelMin,
                    MaxVersion = feature.LevelMax,
                }
            );
        }

        var image = cluster.Image;
        response.FinalizedFeaturesEpoch = image.FeaturesEpoch;
        foreach (
            var (name, level) in image.Features.SetItem(ClusterFeatures.FormatLevelFeature, (short)image.FormatLevel)
        )
        {
            response.FinalizedFeatures.Add(
                new ApiVersionsResponse.FinalizedFeatureKey
                {
                    Name = name,
                    MinVersionLevel = level,
                    MaxVersionLevel = level,
                }
            );
        }
    }
}
