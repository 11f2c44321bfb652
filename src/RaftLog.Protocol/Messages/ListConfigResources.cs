namespace RaftLog.Protocol.Messages;

/// <summary>ListConfigResources (key 74), request, versions 0-1. Lists the resources that have configs.</summary>
[KafkaMessage(ApiKey.ListConfigResources, MessageKind.Request, "0-1", Flexible = "0+")]
public sealed partial class ListConfigResourcesRequest
{
    [Field("1+")]
    public partial List<sbyte> ResourceTypes { get; set; }
}

/// <summary>ListConfigResources (key 74), response, versions 0-1. The resource names and types.</summary>
[KafkaMessage(ApiKey.ListConfigResources, MessageKind.Response, "0-1", Flexible = "0+")]
public sealed partial class ListConfigResourcesResponse
{
    public partial int ThrottleTimeMs { get; set; }

    public partial ErrorCode ErrorCode { get; set; }

    public partial List<ConfigResource> ConfigResources { get; set; }

    public sealed partial class ConfigResource
    {
        public partial string ResourceName { get; set; }

        [Field("1+", Default = 16)]
        public partial sbyte ResourceType { get; set; }
    }
}
