using RaftLog.Client.Metadata;

namespace RaftLog.Client.Producing;

/// <summary>A producer's partition queues for one topic, created on demand. Thread-safe.</summary>
internal sealed class TopicQueues(int batchBytes, Func<TopicPartition, PartitionBatchQueue> create)
{
    private readonly Lock _gate = new();
    private volatile PartitionBatchQueue[] _queues = [];

    internal StickyPartition Sticky { get; } = new(batchBytes);

    internal IReadOnlyList<PartitionBatchQueue> All => _queues;

    internal PartitionBatchQueue Of(TopicView topic, int partition)
    {
        var queues = _queues;
        return partition < queues.Length ? queues[partition] : Grow(topic)[partition];
    }

    private PartitionBatchQueue[] Grow(TopicView topic)
    {
        lock (_gate)
        {
            var queues = _queues;
            if (queues.Length >= topic.Partitions.Length)
                return queues;
            return _queues = [
                .. queues,
                .. Enumerable
                    .Range(queues.Length, topic.Partitions.Length - queues.Length)
                    .Select(i => create(new TopicPartition(topic.Name, i))),
            ];
        }
    }
}
