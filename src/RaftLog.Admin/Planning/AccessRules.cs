using System.Net;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;

namespace RaftLog.Admin.Planning;

/// <summary>
/// Recognizes ACLs, users and quotas that would never match a client. As in Kafka, the controller accepts them, so the
/// CLI and the admin API reject them, and <c>cluster apply</c> warns of them.
/// </summary>
internal static class AccessRules
{
    private const string UserPrefix = "User:";

    /// <summary>The operations that apply to each type of resource.</summary>
    internal static IReadOnlyDictionary<AclResource, AclOperation[]> Operations { get; } =
        new Dictionary<AclResource, AclOperation[]>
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
                AclOperation.Delete,
                AclOperation.Alter,
                AclOperation.Describe,
                AclOperation.ClusterAction,
                AclOperation.DescribeConfigs,
                AclOperation.AlterConfigs,
                AclOperation.IdempotentWrite,
            ],
        };

    /// <summary>Returns the reason that an ACL would never match, or that the controller would reject it.</summary>
    internal static string? ProblemWithAcl(StandardAcl acl) =>
        acl switch
        {
            _ when acl.Principal.Split(':', 2) is not (["User", not ""] or ["Group", not ("" or "*")]) =>
                $"The principal is '{acl.Principal}'. Write User:NAME, Group:NAME, or User:* for every user.",
            _ when acl.Principal.Split(':', 3) is ["User", "Group", var group] =>
                $"The principal is '{acl.Principal}', which names a user. For a group, write Group:{group}, or use --user-group.",
            { Host: not StandardAcl.AnyHost } when !IsAddress(acl.Host) =>
                $"The host '{acl.Host}' is not an IP address. Write one IP address, or * for every address.",
            _ when Operations.TryGetValue(acl.Resource, out var valid) && !valid.Contains(acl.Operation) =>
                $"Operation {acl.Operation} does not apply to a {acl.Resource}. Valid operations: {string.Join(", ", valid)}.",
            { Resource: AclResource.Cluster, Name: not StandardAcl.ClusterName } =>
                $"The resource name of the cluster must be {StandardAcl.ClusterName}.",
            { Name: "" } => "The resource name is empty. Write * for every name.",
            { Name: StandardAcl.AnyName, Pattern: AclPattern.Prefixed } =>
                "Only the literal name * is a wildcard, and the prefix * is not. Add the ACLs for * separately, without the prefixed pattern.",
            { Resource: AclResource.Topic } when HasLiteralAsterisk(acl.Name) =>
                $"Only the literal name * is a wildcard, so {acl.Name} matches no topic. For a prefix, omit the * and choose the prefixed pattern.",
            _ => ProblemWithName(acl.Principal.Split(':', 2)[1]) ?? ProblemWithName(acl.Name),
        };

    /// <summary>True for a name such as <c>eu.*</c>. Its asterisk is not a wildcard, so it matches no topic.</summary>
    internal static bool HasLiteralAsterisk(string name) => name is [_, _, ..] && name.Contains('*');

    /// <summary>Returns the reason that no client would authenticate with this name, or null.</summary>
    internal static string? ProblemWithUser(string name) =>
        name.StartsWith(UserPrefix, StringComparison.Ordinal)
            ? $"The name starts with '{UserPrefix}', which belongs only in an ACL's principal. Omit the prefix."
            : ProblemWithName(name);

    /// <summary>Returns the reason that a quota for this part of an entity would limit no client, or null.</summary>
    /// <param name="type">Kafka's entity type.</param>
    /// <param name="name">The name; null for the default entity.</param>
    internal static string? ProblemWithQuotaEntity(string type, string? name) =>
        (type, name) switch
        {
            (_, null) => null,
            (_, "*") => $"The name * is not a wildcard in a quota. Set the quota for the default {type} instead.",
            ("user", _) => ProblemWithUser(name),
            ("ip", _) when !IsAddress(name) => $"'{name}' is not an IP address.",
            _ => ProblemWithName(name),
        };

    /// <summary>Recognizes the invisible characters that a shell loop keeps from a Windows text file.</summary>
    private static string? ProblemWithName(string name) =>
        name is ['\uFEFF', ..] or [.., '\r']
            ? "A name ends with a carriage return, or starts with a byte order mark. If it comes from a file, save that file as UTF-8 with LF line endings and without a BOM."
            : null;

    /// <summary>False also for <c>10.1.2</c> and <c>010.1.2.3</c>, which parse as other addresses.</summary>
    internal static bool IsAddress(string text) =>
        IPAddress.TryParse(text, out var address) && (text.Contains(':') || address.ToString() == text);
}
