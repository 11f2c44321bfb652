namespace RaftLog.Client.Reading;

/// <summary>A partition in a fetch.</summary>
/// <param name="Name">The partition.</param>
/// <param name="TopicId">Empty if the brokers have no topic ids.</param>
/// <param name="Offset">The offset to fetch.</param>
/// <param name="LastEpoch">The leader epoch of the record before the offset, for the broker to validate.</param>
internal readonly record struct FetchPosition(
    TopicPartition Name,
    Guid TopicId,
    long Offset,
    int LastEpoch = LeaderEpochs.Unknown
);
