using RaftLog.Server.Security.Kerberos;
using static RaftLog.Server.Configuration.Keys<RaftLog.Server.Configuration.ListenerKerberosOptions>;

namespace RaftLog.Server.Configuration;

/// <summary>The keys of <c>listeners.N.sasl.kerberos</c>, and the constraints on them.</summary>
internal static class KerberosKeys
{
    internal static readonly Text ServiceName = new("a service name without / and @", static text =>
        text.Length > 0 && text.AsSpan().IndexOfAny('/', '@') < 0
    );

    internal static SectionKey<ListenerSaslOptions, ListenerKerberosOptions> Section() =>
        new(
            "kerberos",
            o => o.Kerberos,
            "Which Kerberos tickets are accepted with `GSSAPI`. The keytab is required then.",
            FileKey(
                "keytab",
                o => o.Keytab,
                (o, v) => o.Keytab = v,
                "The keys of `SERVICE/HOST@REALM`, for the host that the listener advertises. The next client uses a changed file."
            ),
            Key(
                "serviceName",
                ServiceName,
                o => o.ServiceName,
                (o, v) => o.ServiceName = v,
                "The clients' `sasl.kerberos.service.name`. The keys of other services are ignored."
            ),
            new NamesKey<ListenerKerberosOptions>(
                "principalRules",
                o => o.PrincipalRules,
                "Maps a client's principal to a user, in the syntax of Kafka's `sasl.kerberos.principal.to.local.rules`. `DEFAULT` takes the first component of a principal in the default realm."
            )
        );

    internal static void AddErrors(ListenerSaslOptions sasl, string path, ConfigErrors errors)
    {
        var isOffered = sasl.Mechanisms.Contains(ListenerSaslMechanism.Gssapi);
        if (isOffered && sasl.Kerberos.Keytab is null)
            errors.Add($"{path}.kerberos.keytab", $"is required because {path}.mechanisms has GSSAPI");
        if (!isOffered && sasl.Kerberos.Keytab is not null)
            errors.Add($"{path}.kerberos.keytab", $"has no effect, because {path}.mechanisms has no GSSAPI");
        if (sasl.Kerberos.PrincipalRules.Count == 0)
            errors.Add($"{path}.kerberos.principalRules", "is empty, which rejects every client; add DEFAULT");
        try
        {
            _ = new KerberosNameRules(sasl.Kerberos.PrincipalRules);
        }
        catch (FormatException e)
        {
            errors.Add($"{path}.kerberos.principalRules", e.Message);
        }
    }
}
