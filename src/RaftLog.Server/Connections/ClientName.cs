using RaftLog.Server.Requests;

namespace RaftLog.Server.Connections;

/// <summary>A client as people know it, whichever connection it uses.</summary>
/// <param name="Id">Its <c>client.id</c>, or the beginning of a long one.</param>
/// <param name="Host">Its IP address.</param>
internal readonly record struct ClientName(string Id, string Host)
{
    /// <summary>Those of Kafka Streams are long, and differ at the end.</summary>
    private const int IdCharsMax = 256;

    internal static ClientName Of(RequestContext request) => new(Cut(request.ClientId), ConnectionLimiter.Normalise(request.Client.Address.Address).ToString());

    /// <summary>From what a coordinator says of a member.</summary>
    internal static ClientName OfMember(string clientId, string clientHost) => new(Cut(clientId), HostOfMember(clientHost));

    /// <summary>Kafka writes the addresses of members with a slash before them.</summary>
    internal static string HostOfMember(string clientHost) => clientHost.TrimStart('/');

    /// <inheritdoc/>
    public override string ToString() => Id.Length == 0 ? $"at {Host}" : $"'{Id}' at {Host}";

    private static string Cut(string id) => id.Length <= IdCharsMax ? id : id[..IdCharsMax];
}
