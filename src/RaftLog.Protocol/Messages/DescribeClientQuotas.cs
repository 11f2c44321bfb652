namespace RaftLog.Protocol.Messages;

/// <summary>DescribeClientQuotas (key 48), request, versions 0-1. Lists the quotas that match a filter.</summary>
[KafkaMessage(ApiKey.DescribeClientQuotas, MessageKind.Request, "0-1", Flexible = "1+")]
public sealed partial class DescribeClientQuotasRequest
{
    public partial List<ComponentData> Components { get; set; }

    public partial bool Strict { get; set; }

    public sealed partial class ComponentData
    {
        public partial string EntityType { get; set; }

        public partial sbyte MatchType { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? Match { get; set; }
    }
}

/// <summary>DescribeClientQuotas (key 48), response, versions 0-1. The matching quotas.</summary>
[KafkaMessage(ApiKey.DescribeClientQuotas, MessageKind.Response, "0-1", Flexible = "1+")]
public sealed partial class DescribeClientQuotasResponse
{
    public partial int ThrottleTimeMs { get; set; }

    public partial ErrorCode ErrorCode { get; set; }

    [Field("0+", Nullable = "0+")]
    public partial string? ErrorMessage { get; set; }

    [Field("0+", Nullable = "0+")]
    public partial List<EntryData>? Entries { get; set; }

    public sealed partial class EntryData
    {
        public partial List<EntityData> Entity { get; set; }

        public partial List<ValueData> Values { get; set; }
    }

    public sealed partial class EntityData
    {
        public partial string EntityType { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? EntityName { get; set; }
    }

    public sealed partial class ValueData
    {
        public partial string Key { get; set; }

        public partial double Value { get; set; }
    }
}
