using RaftLog.Protocol;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Requests;

/// <summary>One row of the <see cref="ApiTable"/>.</summary>
/// <param name="Order">The ordering relative to other requests on the connection.</param>
/// <param name="Checks">
/// Every authorization check that the handler makes; empty only for APIs that need no authorization.
/// </param>
/// <param name="Handler">Serves <see cref="CurrentVersions"/>.</param>
internal sealed record ServedApi(
    ApiKey Key,
    RequestOrder Order,
    IReadOnlyList<AccessCheck> Checks,
    IRequestHandler Handler
)
{
    internal VersionRange CurrentVersions { get; } = Apis.CurrentVersions(Key);

    /// <summary>Serves the earlier versions; null if there are none, or if they are disabled.</summary>
    internal IRequestHandler? LegacyHandler { get; init; }

    /// <summary>
    /// The versions to advertise. They always include Produce v0, because librdkafka before 2.11.1 does not compress
    /// otherwise (KAFKA-18659).
    /// </summary>
    internal VersionRange Versions =>
        LegacyHandler is not null || Key == ApiKey.Produce ? MessageTable.Get(Key).Versions : CurrentVersions;

    internal static ServedApi Concurrent(ApiKey key, IRequestHandler handler, params AccessCheck[] checks) =>
        new(key, RequestOrder.Concurrent, checks, handler);

    internal static ServedApi Exclusive(ApiKey key, IRequestHandler handler, params AccessCheck[] checks) =>
        new(key, RequestOrder.Exclusive, checks, handler);

    /// <summary>Returns the handler of a decodable version, or null if that version is disabled.</summary>
    internal IRequestHandler? HandlerOf(short version) => version >= CurrentVersions.Lowest ? Handler : LegacyHandler;
}
