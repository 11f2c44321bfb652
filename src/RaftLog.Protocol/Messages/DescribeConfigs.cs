namespace RaftLog.Protocol.Messages;

/// <summary>
/// DescribeConfigs (key 32), request, versions 0-4. Queries the configs of topics, brokers or groups.
/// </summary>
[KafkaMessage(ApiKey.DescribeConfigs, MessageKind.Request, "0-4", Flexible = "4+")]
public sealed partial class DescribeConfigsRequest
{
    public partial List<DescribeConfigsResource> Resources { get; set; }

    [Field("1+")]
    public partial bool IncludeSynonyms { get; set; }

    [Field("3+")]
    public partial bool IncludeDocumentation { get; set; }

    public sealed partial class DescribeConfigsResource
    {
        public partial sbyte ResourceType { get; set; }

        public partial string ResourceName { get; set; }

        /// <summary>Null for all configs.</summary>
        [Field("0+", Nullable = "0+")]
        public partial List<string>? ConfigurationKeys { get; set; }
    }
}

/// <summary>
/// DescribeConfigs (key 32), response, versions 0-4. Entries with their sources, synonyms and documentation.
/// </summary>
[KafkaMessage(ApiKey.DescribeConfigs, MessageKind.Response, "0-4", Flexible = "4+")]
public sealed partial class DescribeConfigsResponse
{
    public partial int ThrottleTimeMs { get; set; }

    public partial List<DescribeConfigsResult> Results { get; set; }

    public sealed partial class DescribeConfigsResult
    {
        public partial ErrorCode ErrorCode { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? ErrorMessage { get; set; }

        public partial sbyte ResourceType { get; set; }

        public partial string ResourceName { get; set; }

        public partial List<DescribeConfigsResourceResult> Configs { get; set; }
    }

    public sealed partial class DescribeConfigsResourceResult
    {
        public partial string Name { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? Value { get; set; }

        public partial bool ReadOnly { get; set; }

        [Field("0")]
        public partial bool IsDefault { get; set; }

        [Field("1+", Default = -1)]
        public partial sbyte ConfigSource { get; set; }

        public partial bool IsSensitive { get; set; }

        [Field("1+")]
        public partial List<DescribeConfigsSynonym> Synonyms { get; set; }

        [Field("3+")]
        public partial sbyte ConfigType { get; set; }

        [Field("3+", Nullable = "3+")]
        public partial string? Documentation { get; set; }
    }

    public sealed partial class DescribeConfigsSynonym
    {
        [Field("1+")]
        public partial string Name { get; set; }

        [Field("1+", Nullable = "1+")]
        public partial string? Value { get; set; }

        [Field("1+")]
        public partial sbyte Source { get; set; }
    }
}
