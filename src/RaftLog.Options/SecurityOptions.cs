namespace RaftLog.Server.Configuration;

/// <summary>Who can log in, and who may do what, for all listeners.</summary>
public sealed class SecurityOptions
{
    /// <summary>Who can log in before there are users.</summary>
    public AdministratorOptions Administrator { get; set; } = new();

    /// <summary>Whether clients need permissions.</summary>
    public AuthorizerKind Authorizer { get; set; }

    /// <summary>Who needs none, by name; the <see cref="Administrator"/> is one of them.</summary>
    public List<string> SuperUsers { get; set; } = [];

    /// <summary>Whether a resource without any ACL is open to all clients: Kafka's <c>allow.everyone.if.no.acl.found</c>.</summary>
    public bool AllowEveryoneIfNoAcl { get; set; }

    /// <summary>Where else than in the log it is kept who did what.</summary>
    public AuditOptions Audit { get; set; } = new();
}

/// <summary>What becomes of requests without a permission.</summary>
public enum AuthorizerKind
{
    /// <summary>There are no permissions: everybody may do everything.</summary>
    None,

    /// <summary>They are carried out, and the log tells of them.</summary>
    Observe,

    /// <summary>They are refused.</summary>
    Acl,
}

/// <summary>The first administrator. Once the cluster has a user of that name, only the cluster's credentials count.</summary>
public sealed class AdministratorOptions
{
    /// <summary>The name to log in with; null for no such administrator.</summary>
    public string? Name { get; set; }

    /// <summary>The password; null when it is in <see cref="PasswordFile"/>.</summary>
    public string? Password { get; set; }

    /// <summary>A file that holds the password, apart from white space around it; null when it is in <see cref="Password"/>.</summary>
    public string? PasswordFile { get; set; }
}
