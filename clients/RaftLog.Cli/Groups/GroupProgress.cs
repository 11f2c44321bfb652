namespace RaftLog.Cli.Groups;

/// <summary>A listed group with its members and lag.</summary>
/// <param name="Members">The member count; null if unknown.</param>
/// <param name="Partitions">The lag of each partition; empty if unknown.</param>
internal sealed record GroupProgress(GroupListing Listing, int? Members, IReadOnlyList<PartitionLag> Partitions)
{
    internal long? Lag => PartitionLag.Total(Partitions);
}
