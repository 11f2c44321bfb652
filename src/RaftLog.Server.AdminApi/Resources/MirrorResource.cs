using RaftLog.Admin.Models;
using RaftLog.Protocol;
using RaftLog.Server.AdminApi.Requests;
using RaftLog.Server.Mirroring;
using RaftLog.Server.Mirroring.Calls;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>
/// Handles the routes of mirrors. They need Alter on the cluster, because they use the brokers' credentials for another
/// cluster, and reveal its topics, groups and users.
/// </summary>
internal static class MirrorResource
{
    private const int PatternsMax = 10_000;
    private const int PatternLengthMax = 1024;

    /// <summary>The patterns are stored in the metadata, and each change of the mirror stores them again.</summary>
    private const int TotalLengthMax = 256 << 10;

    private static readonly ApiParameter Partitions = ApiParameter.Flag(
        "partitions",
        "True to list each topic's partitions."
    );

    internal static ApiRoute[] Routes(ApiJson json) =>
        [
            ApiRoute.Get(
                "mirrors",
                "listMirrors",
                "Lists the mirrors with their lag and problems",
                json.MirrorList,
                ListAsync,
                Partitions
            ),
            ApiRoute.Post(
                "mirrors/{source}/start",
                "startMirror",
                "Checks a source, and starts, resumes or changes its mirror",
                json.MirrorStart,
                json.MirrorReceipt,
                StartAsync
            ),
            ApiRoute.Post(
                "mirrors/{source}/stop",
                "stopMirror",
                "Pauses a mirror",
                json.MirrorStop,
                json.MirrorReceipt,
                StopAsync
            ),
            ApiRoute.Post(
                "mirrors/{source}/promote",
                "promoteMirror",
                "Makes mirrored topics writable, or lists the obstacles",
                json.MirrorPromotion,
                json.MirrorReceipt,
                PromoteAsync
            ),
        ];

    private static Task<MirrorList> ListAsync(ApiRequest request)
    {
        request.Caller.RequireOnCluster(ApiKey.DescribeCluster, AclOperation.Alter);
        return request.Services.Mirrors.ListAsync(request.Flag(Partitions), request.Aborted);
    }

    private static Task<MirrorReceipt> StartAsync(ApiRequest request, MirrorStart body)
    {
        request.Caller.RequireOnCluster(ApiKey.CreateTopics, AclOperation.Alter);
        Validate(body.Settings?.Topics, "topics", mayBeEmpty: false);
        Validate(body.Settings?.ExcludedTopics, "excludedTopics", mayBeEmpty: true);
        Validate(body.Settings?.Groups, "groups", mayBeEmpty: true);
        if (body.Settings is { ReplicationFactor: 0 or < -1 } or { BytesPerSecondMax: < 0 })
            throw ApiException.Invalid(
                "The field replicationFactor must be positive or -1, and bytesPerSecondMax must not be negative."
            );
        return ChangeAsync(request, new(request.Name, Start: body), body.DryRun ? null : "start");
    }

    private static Task<MirrorReceipt> StopAsync(ApiRequest request, MirrorStop body)
    {
        request.Caller.RequireOnCluster(ApiKey.CreateTopics, AclOperation.Alter);
        return ChangeAsync(request, new(request.Name, Stop: body), body.DryRun ? null : "stop");
    }

    private static Task<MirrorReceipt> PromoteAsync(ApiRequest request, MirrorPromotion body)
    {
        request.Caller.RequireOnCluster(ApiKey.CreateTopics, AclOperation.Alter);
        Validate(body.Topics, "topics", mayBeEmpty: false);
        var change = $"promote {string.Join(',', body.Topics ?? ["all topics"])}{(body.Force ? " by force" : "")}";
        return ChangeAsync(request, new(request.Name, Promotion: body), body.DryRun ? null : change);
    }

    private static void Validate(IReadOnlyList<string>? patterns, string field, bool mayBeEmpty)
    {
        if (
            patterns is { Count: > PatternsMax }
            || (patterns is [] && !mayBeEmpty)
            || patterns?.Any(static each => each is not { Length: > 0 and <= PatternLengthMax }) == true
            || patterns?.Sum(static each => each.Length) > TotalLengthMax
        )
            throw ApiException.Invalid(
                $"The field {field} must list {(mayBeEmpty ? 0 : 1)} to {PatternsMax} patterns, each of 1 to {PatternLengthMax} characters, and of at most {TotalLengthMax} together."
            );
    }

    /// <summary>
    /// Audits a change unless obstacles prevented it, because a waiting promotion is requested repeatedly.
    /// </summary>
    private static async Task<MirrorReceipt> ChangeAsync(ApiRequest request, MirrorRequest change, string? description)
    {
        try
        {
            var receipt = await request.Services.Mirrors.ChangeAsync(change);
            if (receipt.IsApplied)
                Audit(ErrorCode.None);
            return receipt;
        }
        catch (MirrorException e)
        {
            Audit(e.Error);
            throw e.Error == ErrorCode.PolicyViolation
                ? ApiException.Conflict(e.Error, e.Message)
                : ApiException.Of(e.Error, $"Mirror '{request.Name}'", e.Message);
        }

        void Audit(ErrorCode outcome)
        {
            if (description is not null)
                request.Caller.Audit(ApiKey.CreateTopics, $"mirror {request.Name}", description, outcome);
        }
    }
}
