using System.Net;
using System.Net.Sockets;

namespace RaftLog.Net;

/// <summary>Thrown when binding or listening on an address fails.</summary>
/// <param name="cause">The socket error.</param>
public sealed class ListenException(IPEndPoint address, SocketException cause)
    : IOException($"{address}: {cause.Message}", cause)
{
    /// <summary>The address that failed. For localhost, the specific loopback address.</summary>
    public IPEndPoint Address => address;

    /// <summary>The socket error code.</summary>
    public SocketError Error => cause.SocketErrorCode;
}
