using RaftLog.Coordination.Metadata.Records;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata.Wire;

/// <summary>Converts ACL records to and from their wire layouts. Both the add and the delete record contain the full ACL.</summary>
internal static class AclRecordMapping
{
    public static AddAclLayout ToLayout(AddAclRecord record) => new()
    {
        Principal = record.Rule.Principal,
        Resource = (sbyte)record.Rule.Resource,
        Pattern = (sbyte)record.Rule.Pattern,
        Name = record.Rule.Name,
        Host = record.Rule.Host,
        Operation = (sbyte)record.Rule.Operation,
        Permission = (sbyte)record.Rule.Permission,
    };

    public static DeleteAclLayout ToLayout(DeleteAclRecord record) => new()
    {
        Principal = record.Rule.Principal,
        Resource = (sbyte)record.Rule.Resource,
        Pattern = (sbyte)record.Rule.Pattern,
        Name = record.Rule.Name,
        Host = record.Rule.Host,
        Operation = (sbyte)record.Rule.Operation,
        Permission = (sbyte)record.Rule.Permission,
    };

    public static AddAclRecord FromLayout(AddAclLayout layout) =>
        new(Rule(layout.Principal, layout.Resource, layout.Pattern, layout.Name, layout.Host, layout.Operation, layout.Permission));

    public static DeleteAclRecord FromLayout(DeleteAclLayout layout) =>
        new(Rule(layout.Principal, layout.Resource, layout.Pattern, layout.Name, layout.Host, layout.Operation, layout.Permission));

    private static StandardAcl Rule(string principal, sbyte resource, sbyte pattern, string name, string host, sbyte operation, sbyte permission)
    {
        var rule = new StandardAcl(
            principal, (AclResource)resource, (AclPattern)pattern, name, host, (AclOperation)operation, (AclPermission)permission);

        // Reject unknown values: a misinterpreted ACL could grant access that it was meant to deny.
        var isSound = rule.Resource is >= AclResource.Topic and <= AclResource.User
            && rule.Pattern is (AclPattern.Literal or AclPattern.Prefixed)
            && rule.Operation is >= AclOperation.All and <= AclOperation.TwoPhaseCommit
            && rule.Permission is (AclPermission.Allow or AclPermission.Deny);
        return isSound ? rule : throw MetadataFormatException.Inconsistent("invalid ACL");
    }
}
