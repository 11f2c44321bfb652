using RaftLog.Primitives;

namespace RaftLog.Coordination.Metadata;

/// <summary>The Raft groups that the loss of one rack would stop.</summary>
/// <param name="IsAvoidable">True if the available brokers allow a placement without that risk.</param>
/// <param name="IncludesMetadata">True if the rack's loss would leave no controller.</param>
/// <param name="Partitions">The partitions that would have no leader.</param>
public sealed record RackRisk(
    string Rack,
    bool IsAvoidable,
    bool IncludesMetadata,
    IReadOnlyList<TopicPartition> Partitions
)
{
    /// <summary>Finds the risks of the current placement, the avoidable risks first.</summary>
    public static List<RackRisk> Find(MetadataImage image)
    {
        var racks = RackMap.Of(image);
        List<int> available =
        [
            .. image
                .Brokers.Values.Where(broker => !broker.IsFenced && !image.IsExcludedFromBalancing(broker.Id))
                .Select(static broker => broker.Id.Value),
        ];
        var partitions =
            from topic in image.TopicsByName.Values
            from partition in topic.Partitions
            select (
                Name: (TopicPartition?)new TopicPartition(topic.Name, partition.Index),
                Voters: partition.State.Voters.Brokers(),
                WantedVotes: partition.Wanted.Length
            );
        return
        [
            .. from each in partitions.Prepend(
                (Name: null, Voters: [.. image.MetadataVoters], WantedVotes: image.MetadataVoters.Count)
            )
            from rack in racks.CriticalRacks(each.Voters)
            group each.Name by (Rack: rack, IsAvoidable: racks.CanSpread(each.WantedVotes, available)) into risk
            orderby risk.Key.IsAvoidable descending, risk.Key.Rack
            select new RackRisk(
                risk.Key.Rack,
                risk.Key.IsAvoidable,
                risk.Contains(null),
                [.. risk.OfType<TopicPartition>()]
            ),
        ];
    }
}
