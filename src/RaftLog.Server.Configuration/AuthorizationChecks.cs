using RaftLog.Server.Security;

namespace RaftLog.Server.Configuration;

internal static class AuthorizationChecks
{
    private const string Authorizer = "security.authorizer";
    private const string SuperUsers = "security.superUsers";
    private const string AllowEveryone = "security.allowEveryoneIfNoAcl";

    /// <summary>Returns the principals of the configured super users and the bootstrap administrator.</summary>
    internal static IEnumerable<string> SuperUsersOf(SecurityOptions security)
    {
        IEnumerable<string> names = security.Administrator.Name is { } first
            ? [.. security.SuperUsers, first]
            : security.SuperUsers;
        return names.Select(PrincipalOf);
    }

    /// <summary>
    /// Returns the administrator's name if only its password makes it a super user. Most realms have an <c>admin</c>,
    /// which must not become a super user.
    /// </summary>
    internal static string? PasswordOnlyUserOf(SecurityOptions security) =>
        security is { Authorizer: not AuthorizerKind.None, Administrator.Name: { } name }
        && !security.SuperUsers.Select(PrincipalOf).Contains(PrincipalOf(name))
            ? name
            : null;

    internal static void AddErrors(BrokerOptions options, ConfigErrors errors)
    {
        if (options.Security is not { Authorizer: AuthorizerKind.Acl, AllowEveryoneIfNoAcl: false })
            return;
        if (!errors.IsValid(Authorizer) || !errors.IsValid(SuperUsers) || !errors.IsValid(AllowEveryone))
            return;
        var superUsers = SuperUsersOf(options.Security).ToList();
        if (superUsers.Count == 0)
        {
            errors.Add(
                errors.OriginOf(Authorizer),
                SuperUsers,
                $"is required because of {Authorizer}: acl. Without a super user, no client could create the first ACL"
            );
        }
        else if (!superUsers.Contains(ClientIdentity.Anonymous) && !options.Listeners.Exists(AuthenticatesClients))
        {
            errors.Add(
                Authorizer,
                "is acl, but no listener authenticates clients, so no super user could connect. Set a listener's security to saslTls or saslPlaintext, or set its tls.clientAuth"
            );
        }
    }

    internal static void AddWarnings(BrokerOptions options, List<string> warnings)
    {
        if (options.Security.Authorizer == AuthorizerKind.None)
        {
            if (options.Security.SuperUsers.Count > 0)
                warnings.Add($"{SuperUsers} has no effect, because authorization is disabled; set {Authorizer}");
            return;
        }

        foreach (
            var name in options.Security.SuperUsers.Where(static each =>
                each.StartsWith("Group:", StringComparison.Ordinal)
            )
        )
            warnings.Add(
                $"{SuperUsers} has '{name}', which names a user, and no member of that group; list the users, or give the group ACLs"
            );
        if (options.Security.Authorizer == AuthorizerKind.Observe)
            warnings.Add($"{Authorizer} is observe: ACL denials are logged but not enforced");
        if (options.Security.AllowEveryoneIfNoAcl)
            warnings.Add(
                $"{AllowEveryone} is true: every client has full access to resources without an ACL, and can change ACLs until the cluster has one"
            );
        foreach (var listener in options.Listeners.Where(static listener => !AuthenticatesClients(listener)))
            warnings.Add(
                $"listener '{listener.Name}' does not authenticate clients: they are all {ClientIdentity.Anonymous}, and that principal's ACLs apply"
            );
    }

    private static string PrincipalOf(string name) =>
        name.StartsWith(ClientIdentity.UserPrefix, StringComparison.Ordinal) ? name : ClientIdentity.UserPrefix + name;

    /// <summary>
    /// True if the listener's clients can authenticate as a principal other than
    /// <see cref="ClientIdentity.Anonymous"/>.
    /// </summary>
    private static bool AuthenticatesClients(ListenerOptions listener) =>
        listener.Security.UsesSasl()
        || (listener.Security.IsEncrypted() && listener.Tls.ClientAuth != TlsClientAuth.None);
}
