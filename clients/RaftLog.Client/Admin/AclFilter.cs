namespace RaftLog.Client;

/// <summary>Matches the ACLs that satisfy all properties set here. A default instance matches every ACL.</summary>
public sealed record AclFilter
{
    /// <summary>The principal exactly as written in the ACL; null for any.</summary>
    public string? Principal { get; init; }

    /// <summary>The operation.</summary>
    public AclOperation Operation { get; init; } = AclOperation.Any;

    /// <summary>The resource type.</summary>
    public AclResource Resource { get; init; } = AclResource.Any;

    /// <summary>The resource's name.</summary>
    public string? Name { get; init; }

    /// <summary>
    /// The pattern type. <see cref="AclPattern.Match"/> selects all ACLs that apply to the resource named
    /// <see cref="Name"/>.
    /// </summary>
    public AclPattern Pattern { get; init; } = AclPattern.Any;

    /// <summary>The host exactly as written in the ACL; null for any.</summary>
    public string? Host { get; init; }

    /// <summary>Whether the ACL allows or denies.</summary>
    public AclPermission Permission { get; init; } = AclPermission.Any;

    /// <summary>Creates a filter that matches exactly one ACL.</summary>
    public static AclFilter Of(AclRule rule)
    {
        ArgumentNullException.ThrowIfNull(rule);
        return new AclFilter
        {
            Principal = rule.Principal,
            Operation = rule.Operation,
            Resource = rule.Resource,
            Name = rule.Name,
            Pattern = rule.Pattern,
            Host = rule.Host,
            Permission = rule.Permission,
        };
    }
}
