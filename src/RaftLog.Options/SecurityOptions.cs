namespace RaftLog.Server.Configuration;

/// <summary>Authentication and authorization settings shared by all listeners.</summary>
public sealed class SecurityOptions
{
    /// <summary>The bootstrap administrator, who can authenticate before any users exist.</summary>
    public AdministratorOptions Administrator { get; set; } = new();

    /// <summary>The authorization mode.</summary>
    public AuthorizerKind Authorizer { get; set; }

    /// <summary>The names of users who bypass ACLs. The <see cref="Administrator"/> is also a super user.</summary>
    public List<string> SuperUsers { get; set; } = [];

    /// <summary>
    /// Whether a resource without any ACL is open to all clients: Kafka's <c>allow.everyone.if.no.acl.found</c>.
    /// </summary>
    public bool AllowEveryoneIfNoAcl { get; set; }

    /// <summary>Destinations for audit events besides the broker log.</summary>
    public AuditOptions Audit { get; set; } = new();
}

/// <summary>The handling of requests that the ACLs do not allow.</summary>
public enum AuthorizerKind
{
    /// <summary>Authorization is disabled: all requests are allowed.</summary>
    None,

    /// <summary>Unauthorized requests are logged but still allowed.</summary>
    Observe,

    /// <summary>Unauthorized requests are denied.</summary>
    Acl,
}

/// <summary>
/// The bootstrap administrator. Once the cluster has a user with this name, only that user's stored credentials are
/// accepted.
/// </summary>
public sealed class AdministratorOptions
{
    /// <summary>The user name, or null for no bootstrap administrator.</summary>
    public string? Name { get; set; }

    /// <summary>The password; null when it is in <see cref="PasswordFile"/>.</summary>
    public string? Password { get; set; }

    /// <summary>
    /// A file with the password; surrounding whitespace is ignored. Null if <see cref="Password"/> is used.
    /// </summary>
    public string? PasswordFile { get; set; }
}
