namespace RaftLog.Protocol.Messages;

/// <summary>DescribeAcls (key 29), request, versions 0-3. Lists the ACLs that match a filter.</summary>
[KafkaMessage(ApiKey.DescribeAcls, MessageKind.Request, "0-3", Flexible = "2+")]
public sealed partial class DescribeAclsRequest
{
    public partial sbyte ResourceTypeFilter { get; set; }

    [Field("0+", Nullable = "0+")]
    public partial string? ResourceNameFilter { get; set; }

    [Field("1+", Default = 3)]
    public partial sbyte PatternTypeFilter { get; set; }

    [Field("0+", Nullable = "0+")]
    public partial string? PrincipalFilter { get; set; }

    [Field("0+", Nullable = "0+")]
    public partial string? HostFilter { get; set; }

    public partial sbyte Operation { get; set; }

    public partial sbyte PermissionType { get; set; }
}

/// <summary>DescribeAcls (key 29), response, versions 0-3. The matching ACLs by resource.</summary>
[KafkaMessage(ApiKey.DescribeAcls, MessageKind.Response, "0-3", Flexible = "2+")]
public sealed partial class DescribeAclsResponse
{
    public partial int ThrottleTimeMs { get; set; }

    public partial ErrorCode ErrorCode { get; set; }

    [Field("0+", Nullable = "0+")]
    public partial string? ErrorMessage { get; set; }

    public partial List<DescribeAclsResource> Resources { get; set; }

    public sealed partial class DescribeAclsResource
    {
        public partial sbyte ResourceType { get; set; }

        public partial string ResourceName { get; set; }

        [Field("1+", Default = 3)]
        public partial sbyte PatternType { get; set; }

        public partial List<AclDescription> Acls { get; set; }
    }

    public sealed partial class AclDescription
    {
        public partial string Principal { get; set; }

        public partial string Host { get; set; }

        public partial sbyte Operation { get; set; }

        public partial sbyte PermissionType { get; set; }
    }
}
