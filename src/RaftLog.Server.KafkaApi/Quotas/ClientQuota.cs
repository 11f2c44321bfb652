using RaftLog.Coordination.Metadata;

namespace RaftLog.Server.KafkaApi.Quotas;

internal enum ClientQuota
{
    /// <summary>Bytes per second in Produce requests.</summary>
    Produced,

    /// <summary>Bytes per second in Fetch responses.</summary>
    Fetched,

    /// <summary>Thread time spent on requests, as a percentage of one thread.</summary>
    RequestTime,

    /// <summary>Partitions per second that are created or deleted.</summary>
    Mutations,

    /// <summary>Connections per second from one address.</summary>
    Connections,
}

internal static class ClientQuotaNames
{
    /// <summary>Every quota, in the order of <see cref="ClientQuota"/>.</summary>
    internal static IReadOnlyList<string> All { get; } =
    [
        QuotaKeys.ProducerByteRate,
        QuotaKeys.ConsumerByteRate,
        QuotaKeys.RequestPercentage,
        QuotaKeys.ControllerMutationRate,
        QuotaKeys.ConnectionCreationRate,
    ];

    internal static string Name(this ClientQuota quota) => All[(int)quota];
}
