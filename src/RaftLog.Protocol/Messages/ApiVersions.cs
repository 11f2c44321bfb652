namespace RaftLog.Protocol.Messages;

/// <summary>
/// ApiVersions (key 18), request, versions 0-4. Queries the broker's supported API versions; nearly every client sends
/// it first.
/// </summary>
/// <remarks>
/// The response header is always v0, even if the body is flexible, so that a client that sent an unsupported version
/// can still parse the response.
/// </remarks>
[KafkaMessage(ApiKey.ApiVersions, MessageKind.Request, "0-4", Flexible = "3+")]
public sealed partial class ApiVersionsRequest
{
    /// <summary>The <see cref="ClientSoftwareName"/> of RaftLog's .NET client.</summary>
    public const string RaftLogClientName = "raftlog-dotnet";

    [Field("3+", Ignorable = true)]
    public partial string ClientSoftwareName { get; set; }

    [Field("3+", Ignorable = true)]
    public partial string ClientSoftwareVersion { get; set; }
}

/// <summary>ApiVersions (key 18), response, versions 0-4. The advertised versions and, in v3+, features.</summary>
[KafkaMessage(ApiKey.ApiVersions, MessageKind.Response, "0-4", Flexible = "3+")]
public sealed partial class ApiVersionsResponse
{
    public partial ErrorCode ErrorCode { get; set; }

    public partial List<ApiVersion> ApiKeys { get; set; }

    [Field("1+")]
    public partial int ThrottleTimeMs { get; set; }

    [Field("3+", Tag = 0)]
    public partial List<SupportedFeatureKey> SupportedFeatures { get; set; }

    /// <summary>-1: no features are finalized.</summary>
    [Field("3+", Default = -1, Tag = 1)]
    public partial long FinalizedFeaturesEpoch { get; set; }

    [Field("3+", Tag = 2)]
    public partial List<FinalizedFeatureKey> FinalizedFeatures { get; set; }

    [Field("3+", Tag = 3)]
    public partial bool ZkMigrationReady { get; set; }

    public sealed partial class ApiVersion
    {
        public partial short ApiKey { get; set; }

        public partial short MinVersion { get; set; }

        public partial short MaxVersion { get; set; }
    }

    public sealed partial class SupportedFeatureKey
    {
        [Field("3+")]
        public partial string Name { get; set; }

        [Field("3+")]
        public partial short MinVersion { get; set; }

        [Field("3+")]
        public partial short MaxVersion { get; set; }
    }

    public sealed partial class FinalizedFeatureKey
    {
        [Field("3+")]
        public partial string Name { get; set; }

        [Field("3+")]
        public partial short MaxVersionLevel { get; set; }

        [Field("3+")]
        public partial short MinVersionLevel { get; set; }
    }
}
