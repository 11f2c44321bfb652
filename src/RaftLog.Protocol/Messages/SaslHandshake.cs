namespace RaftLog.Protocol.Messages;

/// <summary>SaslHandshake (key 17), request, versions 0-1. Chooses a SASL mechanism.</summary>
/// <remarks>
/// After a v0 handshake, raw tokens follow on the socket. After v1 they are wrapped in SaslAuthenticate.
/// </remarks>
[KafkaMessage(ApiKey.SaslHandshake, MessageKind.Request, "0-1")]
public sealed partial class SaslHandshakeRequest
{
    public partial string Mechanism { get; set; }
}

/// <summary>SaslHandshake (key 17), response, versions 0-1. The mechanisms this listener offers.</summary>
[KafkaMessage(ApiKey.SaslHandshake, MessageKind.Response, "0-1")]
public sealed partial class SaslHandshakeResponse
{
    public partial ErrorCode ErrorCode { get; set; }

    public partial List<string> Mechanisms { get; set; }
}
