namespace RaftLog.TestKit.Network;

/// <summary>The TCP segment with which a <see cref="TcpProxy"/> ends a connection.</summary>
internal enum CloseWith
{
    /// <summary>A graceful close: both peers read the end of the stream.</summary>
    Fin,

    /// <summary>An abortive close: both peers get a socket error, and unsent bytes are lost.</summary>
    Reset,
}
