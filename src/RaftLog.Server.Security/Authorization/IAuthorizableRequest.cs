using RaftLog.Protocol;

namespace RaftLog.Server.Security.Authorization;

/// <summary>
/// The parts of a request that authorization and auditing need. Kafka calls this <c>AuthorizableRequestContext</c>.
/// </summary>
internal interface IAuthorizableRequest
{
    ClientIdentity Client { get; }

    ApiKey Api { get; }

    /// <summary>
    /// The operation of an HTTP request, because several share one <see cref="Api"/>; otherwise null.
    /// </summary>
    string? Route { get; }

    /// <summary>The request's <c>client.id</c>; empty if it has none.</summary>
    string ClientId { get; }
}
