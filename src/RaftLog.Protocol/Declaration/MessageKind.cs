namespace RaftLog.Protocol;

/// <summary>Distinguishes requests from responses.</summary>
public enum MessageKind
{
    /// <summary>Sent by the client.</summary>
    Request,

    /// <summary>Sent by the broker, always in the version of its request.</summary>
    Response,
}
