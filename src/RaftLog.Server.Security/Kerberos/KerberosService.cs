using RaftLog.Server.Configuration;

namespace RaftLog.Server.Security.Kerberos;

/// <summary>A listener's Kerberos service.</summary>
/// <param name="Keytab">The file with the service's keys.</param>
/// <param name="Name">The first component of the service's principals.</param>
/// <param name="Rules">Maps the clients' principals to users.</param>
internal sealed record KerberosService(string Keytab, string Name, KerberosNameRules Rules)
{
    /// <summary>The realm of the rule <c>DEFAULT</c>; null for that of the key for which a ticket was issued.</summary>
    internal string? Realm { get; private init; }

    /// <summary>The user that no ticket may map to, or null.</summary>
    internal ReservedUser? ReservedUser { get; init; }

    /// <summary>True if the keytab now has a readable key of the service.</summary>
    /// <param name="host">The host of the key's principal; null for any.</param>
    internal bool HasKey(string? host = null)
    {
        try
        {
            RequireKey(Keytab, host is null ? Name : $"{Name}@{host}");
            return true;
        }
        catch (GssException)
        {
            return false;
        }
    }

    /// <summary>Returns the reason why every new client would now fail, or null.</summary>
    internal string? FindProblem() =>
        !HasKey() ? $"the keytab {Keytab} has no readable key of its service"
        : FindUnwritableReplayCache() is { } folder ? $"the replay cache in {folder} cannot be written"
        : null;

    /// <param name="options">The validated options.</param>
    /// <param name="section">The options' configuration section.</param>
    /// <exception cref="BrokerStartException">The library is missing, or the keytab is unusable.</exception>
    internal static KerberosService Open(ListenerKerberosOptions options, string section)
    {
        // Keytab is not null: the options were validated at startup.
        var keytab = Path.GetFullPath(options.Keytab!);
        try
        {
            RequireKey(keytab, options.ServiceName);
            if (FindUnwritableReplayCache() is { } folder)
                throw new BrokerStartException(
                    $"{section}: Kerberos cannot write its replay cache in {folder}. Set the variable KRB5RCACHEDIR to a writable folder."
                );
            return new(keytab, options.ServiceName, new(options.PrincipalRules)) { Realm = DefaultRealm.Read() };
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

    private static void RequireKey(string keytab, string service)
    {
        var credential = Gss.AcquireCredential(keytab, service);
        _ = Gss.ReleaseCredential(out _, ref credential);
    }

    /// <summary>The library opens its replay cache only for a ticket, and would reject every one.</summary>
    private static string? FindUnwritableReplayCache()
    {
        // These variables choose another kind of cache.
        if (
            (
                Environment.GetEnvironmentVariable("KRB5RCACHENAME")
                ?? Environment.GetEnvironmentVariable("KRB5RCACHETYPE")
            )
            is not null
        )
            return null;
        var folder = Environment.GetEnvironmentVariable("KRB5RCACHEDIR")
            ?? Environment.GetEnvironmentVariable("TMPDIR")
            ?? "/var/tmp";
        try
        {
            var path = Path.Combine(folder, $"raftlog-{Path.GetRandomFileName()}");
            using var probe = File.Create(path, 1, FileOptions.DeleteOnClose);
            probe.WriteByte(0);
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return folder;
        }
    }
}
