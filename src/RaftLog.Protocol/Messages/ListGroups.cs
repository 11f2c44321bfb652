namespace RaftLog.Protocol.Messages;

/// <summary>ListGroups (key 16), request, versions 0-5. Lists the groups this broker coordinates.</summary>
[KafkaMessage(ApiKey.ListGroups, MessageKind.Request, "0-5", Flexible = "3+")]
public sealed partial class ListGroupsRequest
{
    [Field("4+")]
    public partial List<string> StatesFilter { get; set; }

    [Field("5+")]
    public partial List<string> TypesFilter { get; set; }
}

/// <summary>ListGroups (key 16), response, versions 0-5. The group ids, states and types.</summary>
[KafkaMessage(ApiKey.ListGroups, MessageKind.Response, "0-5", Flexible = "3+")]
public sealed partial class ListGroupsResponse
{
    [Field("1+")]
    public partial int ThrottleTimeMs { get; set; }

    public partial ErrorCode ErrorCode { get; set; }

    public partial List<ListedGroup> Groups { get; set; }

    public sealed partial class ListedGroup
    {
        public partial string GroupId { get; set; }

        public partial string ProtocolType { get; set; }

        [Field("4+")]
        public partial string GroupState { get; set; }

        [Field("5+")]
        public partial string GroupType { get; set; }
    }
}
