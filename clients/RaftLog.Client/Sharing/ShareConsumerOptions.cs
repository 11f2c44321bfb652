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

    /// <summary>
    /// The number of records that this consumer works on at once; 16 by default. It acquires no more than that, apart
    /// from one record per idle broker, so the other records stay available to other members.
    /// </summary>
    public int MaxConcurrency { get; set; } = 16;

    /// <summary>The time after which a record's lock is no longer renewed; one hour by default.</summary>
    public TimeSpan ProcessingTimeMax { get; set; } = TimeSpan.FromHours(1);

    /// <summary>Reads keys; null for the built-in deserializer of the type.</summary>
    public IDeserializer<TKey>? KeyDeserializer { get; set; }

    /// <summary>Reads values; null for the built-in deserializer of the type.</summary>
    public IDeserializer<TValue>? ValueDeserializer { get; set; }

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
        RaftLogClientOptions.CheckPositive(ProcessingTimeMax, nameof(ProcessingTimeMax));
    }
}
