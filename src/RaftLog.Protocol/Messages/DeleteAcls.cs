namespace RaftLog.Protocol.Messages;

/// <summary>DeleteAcls (key 31), request, versions 0-3. Deletes the ACLs that match filters.</summary>
[KafkaMessage(ApiKey.DeleteAcls, MessageKind.Request, "0-3", Flexible = "2+")]
public sealed partial class DeleteAclsRequest
{
    public partial List<DeleteAclsFilter> Filters { get; set; }

    public sealed partial class DeleteAclsFilter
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
}

/// <summary>DeleteAcls (key 31), response, versions 0-3. The ACLs each filter deleted.</summary>
[KafkaMessage(ApiKey.DeleteAcls, MessageKind.Response, "0-3", Flexible = "2+")]
public sealed partial class DeleteAclsResponse
{
    public partial int ThrottleTimeMs { get; set; }

    public partial List<DeleteAclsFilterResult> FilterResults { get; set; }

    public sealed partial class DeleteAclsFilterResult
    {
        public partial ErrorCode ErrorCode { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? ErrorMessage { get; set; }

        public partial List<DeleteAclsMatchingAcl> MatchingAcls { get; set; }
    }

    public sealed partial class DeleteAclsMatchingAcl
    {
        public partial ErrorCode ErrorCode { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? ErrorMessage { get; set; }

        public partial sbyte ResourceType { get; set; }

        public partial string ResourceName { get; set; }

        [Field("1+", Default = 3)]
        public partial sbyte PatternType { get; set; }

        public partial string Principal { get; set; }

        public partial string Host { get; set; }

        public partial sbyte Operation { get; set; }

        public partial sbyte PermissionType { get; set; }
    }
}
