using RaftLog.Server.AdminApi.Shapes;
using RaftLog.Server.AdminApi.Watching;

namespace RaftLog.Server.AdminApi.Asking;

/// <summary>A broker's answer to a <see cref="ReportQuestion"/>. What was not asked for is null.</summary>
internal sealed record BrokerReport(
    int Broker, BrokerVitals? Vitals = null, IReadOnlyList<ReplicaFigures>? Replicas = null, GroupShare? Groups = null, Page<ClusterEvent>? Events = null,
    BrokerWatch? Watch = null);

/// <summary>What a broker knows of itself.</summary>
/// <param name="Version">Its release.</param>
/// <param name="Traffic">Its counters.</param>
/// <param name="Disk">Its disk.</param>
/// <param name="Elections">Its elections.</param>
/// <param name="Checks">Its health checks.</param>
/// <param name="Followers">Who is behind it.</param>
/// <param name="UnderMinInSync">The partitions it leads that have fewer replicas in sync than <c>min.insync.replicas</c>, in words; null for none.</param>
/// <param name="MetadataTerm">Its term in the metadata group.</param>
/// <param name="MetadataLastIndex">The last index of its log there.</param>
internal sealed record BrokerVitals(
    string Version, Traffic Traffic, DiskUse Disk, ElectionCounts Elections, IReadOnlyList<BrokerCheck> Checks, IReadOnlyList<FollowerLag> Followers,
    string? UnderMinInSync, int MetadataTerm, long MetadataLastIndex);

/// <summary>A broker's share of a page of consumer groups.</summary>
/// <param name="Items">Those that could be on the page.</param>
/// <param name="Total">How many of its groups pass the filters.</param>
/// <param name="Coordinated">For how many partitions of <c>__consumer_offsets</c> it answers.</param>
internal sealed record GroupShare(IReadOnlyList<GroupSummary> Items, int Total, int Coordinated);
