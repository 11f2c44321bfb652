using RaftLog.Client.Connections.Security;

namespace RaftLog.Client.Connections;

/// <summary>State shared by all connections of a client.</summary>
internal sealed record ConnectionServices(RaftLogClientOptions Options, PayloadPool Frames)
{
    private long _produceThrottledUntil;
    private int _ticketCacheChecks;

    internal static string Version { get; } = typeof(ConnectionServices).Assembly.GetName().Version?.ToString(3) ?? "0";

    /// <summary>Null unless tokens come from an OIDC issuer.</summary>
    internal OidcTokenCache? Tokens { get; } = Options.Sasl?.Oidc?.NewCache(Options);

    internal SaltedPasswordCache SaltedPasswords { get; } = new();

    /// <summary>True once a stream to a broker has opened, which shows that the TLS options are right.</summary>
    internal bool HasConnected { get; set; }

    /// <summary>The time for which brokers still throttle the produce requests of this client.</summary>
    internal TimeSpan ProduceThrottle =>
        Volatile.Read(ref _produceThrottledUntil) is var until
        && Options.TimeProvider.GetTimestamp() is var now
        && until > now
            ? Options.TimeProvider.GetElapsedTime(now, until)
            : TimeSpan.Zero;

    internal void CheckTicketCacheOnce()
    {
        if (Interlocked.Exchange(ref _ticketCacheChecks, 1) == 0)
            GssapiConversation.CheckTicketCache(Options.LoggerFactory.CreateLogger("RaftLog.Client.Kerberos"));
    }

    /// <summary>Two racing calls may keep the shorter time, which only ends a wait early.</summary>
    internal void NoteProduceThrottle(long until) =>
        Volatile.Write(ref _produceThrottledUntil, Math.Max(until, Volatile.Read(ref _produceThrottledUntil)));
}
