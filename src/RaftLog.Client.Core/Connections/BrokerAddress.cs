using System.Globalization;

namespace RaftLog.Client.Connections;

/// <summary>A broker's host and port.</summary>
internal readonly record struct BrokerAddress(string Host, int Port)
{
    private const int DefaultPort = 9092;

    /// <summary><c>host:port</c>, with brackets around an IPv6 address.</summary>
    public override string ToString() => Host.Contains(':') ? $"[{Host}]:{Port}" : $"{Host}:{Port}";

    /// <summary>Parses a comma-separated list.</summary>
    /// <exception cref="ArgumentException">The list is empty, or an entry is not <c>host:port</c>.</exception>
    internal static BrokerAddress[] ParseList(string servers)
    {
        ArgumentNullException.ThrowIfNull(servers);
        var parts = servers.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        if (parts.Length == 0)
            throw new ArgumentException(
                "BootstrapServers names no broker: write host:port, as in localhost:9092.",
                nameof(servers)
            );
        return Array.ConvertAll(parts, Parse);
    }

    private static BrokerAddress Parse(string text)
    {
        // An IPv6 address without brackets has colons, but no port.
        var colon = text.LastIndexOf(':');
        var hasPort =
            colon >= 0
            && (text[0] == '[' ? text[colon - 1] == ']' : text.IndexOf(':', StringComparison.Ordinal) == colon);
        var host = (hasPort ? text[..colon] : text).Trim('[', ']');
        var port = DefaultPort;
        var isRight =
            host.Length > 0
            && !host.Contains('/')
            && (
                !hasPort
                || int.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out port)
            );
        return isRight && port is > 0 and <= ushort.MaxValue
            ? new BrokerAddress(host, port)
            : throw new ArgumentException(
                $"'{text}' in BootstrapServers is not host:port, as in localhost:9092.",
                nameof(text)
            );
    }
}
