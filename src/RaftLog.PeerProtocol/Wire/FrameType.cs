namespace RaftLog.PeerProtocol.Wire;

/// <summary>The type of a frame. The values are part of the wire format and are never reused.</summary>
internal enum FrameType : byte
{
    /// <summary>Invalid, so that a zeroed header is never mistaken for a frame.</summary>
    None = 0,

    /// <summary>Raft messages without entries, one after the other.</summary>
    Messages = 1,

    /// <summary>AppendEntries of any number of groups, each with its entries.</summary>
    Appends = 2,

    /// <summary>Heartbeats and acknowledgements of many groups, column by column.</summary>
    Beats = 3,

    /// <summary>A broker heartbeat, with a digest of quiesced groups and the state of the sender's disk.</summary>
    NodeHeartbeat = 4,

    /// <summary>One step of the quiescence protocol.</summary>
    Quiesce = 5,

    /// <summary>
    /// Requests a <see cref="Pong"/> with the same number, which confirms that all earlier frames were read.
    /// </summary>
    Ping = 6,

    /// <summary>The response to a <see cref="Ping"/>.</summary>
    Pong = 7,

    /// <summary>A non-Raft RPC request.</summary>
    CallRequest = 8,

    /// <summary>An RPC response.</summary>
    CallResponse = 9,

    /// <summary>
    /// Sent by the acceptor: the dialler must stop sending requests on this connection, and reconnect.
    /// </summary>
    GoAway = 10,
}

/// <summary>Forward-compatibility flags for receivers that do not fully understand a frame.</summary>
[Flags]
internal enum FrameFlags : byte
{
    /// <summary>The receiver must understand the whole frame.</summary>
    None = 0,

    /// <summary>A receiver that does not know the type skips the frame.</summary>
    Optional = 1,

    /// <summary>The receiver ignores any bytes after the last field it knows.</summary>
    Trailing = 2,
}

internal enum FrameReadStatus : byte
{
    /// <summary>A whole, intact frame.</summary>
    Done,

    /// <summary>The frame has not fully arrived.</summary>
    NeedMoreData,

    /// <summary>The header is invalid: its CRC does not match, or its reserved bytes are not zero.</summary>
    BadHeader,

    /// <summary>The announced length is over the limit.</summary>
    TooLong,

    /// <summary>The body's checksum is wrong.</summary>
    BadBody,
}
