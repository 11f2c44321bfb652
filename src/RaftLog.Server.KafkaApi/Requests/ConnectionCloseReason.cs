namespace RaftLog.Server.KafkaApi.Requests;

internal enum ConnectionCloseReason : byte
{
    /// <summary>The client disconnected, or the network failed.</summary>
    ByClient,

    /// <summary>The client sent non-Kafka data or an unsupported request.</summary>
    Protocol,

    /// <summary>
    /// A timeout expired: the connection was idle, a request or handshake was too slow, or a response stayed unread.
    /// </summary>
    Idle,

    /// <summary>A request failed, and closing is the only way to report it, as with acks=0.</summary>
    RequestFailed,

    /// <summary>Authentication failed, or the client certificate was revoked.</summary>
    LoginFailed,

    /// <summary>The broker has no controller or a failed disk, and sends the client to another broker.</summary>
    StaleMetadata,

    /// <summary>The client did not read a response whose memory other clients needed.</summary>
    StalledReader,

    /// <summary>The broker is stopping.</summary>
    Drained,

    /// <summary>An internal broker error, which is logged.</summary>
    OwnFault,
}
