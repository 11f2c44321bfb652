namespace RaftLog.Protocol.Messages;

/// <summary>CreateAcls (key 30), request, versions 0-3. Creates ACLs.</summary>
[KafkaMessage(ApiKey.CreateAcls, MessageKind.Request, "0-3", Flexible = "2+")]
public sealed partial class CreateAclsRequest
{
    public partial List<AclCreation> Creations { get; set; }

    public sealed partial class AclCreation
    {
        public partial sbyte ResourceType { get; set; }

        public partial string ResourceName { get; set; }

        [Field("1+", Default = 3)]
        public partial sbyte ResourcePatternType { get; set; }

        public partial string Principal { get; set; }

        public partial string Host { get; set; }

        public partial sbyte Operation { get; set; }

        public partial sbyte PermissionType { get; set; }
    }
}

/// <summary>CreateAcls (key 30), response, versions 0-3. The outcome per ACL, in request order.</summary>
[KafkaMessage(ApiKey.CreateAcls, MessageKind.Response, "0-3", Flexible = "2+")]
public sealed partial class CreateAclsResponse
{
    public partial int ThrottleTimeMs { get; set; }

    public partial List<AclCreationResult> Results { get; set; }

    public sealed partial class AclCreationResult
    {
        public partial ErrorCode ErrorCode { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? ErrorMessage { get; set; }
    }
}
