using RaftLog.Net;
using RaftLog.Protocol;
using RaftLog.Server.Configuration;
using RaftLog.Server.Observability;

namespace RaftLog.Server.Security;

/// <summary>
/// The reason for closing a connection. The factory methods return text that follows the words "it sent" in the log
/// message.
/// </summary>
/// <param name="What">The kind of violation; identical for every occurrence.</param>
/// <param name="Detail">Details of this occurrence, and the fix.</param>
internal sealed record ProtocolViolation(string What, string Detail = "") : IRepeatKeySource
{
    public string RepeatName { get; private init; } = What;

    /// <summary>Non-TLS data on a TLS listener.</summary>
    internal static ProtocolViolation Unencrypted(ClientIdentity client) =>
        new("data that is not TLS", "; this listener requires TLS" + Advice(client));

    /// <summary>An unexpected SASL request or legacy raw SASL token. Its content is never logged.</summary>
    internal static ProtocolViolation Sasl(ClientIdentity client) =>
        new(
            "SASL credentials",
            client.Security switch
            {
                ListenerSecurity.Plaintext => Plaintext(client),
                ListenerSecurity.Tls => "; this listener does not use SASL" + Advice(client),
                _ => " without a preceding SaslHandshake",
            }
        );

    /// <summary>Bytes of a protocol that is not Kafka's.</summary>
    internal static ProtocolViolation Foreign(string protocol, ClientIdentity client) =>
        new(
            protocol,
            protocol == ForeignProtocol.Http
                ? "; this port serves the Kafka protocol, and metrics and health are at the admin endpoint (admin.port)"
                : Plaintext(client)
        );

    /// <summary>A frame with an invalid or excessive length.</summary>
    internal static ProtocolViolation Length(int bytes, int bytesMax, bool isUnauthenticated) =>
        bytes <= 0 ? new("data that is not the Kafka protocol", $": a request of {bytes} bytes")
        : isUnauthenticated
            ? new(
                "a request that is too large before authentication",
                $": {bytes} bytes, and at most {bytesMax} are accepted"
            )
        : new(
            "a request that is too large",
            $": {bytes} bytes, and at most {bytesMax} are accepted (network.requestBytesMax)"
        );

    /// <summary>A request from an unauthenticated client on a SASL listener.</summary>
    internal static ProtocolViolation BeforeAuthentication(ApiKey api, ClientIdentity client) =>
        new($"a {api} request before authentication", "; this listener requires SASL" + Advice(client));

    /// <summary>More requests than any authentication needs.</summary>
    internal static ProtocolViolation TooManyBeforeAuthentication(int countMax) =>
        new($"more than {countMax} requests without authenticating");

    internal static ProtocolViolation AfterFailedAuthentication(ApiKey api) =>
        new($"a {api} request after failed authentication");

    /// <summary>A request from a client that did not re-authenticate before its session expired.</summary>
    internal static ProtocolViolation SessionExpired(ApiKey api) =>
        new(
            $"a {api} request after its SASL session expired",
            " (the lifetime of its token, or sasl.sessionLifetime of the listener)"
        );

    internal static ProtocolViolation Version(ApiKey api, short version)
    {
        var known = MessageTable.Get(api).Versions;
        var unsupported = $", which is not supported (supported versions: {known.Lowest} to {known.Highest})";
        var detail = known.Contains(version)
            ? ", which network.legacyProtocol disables. Set it to true, or upgrade the client"
            : $"{unsupported}. Use {(version < known.Lowest ? "a newer" : "an older")} client";
        return new($"version {version} of {api}", detail)
        {
            // Keep the version out of the log rate-limit key: unauthenticated clients could send all 65,536 values.
            RepeatName = $"a version of {api}",
        };
    }

    public override string ToString() => What + Detail;

    private static string Plaintext(ClientIdentity client) => "; this listener uses plaintext" + Advice(client);

    private static string Advice(ClientIdentity client) =>
        $", so set the client's security.protocol to {client.Security.KafkaName()}";
}
