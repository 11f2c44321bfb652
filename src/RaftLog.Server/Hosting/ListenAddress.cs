using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using RaftLog.Net;
using RaftLog.Server.Configuration;

namespace RaftLog.Server.Hosting;

/// <summary>A listen address and the configuration section that defines it.</summary>
/// <param name="section">The section with <c>address</c> and <c>port</c>: <c>listeners.0</c>.</param>
/// <param name="endPoint">The endpoint to bind.</param>
internal sealed class ListenAddress(string section, ListenEndPoint endPoint)
{
    internal ListenEndPoint EndPoint => endPoint;

    /// <summary>The Kafka listeners in their order, then the admin endpoint.</summary>
    internal static List<ListenAddress> ForClients(BrokerOptions options) =>
        [
            .. options.Listeners.Select((l, i) => Of(options, $"listeners.{i}", l.Address, l.Port)),
            Of(options, "admin", options.Admin.Address, options.Admin.Port),
        ];

    internal static ListenAddress ForPeers(BrokerOptions options) =>
        // AddressOf does not return null: the options were validated at startup.
        Of(options, "cluster.listener", PeerListener.AddressOf(options)!, PeerListener.PortOf(options));

    /// <summary>Opens the sockets.</summary>
    /// <param name="logger">
    /// Receives a warning if another program holds the port on one of localhost's addresses.
    /// </param>
    /// <exception cref="BrokerStartException">
    /// The address cannot be bound. The message gives the cause and the fix.
    /// </exception>
    internal void Open(ILogger logger)
    {
        try
        {
            endPoint.Open();
        }
        catch (ListenException e)
        {
            throw new BrokerStartException(Explain(e), e);
        }

        if (endPoint.AddressInUse is { } taken)
            ServerLog.ListensOnOneAddress(logger, taken.Port, taken.Address, section, endPoint.Address);
    }

    internal static ListenAddress Of(BrokerOptions options, string section, string address, int port)
    {
        if (!HostAddress.IsLocalhost(address))
        {
            // :: means all addresses of both families, so one configuration also works on a machine without IPv6.
            var parsed = HostAddress.ParseIp(address);
            var bound = parsed.Equals(IPAddress.IPv6Any) && !Socket.OSSupportsIPv6 ? IPAddress.Any : parsed;
            return new ListenAddress(section, new ListenEndPoint(bound, port));
        }

        // If another listener explicitly binds ::1 on this port, localhost binds only IPv4.
        var isIPv6Elsewhere =
            port != 0
            && options
                .Listeners.Select(static l => (l.Address, l.Port))
                .Append((options.Admin.Address, options.Admin.Port))
                .Any(other =>
                    other.Port == port
                    && HostAddress.TryParseIp(other.Address, out var ip)
                    && ip.Equals(IPAddress.IPv6Loopback)
                );
        return new ListenAddress(
            section,
            isIPv6Elsewhere ? new ListenEndPoint(IPAddress.Loopback, port) : ListenEndPoint.Localhost(port)
        );
    }

    private string Explain(ListenException failure)
    {
        var (ip, port) = (failure.Address.Address, failure.Address.Port);
        switch (failure.Error)
        {
            case SocketError.AddressAlreadyInUse:
                return $"port {port} on {ip} is already in use ({section}): stop the process that uses it, or choose another port with {section}.port";
            case SocketError.AccessDenied:
                return $"port {port} on {ip} cannot be bound, permission denied ({section}): ports below 1024 need CAP_NET_BIND_SERVICE; choose another port with {section}.port";
            case SocketError.AddressNotAvailable:
                return $"{ip} is not an address of this machine ({section}.address): 0.0.0.0 listens on all interfaces, and 'advertised' sets the address to connect to";
            case SocketError.AddressFamilyNotSupported:
                return $"{ip} cannot be bound ({section}.address): this machine has no {(ip.AddressFamily == AddressFamily.InterNetworkV6 ? "IPv6" : "IPv4")}";
            default:
                return $"port {port} on {ip} cannot be bound ({section}): {failure.InnerException?.Message}";
        }
    }
}
