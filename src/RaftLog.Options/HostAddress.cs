using System.Globalization;
using System.Net;

namespace RaftLog.Server.Configuration;

/// <summary>Parses configured addresses: bind IPs and advertised <c>host:port</c> pairs.</summary>
internal static class HostAddress
{
    /// <summary>The loopback host name, which means both 127.0.0.1 and ::1.</summary>
    public const string Localhost = "localhost";

    /// <summary>True for <see cref="Localhost"/>, ignoring case.</summary>
    public static bool IsLocalhost(string text) => text.Equals(Localhost, StringComparison.OrdinalIgnoreCase);

    /// <summary>Parses a bind address: an IP literal, or <c>localhost</c>, which yields 127.0.0.1.</summary>
    public static bool TryParseIp(string text, out IPAddress address)
    {
        if (IsLocalhost(text))
        {
            address = IPAddress.Loopback;
            return true;
        }

        // IPAddress also accepts "1", "0x7f.1" and "[::1]:9092" (dropping the port). Reject these as likely mistakes.
        var ok =
            IPAddress.TryParse(text, out var parsed)
            && (text.Contains(':') || text.Count(c => c == '.') == 3)
            && (text[0] != '[' || text[^1] == ']');
        address = parsed ?? IPAddress.None;
        return ok;
    }

    /// <summary>Like <see cref="TryParseIp"/>, for options that are already validated.</summary>
    /// <exception cref="FormatException">The text is not a valid bind address.</exception>
    public static IPAddress ParseIp(string text) =>
        TryParseIp(text, out var address) ? address : throw new FormatException($"'{text}' is not an IP address");

    /// <summary>Parses <c>host:port</c> or <c>[ipv6]:port</c> with a port from 1 to 65535.</summary>
    public static bool TrySplit(string text, out string host, out int port)
    {
        host = "";
        port = 0;
        var colon = text.LastIndexOf(':');
        if (colon <= 0)
            return false;
        if (!int.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out port))
            return false;

        host = text[..colon];
        if (host.StartsWith('[') && host.EndsWith(']'))
            host = host[1..^1];
        else if (host.Contains(':'))
            return false;
        return port is >= 1 and <= 65535 && Uri.CheckHostName(host) != UriHostNameType.Unknown;
    }

    /// <summary>Like <see cref="TrySplit"/>, for options that are already validated.</summary>
    /// <exception cref="FormatException">The text is not <c>host:port</c>.</exception>
    public static (string Host, int Port) Split(string text) =>
        TrySplit(text, out var host, out var port)
            ? (host, port)
            : throw new FormatException($"'{text}' is not host:port");

    /// <summary>True for the wildcard addresses 0.0.0.0 and ::, which can be bound but not connected to.</summary>
    public static bool IsAny(string host) =>
        IPAddress.TryParse(host, out var address)
        && (address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any));
}
