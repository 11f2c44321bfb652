using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.Security;

namespace RaftLog.Server.KafkaApi.Requests;

/// <summary>A client's display name, which is the same across its connections.</summary>
/// <param name="Id">The <c>client.id</c>, truncated if long.</param>
/// <param name="Host">The client's IP address.</param>
internal readonly record struct ClientName(string Id, string Host)
{
    /// <summary>
    /// The maximum length of the client id. It is high because Kafka Streams client ids are long and differ only at the
    /// end.
    /// </summary>
    private const int IdCharsMax = 256;

    internal static ClientName Of(RequestContext request) =>
        new(Truncate(request.ClientId), ClientIdentity.NormalizeAddress(request.Client.Address.Address).ToString());

    /// <summary>Creates the name from a coordinator's description of a group member.</summary>
    internal static ClientName OfMember(string clientId, string clientHost) =>
        new(Truncate(clientId), MemberHost.AddressOf(clientHost));

    public override string ToString() => Id.Length == 0 ? $"at {Host}" : $"'{Id}' at {Host}";

    private static string Truncate(string id) => id.Length <= IdCharsMax ? id : id[..IdCharsMax];
}
