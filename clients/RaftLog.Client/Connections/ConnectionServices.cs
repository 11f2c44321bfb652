using RaftLog.Client.Connections.Security;

namespace RaftLog.Client.Connections;

/// <summary>State shared by all connections of a client.</summary>
/// <param name="Options">The timeouts, clock and client id.</param>
/// <param name="Frames">The buffer pool for response frames.</param>
internal sealed record ConnectionServices(RaftLogClientOptions Options, PayloadPool Frames)
{
    /// <summary>The library version reported to brokers.</summary>
    internal static string Version { get; } = typeof(ConnectionServices).Assembly.GetName().Version?.ToString(3) ?? "0";

    /// <summary>Null unless tokens come from an OIDC issuer.</summary>
    internal OidcTokenCache? Tokens { get; } = Options.Sasl?.Oidc?.NewCache(Options);
}
