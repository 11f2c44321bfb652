namespace RaftLog.Client;

/// <summary>An ACL that allows or denies a principal an operation on resources.</summary>
/// <param name="Principal">The principal, such as <c>User:billing</c>, or <c>User:*</c> for all users.</param>
/// <param name="Operation">The operation.</param>
/// <param name="Resource">The resource type.</param>
/// <param name="Name">The resource name; <c>*</c> for all, or <see cref="ClusterName"/> for the cluster.</param>
public sealed record AclRule(string Principal, AclOperation Operation, AclResource Resource, string Name)
{
    /// <summary>The fixed name of the cluster resource.</summary>
    public const string ClusterName = "kafka-cluster";

    /// <summary>Whether <see cref="Name"/> is a literal name or a prefix.</summary>
    public AclPattern Pattern { get; init; } = AclPattern.Literal;

    /// <summary>The client IP address that the ACL applies to; <c>*</c> for all.</summary>
    public string Host { get; init; } = "*";

    /// <summary>Whether the ACL allows or denies. Deny takes precedence over allow.</summary>
    public AclPermission Permission { get; init; } = AclPermission.Allow;
}
