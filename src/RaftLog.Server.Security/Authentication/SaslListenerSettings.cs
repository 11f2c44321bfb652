using Microsoft.Extensions.Logging;
using RaftLog.Server.Configuration;
using RaftLog.Server.Security.Kerberos;

namespace RaftLog.Server.Security.Authentication;

/// <summary>A listener's SASL settings.</summary>
/// <param name="Mechanisms">The names of the enabled mechanisms.</param>
/// <param name="SessionLifetime">
/// The time after which a client must re-authenticate on the same connection (KIP-368); null for never.
/// </param>
internal sealed record SaslListenerSettings(IReadOnlyList<string> Mechanisms, TimeSpan? SessionLifetime = null)
{
    /// <summary>The OAuth token validator; null for a listener without OAUTHBEARER.</summary>
    internal OAuthTokenValidator? Tokens { get; init; }

    /// <summary>The Kerberos service; null for a listener without GSSAPI.</summary>
    internal KerberosService? Kerberos { get; init; }

    /// <summary>Creates a listener's settings. Returns null if it does not use SASL.</summary>
    /// <param name="index">The listener's index in the configuration.</param>
    /// <param name="passwordOnlyUser">The user that no Kerberos ticket may map to, or null.</param>
    /// <param name="time">The clock for refreshing the token issuer's keys.</param>
    /// <param name="logger">Logs key changes and read failures.</param>
    /// <exception cref="BrokerStartException">The keytab or the JWKS file is unusable.</exception>
    internal static SaslListenerSettings? Of(
        ListenerOptions listener,
        int index,
        ReservedUser? passwordOnlyUser,
        TimeProvider time,
        ILogger logger
    ) =>
        listener.Security.UsesSasl()
            ? new([.. listener.Sasl.Mechanisms.Select(SaslMechanisms.NameOf)], listener.Sasl.SessionLifetime)
            {
                Kerberos = listener.Sasl.Mechanisms.Contains(ListenerSaslMechanism.Gssapi)
                    ? KerberosService.Open(listener.Sasl.Kerberos, $"listeners.{index}.sasl.kerberos") with
                    {
                        ReservedUser = passwordOnlyUser,
                    }
                    : null,
                Tokens = listener.Sasl.Mechanisms.Contains(ListenerSaslMechanism.OAuthBearer)
                    ? OAuthTokenValidator.Open(listener.Sasl.OAuth, $"listeners.{index}.sasl.oauth", time, logger)
                    : null,
            }
            : null;
}
