namespace RaftLog.Client;

/// <summary>
/// Chooses the partition of a record. Must be thread-safe; an exception fails the send of that record.
/// </summary>
/// <param name="topic">The topic.</param>
/// <param name="key">The serialized key; empty if the record has none.</param>
/// <param name="hasKey">False if the record has no key.</param>
/// <param name="partitionCount">The topic's number of partitions.</param>
/// <returns>
/// A partition, counted from 0; or null to leave the choice to <see cref="ProducerOptions{TKey,TValue}.Partitioner"/>.
/// </returns>
public delegate int? RecordPartitioner(string topic, ReadOnlySpan<byte> key, bool hasKey, int partitionCount);
