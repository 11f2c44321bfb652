using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Server.AdminApi.Health;
using RaftLog.Server.AdminApi.Models;
using RaftLog.Server.Cluster;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>A partition's state from this broker's local knowledge, as reported to Kafka clients in Metadata.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Leader">The leader, or null if the partition has no usable leader.</param>
/// <param name="View">The leader epoch and replicas.</param>
internal sealed record PartitionSummary(TopicImage Topic, PartitionImage Partition, int? Leader, PartitionView View)
{
    private const short MetadataVersion = 12;

    internal PartitionCondition Condition =>
        HealthRules.ConditionOf(Leader is not null, View.InSync.Count, Partition.Assignment.CopyCount());

    /// <summary>Returns the state of every partition of the given topics, in order.</summary>
    internal static List<PartitionSummary> Of(ApiRequest request, IEnumerable<TopicImage> topics)
    {
        List<PartitionSummary> all = [];
        foreach (var topic in topics)
        {
            foreach (var partition in topic.Partitions)
                all.Add(Of(request, topic, partition));
        }

        return all;
    }

    internal bool IsInSync(int broker) => View.InSync.Contains(broker);

    /// <inheritdoc/>
    public override string ToString() => $"{Topic.Name}-{Partition.Index}";

    private static PartitionSummary Of(ApiRequest request, TopicImage topic, PartitionImage partition)
    {
        var (leadership, image) = (request.Services.Leadership, request.Image);
        var view = PartitionView.Of(leadership, image, topic, partition, listener: null, MetadataVersion);
        var isLed = view.Error == ErrorCode.None && !leadership.IsOffline(image, topic, partition);
        return new PartitionSummary(topic, partition, isLed ? view.LeaderId : null, view);
    }
}
