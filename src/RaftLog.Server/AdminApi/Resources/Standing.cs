using RaftLog.Coordination.Metadata;
using RaftLog.Server.AdminApi.Asking;
using RaftLog.Server.AdminApi.Shapes;
using RaftLog.Server.Handlers;
using RaftLog.Server.Security;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>How a partition stands by what this broker knows without asking, which is what it tells Kafka's clients.</summary>
/// <param name="Topic">Its topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Leader">Its leader; null when nobody leads it, or can.</param>
/// <param name="View">Its epoch and replicas.</param>
internal sealed record Standing(TopicImage Topic, PartitionImage Partition, int? Leader, PartitionView View)
{
    private const short MetadataVersion = 12;

    internal PartitionCondition Condition => Leader switch
    {
        null => PartitionCondition.Leaderless,
        _ when View.Replicas.Count(IsInSync) < Partition.Assignment.CopyCount() => PartitionCondition.UnderReplicated,
        _ => PartitionCondition.Healthy,
    };

    /// <summary>Those of all partitions of some topics, in order.</summary>
    internal static List<Standing> Of(ApiRequest request, IEnumerable<TopicImage> topics) =>
        [.. topics.SelectMany(topic => topic.Partitions.Select(partition => Of(request, topic, partition)))];

    internal bool IsInSync(int broker) => broker == Leader || View.InSync.Contains(broker);

    /// <inheritdoc/>
    public override string ToString() => $"{Topic.Name}/{Partition.Index}";

    private static Standing Of(ApiRequest request, TopicImage topic, PartitionImage partition)
    {
        var (services, image) = (request.Services.Handlers, request.Image);
        var leader = Leaders.Of(request, topic.GroupOf(partition.Index));
        var isLed = !leader.IsNone && !Leadership.IsOutOfReach(services, image, topic, partition);
        return new Standing(topic, partition, isLed ? leader.Value : null, PartitionView.Of(services, image, topic, partition, AdminAccess.Listener, MetadataVersion));
    }
}
