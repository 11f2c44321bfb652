using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace RaftLog.Net;

/// <summary>
/// An address a server is to listen on, whose sockets can be opened before the server starts: whoever does so knows what the address is for and can
/// say what is wrong with it. <see cref="SocketListenerFactory"/> takes the sockets over.
/// </summary>
/// <remarks><c>localhost</c> is two addresses, 127.0.0.1 and ::1, with one port. Where only one can be had, it serves that one.</remarks>
public sealed class ListenEndPoint : IPEndPoint, IDisposable
{
    /// <summary>Ports that are tried until one is free on both addresses of localhost.</summary>
    private const int PortsTriedMax = 50;

    private readonly IPAddress[] _addresses;
    private List<Socket> _sockets = [];

    /// <summary>One address.</summary>
    /// <param name="address">The address; <c>::</c> takes IPv4 as well.</param>
    /// <param name="port">The port; 0 for one that is free.</param>
    public ListenEndPoint(IPAddress address, int port) : this([address], port)
    {
    }

    /// <summary>Several addresses with one port, of which those that the machine does not have are left out.</summary>
    internal ListenEndPoint(IPAddress[] addresses, int port) : base(addresses[0], port) => _addresses = addresses;

    /// <summary>Both addresses of this machine's loopback.</summary>
    /// <param name="port">The port; 0 for one that is free on both.</param>
    public static ListenEndPoint Localhost(int port) => new([IPAddress.Loopback, IPAddress.IPv6Loopback], port);

    /// <summary>The bound on accepted connections; null for none. Set before the server starts.</summary>
    public ConnectionSlots? Slots { get; set; }

    /// <summary>True for <see cref="Localhost"/>.</summary>
    public bool IsLocalhost => _addresses.Length > 1;

    /// <summary>The other address of localhost, when another program has the port there; null when none has.</summary>
    public IPEndPoint? TakenByOthers { get; private set; }

    /// <summary>How many addresses are open; 0 before <see cref="Open"/> and after the sockets were taken.</summary>
    internal int OpenCount => _sockets.Count;

    /// <summary>Opens the sockets: from here on connections are accepted by the system, and wait for the server.</summary>
    /// <exception cref="ListenException">An address cannot be had.</exception>
    public void Open()
    {
        for (var tried = 1; ; tried++)
        {
            try
            {
                OpenAll();
                return;
            }
            catch (ListenException e) when (Port == 0 && e.Error == SocketError.AddressAlreadyInUse && tried < PortsTriedMax)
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

    /// <summary>Closes what nobody has taken over.</summary>
    public void Dispose()
    {
        foreach (var socket in _sockets) socket.Dispose();
        _sockets = [];
    }

    /// <summary>Hands the sockets over; opens them when nobody has.</summary>
    internal IReadOnlyList<Socket> Take()
    {
        if (_sockets.Count == 0) Open();
        var taken = _sockets;
        _sockets = [];
        return taken;
    }

    private void OpenAll()
    {
        var port = Port;
        for (var i = 0; i < _addresses.Length; i++)
        {
            var isLastChance = i == _addresses.Length - 1 && _sockets.Count == 0;
            try
            {
                var socket = Listen(new IPEndPoint(_addresses[i], port));
                _sockets.Add(socket);
                port = ((IPEndPoint)socket.LocalEndPoint!).Port; // bound
            }
            catch (ListenException e) when (!isLastChance && IsMissing(e.Error))
            {
                // The machine has no such loopback address, so no client can use it.
            }
            catch (ListenException e) when (Port != 0 && _sockets.Count > 0 && e.Error == SocketError.AddressAlreadyInUse)
            {
                TakenByOthers = e.Address;
            }
        }
    }

    private static bool IsMissing(SocketError error) =>
        error is SocketError.AddressNotAvailable or SocketError.AddressFamilyNotSupported or SocketError.ProtocolFamilyNotSupported
            or SocketError.ProtocolNotSupported;

    private static Socket Listen(IPEndPoint address)
    {
        Socket? socket = null;
        try
        {
            socket = SocketTransportOptions.CreateDefaultBoundListenSocket(address);

            // Two who have bound the same port learn of each other only here.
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
