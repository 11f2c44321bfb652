namespace RaftLog.Client;

/// <summary>A rule that allows somebody an operation on resources, or denies it.</summary>
/// <param name="Principal">Who: <c>User:billing</c>, or <c>User:*</c> for everybody.</param>
/// <param name="Operation">What.</param>
/// <param name="Resource">To which kind of resource.</param>
/// <param name="Name">To which of them; <c>*</c> for all, and <see cref="ClusterName"/> for the cluster.</param>
public sealed record AclRule(string Principal, AclOperation Operation, AclResource Resource, string Name)
{
    /// <summary>The name that every cluster has as a resource.</summary>
    public const string ClusterName = "kafka-cluster";

    /// <summary>Whether <see cref="Name"/> is the whole name, or how names begin.</summary>
    public AclPattern Pattern { get; init; } = AclPattern.Literal;

    /// <summary>The IP address of the clients for which it holds; <c>*</c> for all.</summary>
    public string Host { get; init; } = "*";

    /// <summary>Whether it allows or denies. One that denies counts before all that allow.</summary>
    public AclPermission Permission { get; init; } = AclPermission.Allow;
}
