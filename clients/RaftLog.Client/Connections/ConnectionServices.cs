using RaftLog.Client.Connections.Security;

namespace RaftLog.Client.Connections;

/// <summary>What all connections of a client share.</summary>
/// <param name="Options">Timeouts, the clock and the client's name.</param>
/// <param name="Frames">Where answers are kept.</param>
internal sealed record ConnectionServices(RaftLogClientOptions Options, PayloadPool Frames)
{
    /// <summary>Of this library, as brokers are told.</summary>
    internal static string Version { get; } = typeof(ConnectionServices).Assembly.GetName().Version?.ToString(3) ?? "0";

    /// <summary>Null unless tokens come from an OIDC issuer.</summary>
    internal OidcTokenCache? Tokens { get; } = Options.Sasl?.Oidc?.NewCache(Options);
}
