using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>
/// Converts between Kafka's ACL messages and <c>StandardAcl</c>. Unknown enum values pass through and are rejected by
/// the controller's decision.
/// </summary>
internal static class AccessRuleMapping
{
    internal static StandardAcl RuleOf(CreateAclsRequest.AclCreation row) =>
        new(
            row.Principal,
            (AclResource)row.ResourceType,
            (AclPattern)row.ResourcePatternType,
            row.ResourceName,
            row.Host,
            (AclOperation)row.Operation,
            (AclPermission)row.PermissionType
        );

    internal static StandardAclFilter FilterOf(DeleteAclsRequest.DeleteAclsFilter row) =>
        new(
            (AclResource)row.ResourceTypeFilter,
            (AclPattern)row.PatternTypeFilter,
            row.ResourceNameFilter,
            row.PrincipalFilter,
            row.HostFilter,
            (AclOperation)row.Operation,
            (AclPermission)row.PermissionType
        );

    internal static StandardAclFilter FilterOf(DescribeAclsRequest row) =>
        new(
            (AclResource)row.ResourceTypeFilter,
            (AclPattern)row.PatternTypeFilter,
            row.ResourceNameFilter,
            row.PrincipalFilter,
            row.HostFilter,
            (AclOperation)row.Operation,
            (AclPermission)row.PermissionType
        );

    internal static DeleteAclsResponse.DeleteAclsMatchingAcl DeletedRowOf(StandardAcl rule) =>
        new()
        {
            ResourceType = (sbyte)rule.Resource,
            ResourceName = rule.Name,
            PatternType = (sbyte)rule.Pattern,
            Principal = rule.Principal,
            Host = rule.Host,
            Operation = (sbyte)rule.Operation,
            PermissionType = (sbyte)rule.Permission,
        };

    internal static DescribeAclsResponse.AclDescription DescribedRowOf(StandardAcl rule) =>
        new()
        {
            Principal = rule.Principal,
            Host = rule.Host,
            Operation = (sbyte)rule.Operation,
            PermissionType = (sbyte)rule.Permission,
        };
}
