using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace RaftLog.Net;

/// <summary>
/// A listen address whose sockets can be opened before the server starts. The caller knows what the address is for, so
/// it can report a precise error if binding fails. <see cref="SocketListenerFactory"/> then takes ownership of the
/// sockets.
/// </summary>
/// <remarks>
/// <c>localhost</c> means 127.0.0.1 and ::1 on the same port. If only one address is available, only that address is
/// used.
/// </remarks>
public sealed class ListenEndPoint : IPEndPoint, IDisposable
{
    /// <summary>The maximum number of attempts to find a port that is free on both localhost addresses.</summary>
    private const int PortsTriedMax = 50;

    private readonly IPAddress[] _addresses;
    private List<Socket> _sockets = [];

    /// <summary>Creates an endpoint for a single address.</summary>
    /// <param name="address">The address; <c>::</c> also accepts IPv4.</param>
    /// <param name="port">The port; 0 picks a free port.</param>
    public ListenEndPoint(IPAddress address, int port)
        : this([address], port) { }

    /// <summary>
    /// Creates an endpoint for several addresses on one port. Addresses that the machine does not have are skipped.
    /// </summary>
    internal ListenEndPoint(IPAddress[] addresses, int port)
        : base(addresses[0], port) => _addresses = addresses;

    /// <summary>Creates an endpoint for the IPv4 and IPv6 loopback addresses.</summary>
    /// <param name="port">The port; 0 picks a port that is free on both addresses.</param>
    public static ListenEndPoint Localhost(int port) => new([IPAddress.Loopback, IPAddress.IPv6Loopback], port);

    /// <summary>The bound on accepted connections; null for none. Set before the server starts.</summary>
    public ConnectionSlots? Slots { get; set; }

    /// <summary>
    /// True to serve the connections on RaftLog's own socket threads where the system has epoll (ADR 0039). Not for
    /// HTTP. Set before the server starts.
    /// </summary>
    public bool IsPolled { get; set; }

    /// <summary>True for <see cref="Localhost"/>.</summary>
    public bool IsLocalhost => _addresses.Length > 1;

    /// <summary>The localhost address that was skipped because another process uses the port; null if none.</summary>
    public IPEndPoint? AddressInUse { get; private set; }

    /// <summary>The number of open sockets; 0 before <see cref="Open"/> and after <c>Take</c>.</summary>
    internal int OpenCount => _sockets.Count;

    /// <summary>Opens the sockets. The kernel then queues incoming connections until the server accepts them.</summary>
    /// <exception cref="ListenException">An address cannot be bound.</exception>
    public void Open()
    {
        for (var tried = 1; ; tried++)
        {
            try
            {
                OpenAll();
                return;
            }
            catch (ListenException e)
                when (Port == 0 && e.Error == SocketError.AddressAlreadyInUse && tried < PortsTriedMax)
            {
                // The port that was free on one address is taken on the other.
                Dispose();
            }
            catch
            {
                Dispose();
                throw;
            }
        }
    }

    /// <summary>Closes the sockets that this endpoint still owns.</summary>
    public void Dispose()
    {
        foreach (var socket in _sockets)
            socket.Dispose();
        _sockets = [];
    }

    /// <summary>Transfers ownership of the sockets to the caller, opening them first if necessary.</summary>
    internal IReadOnlyList<Socket> Take()
    {
        if (_sockets.Count == 0)
            Open();
        var taken = _sockets;
        _sockets = [];
        return taken;
    }

    private void OpenAll()
    {
        var port = Port;
        for (var i = 0; i < _addresses.Length; i++)
        {
            var isLastAttempt = i == _addresses.Length - 1 && _sockets.Count == 0;
            try
            {
                var socket = Listen(new IPEndPoint(_addresses[i], port));
                _sockets.Add(socket);
                // LocalEndPoint is not null: the socket is bound.
                port = ((IPEndPoint)socket.LocalEndPoint!).Port;
            }
            catch (ListenException e) when (!isLastAttempt && IsMissing(e.Error))
            {
                // The machine has no such loopback address, so no client can use it.
            }
            catch (ListenException e)
                when (Port != 0 && _sockets.Count > 0 && e.Error == SocketError.AddressAlreadyInUse)
            {
                AddressInUse = e.Address;
            }
        }
    }

    private static bool IsMissing(SocketError error) =>
        error
            is SocketError.AddressNotAvailable
                or SocketError.AddressFamilyNotSupported
                or SocketError.ProtocolFamilyNotSupported
                or SocketError.ProtocolNotSupported;

    private static Socket Listen(IPEndPoint address)
    {
        Socket? socket = null;
        try
        {
            socket = SocketTransportOptions.CreateDefaultBoundListenSocket(address);

            // If two sockets have bound the same port, the conflict is only reported here.
            socket.Listen(SocketTransport.Backlog);
            return socket;
        }
        catch (SocketException e)
        {
            socket?.Dispose();
            throw new ListenException(address, e);
        }
    }
}
