namespace RaftLog.Server.Configuration;

/// <summary>The value types that the keys of all listeners share.</summary>
internal static class AddressTypes
{
    internal static readonly WholeNumber Port = new(0, 65535) { TakesNodeId = true };
    internal static readonly Text BindAddress = new("an IP address or localhost", text =>
        HostAddress.TryParseIp(text, out _)
    );
    internal static readonly Text HostAndPort = new("host:port with a port from 1 to 65535", text =>
        HostAddress.TrySplit(text, out _, out _)
    );
}
