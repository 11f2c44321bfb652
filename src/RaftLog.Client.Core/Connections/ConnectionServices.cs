using RaftLog.Client.Connections.Security;

namespace RaftLog.Client.Connections;

/// <summary>State shared by all connections of a client.</summary>
internal sealed record ConnectionServices(RaftLogClientOptions Options, PayloadPool Frames)
{
    internal static string Version { get; } = typeof(ConnectionServices).Assembly.GetName().Version?.ToString(3) ?? "0";

    /// <summary>Null unless tokens come from an OIDC issuer.</summary>
    internal OidcTokenCache? Tokens { get; } = Options.Sasl?.Oidc?.NewCache(Options);

    internal SaltedPasswordCache SaltedPasswords { get; } = new();

    /// <summary>True once a stream to a broker has opened, which shows that the TLS options are right.</summary>
    internal bool HasConnected { get; set; }
}
