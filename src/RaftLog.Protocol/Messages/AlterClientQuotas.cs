namespace RaftLog.Protocol.Messages;

/// <summary>AlterClientQuotas (key 49), request, versions 0-1. Sets or removes quotas.</summary>
[KafkaMessage(ApiKey.AlterClientQuotas, MessageKind.Request, "0-1", Flexible = "1+")]
public sealed partial class AlterClientQuotasRequest
{
    public partial List<EntryData> Entries { get; set; }

    public partial bool ValidateOnly { get; set; }

    public sealed partial class EntryData
    {
        public partial List<EntityData> Entity { get; set; }

        public partial List<OpData> Ops { get; set; }
    }

    public sealed partial class EntityData
    {
        public partial string EntityType { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? EntityName { get; set; }
    }

    public sealed partial class OpData
    {
        public partial string Key { get; set; }

        public partial double Value { get; set; }

        public partial bool Remove { get; set; }
    }
}

/// <summary>AlterClientQuotas (key 49), response, versions 0-1. The outcome per entity.</summary>
[KafkaMessage(ApiKey.AlterClientQuotas, MessageKind.Response, "0-1", Flexible = "1+")]
public sealed partial class AlterClientQuotasResponse
{
    public partial int ThrottleTimeMs { get; set; }

    public partial List<EntryData> Entries { get; set; }

    public sealed partial class EntryData
    {
        public partial ErrorCode ErrorCode { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? ErrorMessage { get; set; }

        public partial List<EntityData> Entity { get; set; }
    }

    public sealed partial class EntityData
    {
        public partial string EntityType { get; set; }

        [Field("0+", Nullable = "0+")]
        public partial string? EntityName { get; set; }
    }
}
