using System.Net;
using RaftLog.Coordination.Metadata;

namespace RaftLog.Server.Configuration;

/// <summary>
/// Derives a node's inter-broker settings from the <c>cluster</c> section: whether it has peers, its bind address and
/// its advertised address.
/// </summary>
internal static class PeerListener
{
    /// <summary>The default port for a broker that is not a seed.</summary>
    public const int DefaultPort = 9093;

    /// <summary>
    /// True for a standalone broker, which opens no inter-broker listener: it has no seeds, or is the only seed.
    /// </summary>
    public static bool IsStandalone(BrokerOptions options) =>
        options.Cluster.Seeds.Count == 0 || (options.Cluster.Seeds.Count == 1 && OwnSeed(options) is not null);

    /// <summary>Returns this node's entry in <c>cluster.seeds</c>, or null if it is not a seed.</summary>
    public static SeedOptions? OwnSeed(BrokerOptions options) =>
        options.Cluster.Seeds.Find(s => s.Id == options.Node.Id);

    /// <summary>Returns the address to bind, or null if it must be configured and is not.</summary>
    public static string? AddressOf(BrokerOptions options)
    {
        if (options.Cluster.Listener.Address is { } configured)
            return configured;
        if (OwnSeed(options) is { } seed)
            return IsAtLoopback(seed) ? HostAddress.Split(seed.Address).Host : null;

        // Default to loopback only if all seeds are local: remote seeds could not connect.
        return options.Cluster.Seeds.TrueForAll(IsAtLoopback) ? "127.0.0.1" : null;
    }

    /// <summary>True if the listener accepts remote connections.</summary>
    public static bool AcceptsRemoteConnections(BrokerOptions options) =>
        !IsStandalone(options)
        && AddressOf(options) is { } address
        && !(HostAddress.TryParseIp(address, out var ip) && IPAddress.IsLoopback(ip));

    /// <summary>The port to bind; 0 for any.</summary>
    public static int PortOf(BrokerOptions options) =>
        options.Cluster.Listener.Port
        ?? (OwnSeed(options) is { } seed ? HostAddress.Split(seed.Address).Port : DefaultPort);

    /// <summary>Returns the endpoint advertised to other brokers once the listener is bound.</summary>
    /// <param name="options">Validated options.</param>
    /// <param name="boundPort">The port actually bound, which matters when the configured port is 0.</param>
    public static PeerEndpoint AdvertisedOf(BrokerOptions options, int boundPort)
    {
        var text = options.Cluster.Listener.Advertised ?? OwnSeed(options)?.Address;
        if (text is null)
            return new PeerEndpoint(HostAddress.ParseIp(AddressOf(options)!).ToString(), boundPort);
        var (host, port) = HostAddress.Split(text);
        return new PeerEndpoint(host, port);
    }

    private static bool IsAtLoopback(SeedOptions seed) =>
        HostAddress.TryParseIp(HostAddress.Split(seed.Address).Host, out var ip) && IPAddress.IsLoopback(ip);
}
