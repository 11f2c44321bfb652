namespace RaftLog.Net.Polling;

/// <summary>The events that epoll reports for a socket.</summary>
[Flags]
internal enum SocketEvents
{
    None = 0,

    /// <summary><c>EPOLLIN</c>.</summary>
    Readable = 0x1,

    /// <summary><c>EPOLLOUT</c>.</summary>
    Writable = 0x4,

    /// <summary>Any of <c>EPOLLERR</c>, <c>EPOLLHUP</c> and <c>EPOLLRDHUP</c>: no more bytes will arrive.</summary>
    Closed = 0x8 | 0x10 | 0x2000,
}
