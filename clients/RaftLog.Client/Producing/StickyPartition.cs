using RaftLog.Client.Metadata;

namespace RaftLog.Client.Producing;

/// <summary>
/// The sticky partitioner for a topic's records without a key (KIP-794). Sends one batch's worth of bytes to a
/// partition and then picks another at random, which fills batches and spreads the load evenly. Thread-safe.
/// </summary>
internal sealed class StickyPartition(int batchBytes)
{
    private readonly Lock _gate = new();
    private int _current = -1;
    private long _bytes;

    /// <summary>The partition for a record of <paramref name="recordBytes"/>.</summary>
    internal int Next(TopicView topic, int recordBytes)
    {
        lock (_gate)
        {
            var isUsable =
                (uint)_current < (uint)topic.Partitions.Length
                && (topic.Partitions[_current].Leader >= 0 || topic.AvailablePartitions.Length == 0);
            if (!isUsable || _bytes >= batchBytes)
            {
                // Pick a leaderless partition only if no partition has a leader.
                _current =
                    topic.AvailablePartitions.Length > 0
                        ? topic.AvailablePartitions[Random.Shared.Next(topic.AvailablePartitions.Length)]
                        : Random.Shared.Next(topic.Partitions.Length);
                _bytes = 0;
            }

            _bytes += recordBytes;
            return _current;
        }
    }
}
