using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata;

/// <summary>An ACL binding: allows or denies a principal an operation on matching resources. Immutable.</summary>
/// <param name="Principal">The principal, such as <c>User:billing</c>; <see cref="WildcardPrincipal"/> for all.</param>
/// <param name="Resource">The resource type.</param>
/// <param name="Pattern">
/// The pattern type of <paramref name="Name"/>: <see cref="AclPattern.Literal"/> or <see cref="AclPattern.Prefixed"/>.
/// </param>
/// <param name="Name">The resource name or prefix; <see cref="AnyName"/> for all.</param>
/// <param name="Host">The client address, not normalized; <see cref="AnyHost"/> for all.</param>
/// <param name="Operation">The operation; <see cref="AclOperation.All"/> for all.</param>
/// <param name="Permission"><see cref="AclPermission.Allow"/> or <see cref="AclPermission.Deny"/>.</param>
public sealed record StandardAcl(
    string Principal,
    AclResource Resource,
    AclPattern Pattern,
    string Name,
    string Host,
    AclOperation Operation,
    AclPermission Permission
)
{
    /// <summary>The wildcard principal.</summary>
    public const string WildcardPrincipal = "User:*";

    /// <summary>The start of a principal that names a group of users.</summary>
    public const string GroupPrefix = "Group:";

    /// <summary>The wildcard resource name, for literal patterns.</summary>
    public const string AnyName = "*";

    /// <summary>The name of the one <see cref="AclResource.Cluster"/>.</summary>
    public const string ClusterName = "kafka-cluster";

    /// <summary>The wildcard host.</summary>
    public const string AnyHost = "*";

    /// <summary>
    /// Sorts by principal, resource type, pattern type and name first. The ACLs for one principal and resource type are
    /// therefore adjacent, and a name's prefixes sort before the name.
    /// </summary>
    public static IComparer<StandardAcl> Order { get; } = Comparer<StandardAcl>.Create(Compare);

    /// <summary>True if the principal is a group of users.</summary>
    public bool IsForGroup => Principal.StartsWith(GroupPrefix, StringComparison.Ordinal);

    private static int Compare(StandardAcl left, StandardAcl right)
    {
        var order = string.CompareOrdinal(left.Principal, right.Principal);
        if (order == 0)
            order = (int)left.Resource - (int)right.Resource;
        if (order == 0)
            order = (int)left.Pattern - (int)right.Pattern;
        if (order == 0)
            order = string.CompareOrdinal(left.Name, right.Name);
        if (order == 0)
            order = string.CompareOrdinal(left.Host, right.Host);
        if (order == 0)
            order = (int)left.Operation - (int)right.Operation;
        return order == 0 ? (int)left.Permission - (int)right.Permission : order;
    }
}
