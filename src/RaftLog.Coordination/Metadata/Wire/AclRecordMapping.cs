using RaftLog.Coordination.Metadata.Records;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata.Wire;

/// <summary>
/// Converts ACL records to and from their wire layouts. Both the add and the delete record contain the full ACL.
/// </summary>
internal static class AclRecordMapping
{
    public static AddAclLayout ToLayout(AddAclRecord record) =>
        new()
        {
            Principal = record.Acl.Principal,
            Resource = (sbyte)record.Acl.Resource,
            Pattern = (sbyte)record.Acl.Pattern,
            Name = record.Acl.Name,
            Host = record.Acl.Host,
            Operation = (sbyte)record.Acl.Operation,
            Permission = (sbyte)record.Acl.Permission,
        };

    public static DeleteAclLayout ToLayout(DeleteAclRecord record) =>
        new()
        {
            Principal = record.Acl.Principal,
            Resource = (sbyte)record.Acl.Resource,
            Pattern = (sbyte)record.Acl.Pattern,
            Name = record.Acl.Name,
            Host = record.Acl.Host,
            Operation = (sbyte)record.Acl.Operation,
            Permission = (sbyte)record.Acl.Permission,
        };

    public static AddAclRecord FromLayout(AddAclLayout layout) =>
        new(
            ToAcl(
                layout.Principal,
                layout.Resource,
                layout.Pattern,
                layout.Name,
                layout.Host,
                layout.Operation,
                layout.Permission
            )
        );

    public static DeleteAclRecord FromLayout(DeleteAclLayout layout) =>
        new(
            ToAcl(
                layout.Principal,
                layout.Resource,
                layout.Pattern,
                layout.Name,
                layout.Host,
                layout.Operation,
                layout.Permission
            )
        );

    private static StandardAcl ToAcl(
        string principal,
        sbyte resource,
        sbyte pattern,
        string name,
        string host,
        sbyte operation,
        sbyte permission
    )
    {
        var acl = new StandardAcl(
            principal,
            (AclResource)resource,
            (AclPattern)pattern,
            name,
            host,
            (AclOperation)operation,
            (AclPermission)permission
        );

        // Reject unknown values: a misinterpreted ACL could grant access that it was meant to deny.
        var isValid =
            acl.Resource is >= AclResource.Topic and <= AclResource.User
            && acl.Pattern is (AclPattern.Literal or AclPattern.Prefixed)
            && acl.Operation is >= AclOperation.All and <= AclOperation.TwoPhaseCommit
            && acl.Permission is (AclPermission.Allow or AclPermission.Deny);
        return isValid ? acl : throw MetadataFormatException.Inconsistent("invalid ACL");
    }
}
