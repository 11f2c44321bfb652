namespace RaftLog.Client;

/// <summary>Chooses rules: those that agree with all that is set here. A new one chooses every rule.</summary>
public sealed record AclFilter
{
    /// <summary>The principal as the rule writes it.</summary>
    public string? Principal { get; init; }

    /// <summary>The operation.</summary>
    public AclOperation Operation { get; init; } = AclOperation.Any;

    /// <summary>The kind of resource.</summary>
    public AclResource Resource { get; init; } = AclResource.Any;

    /// <summary>The resource's name.</summary>
    public string? Name { get; init; }

    /// <summary>The pattern; <see cref="AclPattern.Match"/> for all rules that apply to a resource called <see cref="Name"/>.</summary>
    public AclPattern Pattern { get; init; } = AclPattern.Any;

    /// <summary>The address as the rule writes it.</summary>
    public string? Host { get; init; }

    /// <summary>Whether the rule allows or denies.</summary>
    public AclPermission Permission { get; init; } = AclPermission.Any;

    /// <summary>Chooses one rule and no other.</summary>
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
