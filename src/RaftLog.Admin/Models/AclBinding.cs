using System.Text.Json.Serialization;
using RaftLog.Protocol;

namespace RaftLog.Admin.Models;

/// <summary>An ACL.</summary>
/// <param name="Principal">The principal, such as User:anna. User:* matches every user.</param>
/// <param name="Operation">The operation.</param>
/// <param name="ResourceType">The resource type.</param>
/// <param name="ResourceName">The name or prefix. A literal * matches every name. The cluster is kafka-cluster.</param>
/// <param name="PatternType">Whether the name is literal, which is the default, or a prefix.</param>
/// <param name="Permission">Whether the ACL allows the operation, which is the default, or denies it.</param>
/// <param name="Host">The client's IP address. Defaults to *, which matches every address.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record AclBinding(
    string Principal,
    BindingOperation Operation,
    BindingResource ResourceType,
    string ResourceName,
    BindingPattern PatternType = BindingPattern.Literal,
    BindingPermission Permission = BindingPermission.Allow,
    string Host = "*"
);

/// <summary>The ACLs to create or delete. Each item is one exact ACL, never a filter.</summary>
/// <param name="Acls">From 1 to 1,000 ACLs.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record AclBatch(IReadOnlyList<AclBinding> Acls);

/// <summary>One page of ACLs, with the settings that determine their effect.</summary>
/// <param name="Authorizer">The value of security.authorizer on this broker: none, observe or acl.</param>
/// <param name="AllowsEveryoneIfNoAcl">True if every user can access a resource that has no ACL.</param>
/// <param name="Items">The ACLs on this page, by principal and resource.</param>
/// <param name="Total">The number of ACLs that match the filters, across all pages.</param>
/// <param name="NextPageToken">The pageToken of the next page; null on the last.</param>
/// <param name="Missing">The data missing from this response.</param>
internal sealed record AclPage(
    string Authorizer,
    bool AllowsEveryoneIfNoAcl,
    IReadOnlyList<AclBinding> Items,
    int Total,
    string? NextPageToken,
    IReadOnlyList<Gap> Missing
);

/// <summary><see cref="AclOperation"/> without the values that only filters use.</summary>
[JsonConverter(typeof(ExactEnumConverter<BindingOperation>))]
internal enum BindingOperation
{
    All = AclOperation.All,
    Read = AclOperation.Read,
    Write = AclOperation.Write,
    Create = AclOperation.Create,
    Delete = AclOperation.Delete,
    Alter = AclOperation.Alter,
    Describe = AclOperation.Describe,
    ClusterAction = AclOperation.ClusterAction,
    DescribeConfigs = AclOperation.DescribeConfigs,
    AlterConfigs = AclOperation.AlterConfigs,
    IdempotentWrite = AclOperation.IdempotentWrite,
    CreateTokens = AclOperation.CreateTokens,
    DescribeTokens = AclOperation.DescribeTokens,
    TwoPhaseCommit = AclOperation.TwoPhaseCommit,
}

/// <summary><see cref="AclResource"/> without the values that only filters use.</summary>
[JsonConverter(typeof(ExactEnumConverter<BindingResource>))]
internal enum BindingResource
{
    Topic = AclResource.Topic,
    Group = AclResource.Group,
    Cluster = AclResource.Cluster,
    TransactionalId = AclResource.TransactionalId,
    DelegationToken = AclResource.DelegationToken,
    User = AclResource.User,
}

/// <summary><see cref="AclPattern"/> without the values that only filters use.</summary>
[JsonConverter(typeof(ExactEnumConverter<BindingPattern>))]
internal enum BindingPattern
{
    Literal = AclPattern.Literal,
    Prefixed = AclPattern.Prefixed,
}

/// <summary><see cref="AclPermission"/> without the values that only filters use.</summary>
[JsonConverter(typeof(ExactEnumConverter<BindingPermission>))]
internal enum BindingPermission
{
    Deny = AclPermission.Deny,
    Allow = AclPermission.Allow,
}
