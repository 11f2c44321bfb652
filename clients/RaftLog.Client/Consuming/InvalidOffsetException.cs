namespace RaftLog.Client;

/// <summary>
/// The consumer has no valid offset in a partition, and <see cref="ConsumerOptions{TKey,TValue}.FailOnMissingOffset"/>
/// or <see cref="ConsumerOptions{TKey,TValue}.FailOnOffsetOutOfRange"/> forbids a reset. To continue, call
/// <see cref="Consumer{TKey,TValue}.SeekPartitionAsync"/> and read again.
/// </summary>
/// <param name="partition">The partition. If several are affected, each fails in turn.</param>
/// <param name="offset">The offset that is out of range; null if the group has no offset.</param>
public sealed class InvalidOffsetException(TopicPartition partition, long? offset)
    : Exception(Describe(partition, offset))
{
    /// <summary>The partition.</summary>
    public TopicPartition Partition => partition;

    /// <summary>The offset that is out of range; null if the group has no offset.</summary>
    public long? Offset => offset;

    private static string Describe(TopicPartition name, long? at) =>
        (
            at is null
                ? $"The group has no offset for {name}."
                : $"Offset {at} of {name} is out of range: records were deleted or the log was truncated."
        ) + " Call SeekPartitionAsync and read again, or stop the group and reset its offsets.";
}
