using RaftLog.Coordination.Metadata;
using RaftLog.Server.Configuration;

namespace RaftLog.Server.Security.Authentication;

/// <summary>The supported SASL mechanisms, by their standard names.</summary>
internal static class SaslMechanisms
{
    internal const string Plain = "PLAIN";
    internal const string ScramSha256 = "SCRAM-SHA-256";
    internal const string ScramSha512 = "SCRAM-SHA-512";
    internal const string OAuthBearer = "OAUTHBEARER";
    internal const string Gssapi = "GSSAPI";

    internal static string NameOf(ListenerSaslMechanism mechanism) =>
        mechanism switch
        {
            ListenerSaslMechanism.Plain => Plain,
            ListenerSaslMechanism.ScramSha256 => ScramSha256,
            ListenerSaslMechanism.ScramSha512 => ScramSha512,
            ListenerSaslMechanism.OAuthBearer => OAuthBearer,
            ListenerSaslMechanism.Gssapi => Gssapi,
            _ => throw new ArgumentOutOfRangeException(nameof(mechanism)),
        };

    /// <summary>Begins an exchange of a mechanism that a listener offers.</summary>
    /// <param name="mechanism">The mechanism's name.</param>
    /// <param name="users">The user credentials.</param>
    /// <param name="settings">The listener's settings.</param>
    /// <param name="queueCheckAsync">Schedules CPU-intensive checks.</param>
    internal static ISaslExchange Begin(
        string mechanism,
        UserDirectory users,
        SaslListenerSettings settings,
        Func<Func<SaslStep>, Task<SaslStep>> queueCheckAsync
    ) =>
        mechanism switch
        {
            Plain => new PlainExchange(users, queueCheckAsync),
            ScramSha256 => new ScramExchange(users, ScramMechanism.Sha256),
            ScramSha512 => new ScramExchange(users, ScramMechanism.Sha512),
            OAuthBearer when settings.Tokens is { } tokens => new OAuthBearerExchange(tokens),
            Gssapi when settings.Kerberos is { } service => new GssapiExchange(service, queueCheckAsync),
            _ => throw new ArgumentOutOfRangeException(nameof(mechanism)),
        };
}
