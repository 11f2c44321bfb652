using System.Net;

namespace RaftLog.Cli.Acls;

/// <summary>Recognizes the ACLs that brokers store, but that never match a request.</summary>
internal static class AclMatching
{
    internal static readonly Dictionary<AclResource, AclOperation[]> OperationsByResource = new()
    {
        [AclResource.Topic] =
        [
            AclOperation.All,
            AclOperation.Read,
            AclOperation.Write,
            AclOperation.Create,
            AclOperation.Delete,
            AclOperation.Alter,
            AclOperation.Describe,
            AclOperation.DescribeConfigs,
            AclOperation.AlterConfigs,
        ],
        [AclResource.Group] =
        [
            AclOperation.All,
            AclOperation.Read,
            AclOperation.Delete,
            AclOperation.Describe,
            AclOperation.DescribeConfigs,
            AclOperation.AlterConfigs,
        ],
        [AclResource.TransactionalId] =
        [
            AclOperation.All,
            AclOperation.Write,
            AclOperation.Describe,
            AclOperation.TwoPhaseCommit,
        ],
        [AclResource.Cluster] =
        [
            AclOperation.All,
            AclOperation.Create,
            AclOperation.Alter,
            AclOperation.Describe,
            AclOperation.ClusterAction,
            AclOperation.DescribeConfigs,
            AclOperation.AlterConfigs,
            AclOperation.IdempotentWrite,
        ],
    };

    internal static bool IsHost(string text) =>
        text == "*"
        || (IPAddress.TryParse(text, out var address) && (text.Contains(':') || address.ToString() == text));

    /// <summary>True if the name has an asterisk that does not act as a wildcard.</summary>
    internal static bool HasLiteralAsterisk(AclRule acl) =>
        acl.Name.Contains('*', StringComparison.Ordinal) && acl is not { Name: "*", Pattern: AclPattern.Literal };

    /// <summary>Returns the reason that an ACL never matches, or null.</summary>
    internal static string? FindMismatch(AclRule acl) =>
        !IsHost(acl.Host) ? $"its host {acl.Host} is not an IP address"
        : OperationsByResource.GetValueOrDefault(acl.Resource)?.Contains(acl.Operation) == false
            ? "its operation does not apply to that kind of resource"
        : acl.Resource == AclResource.Topic && HasLiteralAsterisk(acl)
            ? "* is a wildcard only as a whole, literal name; for a prefix, use the pattern prefixed without *"
        : null;
}
