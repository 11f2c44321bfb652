using RaftLog.Client.Metadata;

namespace RaftLog.Client.Producing;

/// <summary>A producer's partition queues for one topic, created on demand. Thread-safe.</summary>
internal sealed class TopicQueues(int batchBytes, Func<TopicPartition, PartitionBatchQueue> create)
{
    private readonly Lock _gate = new();
    private volatile PartitionBatchQueue[] _lines = [];

    internal StickyPartition Sticky { get; } = new(batchBytes);

    internal IReadOnlyList<PartitionBatchQueue> All => _lines;

    internal PartitionBatchQueue Of(TopicView topic, int partition)
    {
        var lines = _lines;
        return partition < lines.Length ? lines[partition] : Grow(topic)[partition];
    }

    private PartitionBatchQueue[] Grow(TopicView topic)
    {
        lock (_gate)
        {
            var lines = _lines;
            if (lines.Length >= topic.Partitions.Length) return lines;
            return _lines = [.. lines, .. Enumerable.Range(lines.Length, topic.Partitions.Length - lines.Length)
                .Select(i => create(new TopicPartition(topic.Name, i)))];
        }
    }
}
