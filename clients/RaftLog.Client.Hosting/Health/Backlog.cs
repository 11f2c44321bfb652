namespace RaftLog.Client.Hosting.Health;

/// <summary>A partition with records that a handler should be finishing.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Position">The offset of its first unfinished record.</param>
internal readonly record struct Backlog(TopicPartition Partition, long Position);
