using System.Globalization;
using System.Net;

namespace RaftLog.Server.Observability;

/// <summary>The line on stdout that scripts and containers wait for. Its format must stay stable.</summary>
public static class ReadyLine
{
    /// <summary>
    /// <c>RaftLog is ready: kafka=localhost:9092 admin=http://localhost:9644 node=1 version=0.5.0 startup=0.41s</c>
    /// </summary>
    /// <param name="kafka">The listeners' bound endpoints in configuration order. They are joined by commas.</param>
    /// <param name="admin">The bound admin endpoint. Null prints <c>admin=none</c>.</param>
    /// <param name="nodeId">The broker's <c>node.id</c>.</param>
    /// <param name="startup">Time from the start of the process.</param>
    /// <param name="isAdminEncrypted">Whether the admin endpoint uses HTTPS.</param>
    public static string Format(
        IEnumerable<EndPoint> kafka,
        EndPoint? admin,
        int nodeId,
        TimeSpan startup,
        bool isAdminEncrypted = false
    )
    {
        var listeners = string.Join(',', kafka.Select(Reachable));
        var adminUrl = admin is null ? "none" : AdminUrl(admin, isAdminEncrypted);
        return string.Create(
            CultureInfo.InvariantCulture,
            $"RaftLog is ready: kafka={listeners} admin={adminUrl} node={nodeId} version={BuildIdentity.Version} startup={startup.TotalSeconds:0.00}s"
        );
    }

    /// <summary>The URL of the admin endpoint bound at <paramref name="endPoint"/>.</summary>
    public static string AdminUrl(EndPoint endPoint, bool isEncrypted = false) =>
        (isEncrypted ? "https://" : "http://") + Reachable(endPoint);

    /// <summary>
    /// Returns the <c>host:port</c> for connecting from this machine. Wildcard addresses, 127.0.0.1 and ::1 become
    /// <c>localhost</c>.
    /// </summary>
    public static string Reachable(EndPoint endPoint) =>
        endPoint switch
        {
            IPEndPoint ip when IsLocal(ip.Address) => string.Create(
                CultureInfo.InvariantCulture,
                $"localhost:{ip.Port}"
            ),
            IPEndPoint ip => ip.ToString(),
            DnsEndPoint dns => string.Create(CultureInfo.InvariantCulture, $"{dns.Host}:{dns.Port}"),
            _ => endPoint.ToString() ?? "",
        };

    private static bool IsLocal(IPAddress address) =>
        address.Equals(IPAddress.Loopback)
        || address.Equals(IPAddress.IPv6Loopback)
        || address.Equals(IPAddress.Any)
        || address.Equals(IPAddress.IPv6Any);
}
