using RaftLog.Admin.Lag;
using RaftLog.Admin.Models;

namespace RaftLog.Cli.Groups;

/// <summary>A listed group with its members and lag.</summary>
/// <param name="Members">The member count; null if unknown.</param>
/// <param name="Partitions">The lag of each partition; empty if unknown.</param>
internal sealed record GroupProgress(GroupListing Listing, int? Members, IReadOnlyList<ConsumerLag> Partitions)
{
    internal CountRange? Lag => Partitions.Total();
}
