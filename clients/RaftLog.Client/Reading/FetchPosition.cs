namespace RaftLog.Client.Reading;

/// <summary>A partition in a fetch.</summary>
/// <param name="Name">The partition.</param>
/// <param name="TopicId">Empty if the brokers have no topic ids.</param>
/// <param name="Offset">The offset to fetch.</param>
internal readonly record struct FetchPosition(TopicPartition Name, Guid TopicId, long Offset);
