using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;

namespace RaftLog.Server.Tests.Security.Authorization;

/// <summary>Kafka's documented authorization algorithm, as a linear scan of all ACLs.</summary>
internal sealed class ReferenceAclEvaluator(
    IReadOnlyCollection<StandardAcl> rules,
    string principal,
    string host,
    AclOperation operation,
    AclResource resource
)
{
    internal bool Allows(string name)
    {
        var meant = rules.Where(rule => Applies(rule) && Covers(rule, name)).ToList();
        return meant.Exists(static rule => rule.Permission == AclPermission.Allow)
            && !meant.Exists(static rule => rule.Permission == AclPermission.Deny);
    }

    /// <summary>
    /// If any name is authorized, one of these is: a name from the ACLs, or such a name with a suffix that no ACL uses.
    /// </summary>
    internal bool AllowsSome() =>
        rules.SelectMany(static rule => new[] { rule.Name, rule.Name + "~" }).Append("~").Any(Allows);

    private static bool Covers(StandardAcl rule, string name) =>
        rule.Pattern == AclPattern.Literal
            ? rule.Name == name || rule.Name == "*"
            : name.StartsWith(rule.Name, StringComparison.Ordinal);

    private bool Applies(StandardAcl rule) =>
        rule.Resource == resource
        && (rule.Principal == principal || rule.Principal == "User:*")
        && (rule.Host == host || rule.Host == "*")
        && (
            rule.Operation == operation
            || rule.Operation == AclOperation.All
            || (rule.Permission == AclPermission.Allow && IsImplied(rule.Operation))
        );

    private bool IsImplied(AclOperation allowed) =>
        operation == AclOperation.Describe
        && allowed is (AclOperation.Read or AclOperation.Write or AclOperation.Delete or AclOperation.Alter);
}
