using RaftLog.Protocol;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Requests;

/// <summary>One row of the <see cref="ApiTable"/>.</summary>
/// <param name="Versions">The versions to advertise.</param>
/// <param name="Order">The ordering relative to other requests on the connection.</param>
/// <param name="Checks">
/// Every authorization check that the handler makes; empty only for APIs that need no authorization.
/// </param>
internal sealed record ServedApi(
    ApiKey Key,
    VersionRange Versions,
    RequestOrder Order,
    IReadOnlyList<AccessCheck> Checks,
    IRequestHandler Handler
)
{
    internal static ServedApi Concurrent(ApiKey key, IRequestHandler handler, params AccessCheck[] checks) =>
        new(key, Apis.AdvertisedVersions(key), RequestOrder.Concurrent, checks, handler);

    internal static ServedApi Exclusive(ApiKey key, IRequestHandler handler, params AccessCheck[] checks) =>
        new(key, Apis.AdvertisedVersions(key), RequestOrder.Exclusive, checks, handler);
}
