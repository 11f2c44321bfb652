using RaftLog.Server.Configuration;

namespace RaftLog.Server.Security.Kerberos;

/// <summary>A listener's Kerberos service.</summary>
/// <param name="Keytab">The file with the service's keys.</param>
/// <param name="Name">The first component of the service's principals.</param>
/// <param name="Acceptor">The service on any host. It is resolved once, because that needs DNS.</param>
/// <param name="Rules">Maps the clients' principals to users.</param>
internal sealed record KerberosService(string Keytab, string Name, GssName Acceptor, KerberosNameRules Rules)
{
    /// <summary>The realm of the rule <c>DEFAULT</c>; null for that of the key for which a ticket was issued.</summary>
    internal string? Realm { get; private init; }

    /// <summary>The user that no ticket may map to, or null.</summary>
    internal ReservedUser? ReservedUser { get; init; }

    /// <summary>True if the keytab has a key for a host, under that name or under its canonical one. Blocks.</summary>
    internal bool HasKeyFor(string host)
    {
        try
        {
            using var canonical = Gss.Resolve($"{Name}@{host}", isHostBased: true);
            if (HasKey(canonical))
                return true;
            using var literal = Gss.Resolve($"{Name}/{host}", isHostBased: false);
            return HasKey(literal);
        }
        catch (GssException)
        {
            return false;
        }
    }

    /// <summary>Returns the reason why every new client would now fail, or null. Blocks.</summary>
    internal string? FindProblem() =>
        !HasKey(Acceptor) ? $"the keytab {Keytab} has no readable key of its service"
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
            var acceptor = Gss.Resolve(options.ServiceName, isHostBased: true);
            RequireKey(keytab, acceptor);
            if (FindUnwritableReplayCache() is { } folder)
                throw new BrokerStartException(
                    $"{section}: Kerberos cannot write its replay cache in {folder}. Set the variable KRB5RCACHEDIR to a writable folder."
                );
            return new(keytab, options.ServiceName, acceptor, new(options.PrincipalRules))
            {
                Realm = DefaultRealm.Read(),
            };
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

    private bool HasKey(GssName service)
    {
        try
        {
            RequireKey(Keytab, service);
            return true;
        }
        catch (GssException)
        {
            return false;
        }
    }

    private static void RequireKey(string keytab, GssName service)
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
