namespace RaftLog.Client;

/// <summary>
/// The hash that maps a key to a partition. Records without a key fill a batch for one partition, and then move to
/// another.
/// </summary>
public enum PartitionerKind
{
    /// <summary>murmur2: the default of Kafka's Java client, and librdkafka's <c>murmur2_random</c>.</summary>
    Murmur2,

    /// <summary>
    /// CRC-32: <c>consistent_random</c>, the default of Confluent.Kafka and librdkafka. An empty key counts as no key.
    /// </summary>
    Crc32,

    /// <summary>FNV-1a: the default of Sarama, and librdkafka's <c>fnv1a_random</c>.</summary>
    Fnv1a,
}
