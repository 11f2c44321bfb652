using RaftLog.Server.Configuration;

namespace RaftLog.Server.Security.Kerberos;

/// <summary>A listener's Kerberos service.</summary>
/// <param name="Keytab">The file with the service's keys.</param>
/// <param name="Name">The first component of the service's principals.</param>
/// <param name="Rules">Maps the clients' principals to users.</param>
internal sealed record KerberosService(string Keytab, string Name, KerberosNameRules Rules)
{
    /// <param name="options">The validated options.</param>
    /// <param name="section">The options' configuration section.</param>
    /// <exception cref="BrokerStartException">The library is missing, or the keytab is unusable.</exception>
    internal static KerberosService Open(ListenerKerberosOptions options, string section)
    {
        // Keytab is not null: the options were validated at startup.
        var keytab = Path.GetFullPath(options.Keytab!);
        try
        {
            var credential = Gss.AcquireCredential(keytab, options.ServiceName);
            _ = Gss.ReleaseCredential(out _, ref credential);
            return new(keytab, options.ServiceName, new(options.PrincipalRules));
        }
        catch (GssException e)
        {
            throw new BrokerStartException(
                $"{section}.keytab: {keytab} has no readable key of {options.ServiceName}/HOST@REALM: {e.Message}. List its keys with 'klist -k'.",
                e
            );
        }
        catch (Exception e) when (e is DllNotFoundException or EntryPointNotFoundException)
        {
            throw new BrokerStartException(
                $"{section}.keytab: GSSAPI needs Linux and MIT Kerberos ({Gss.Library}). Install libgssapi-krb5-2 or krb5-libs.",
                e
            );
        }
    }
}
