using RaftLog.Client.Processing;

namespace RaftLog.Client;

/// <summary>
/// The options of a <see cref="ShareConsumer{TKey,TValue}"/>. The start position, delivery limit, retry backoff and
/// dead-letter topic belong to the group: see <see cref="IRaftLogAdminClient.AlterGroupConfigAsync"/>.
/// </summary>
public sealed class ShareConsumerOptions<TKey, TValue>
{
    /// <summary>The share group. Required. A consumer group cannot have the same id.</summary>
    public string GroupId { get; set; } = "";

    /// <summary>The topics to take records from. Required.</summary>
    public IReadOnlyCollection<string> Topics { get; set; } = [];

    /// <summary>The number of records that this consumer works on at once; 16 by default.</summary>
    public int MaxConcurrency { get; set; } = 16;

    /// <summary>
    /// The number of records to acquire before the application can start them; 0 by default. Prefetching saves round
    /// trips, but keeps the records from other members. Without it the consumer acquires ahead only the first record
    /// that reaches each idle broker, and releases a first delivery that it cannot start within a second.
    /// </summary>
    /// <remarks>
    /// When the reading ends, the prefetched records are released. On Apache Kafka that costs each a delivery attempt.
    /// </remarks>
    public int Prefetch { get; set; }

    /// <summary>The processing time after which a record's lock is no longer renewed; one hour by default.</summary>
    public TimeSpan ProcessingTimeMax { get; set; } = TimeSpan.FromHours(1);

    /// <summary>Reads keys; null for the built-in deserializer of the type.</summary>
    public IDeserializer<TKey>? KeyDeserializer { get; set; }

    /// <summary>Reads values; null for the built-in deserializer of the type.</summary>
    public IDeserializer<TValue>? ValueDeserializer { get; set; }

    /// <summary>The health monitor of a hosted handler.</summary>
    internal IProcessingMonitor? Monitor { get; set; }

    internal void Check()
    {
        if (string.IsNullOrWhiteSpace(GroupId))
            throw new ArgumentException("GroupId is empty: set it to the share group's id.", nameof(GroupId));
        if (Topics is not { Count: > 0 } || Topics.Any(string.IsNullOrEmpty))
            throw new ArgumentException(
                "Topics is empty or has an empty name: list the topics to consume.",
                nameof(Topics)
            );
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxConcurrency, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(MaxConcurrency, 10_000);
        ArgumentOutOfRangeException.ThrowIfNegative(Prefetch);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Prefetch, 10_000);
        RaftLogClientOptions.CheckPositive(ProcessingTimeMax, nameof(ProcessingTimeMax));
    }
}
