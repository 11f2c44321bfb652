using RaftLog.Server.Cluster;
using RaftLog.Server.Observability.KafkaNames;

namespace RaftLog.Server.Hosting;

/// <summary>
/// Provides the cluster layout for a metrics scrape, as DescribeTopicPartitions would return it on
/// <paramref name="listener"/>.
/// </summary>
internal sealed class LayoutSource(IClusterMetadata cluster, Leadership leadership, string listener) : ILayoutSource
{
    public IEnumerable<(int Id, string Address)> Brokers()
    {
        foreach (var broker in cluster.Image.Brokers.Values)
        {
            if (!broker.IsFenced && broker.FindEndpoint(listener) is { } endpoint)
                yield return (broker.Id.Value, endpoint.HostAndPort());
        }
    }

    public IEnumerable<PartitionLayout> Partitions()
    {
        var image = cluster.Image;
        foreach (var topic in image.TopicsByName.Values)
        {
            foreach (var partition in topic.Partitions)
            {
                var view = PartitionView.ForStatus(leadership, image, topic, partition, listener);
                yield return new PartitionLayout(
                    topic.Name,
                    partition.Index,
                    view.LeaderId,
                    view.Replicas[0],
                    view.Replicas.Count,
                    view.InSync.Count
                );
            }
        }
    }

    public int PartitionCountOf(string topic) =>
        cluster.Image.TryGetTopic(topic, out var found) ? found.Partitions.Length : 0;
}
