using RaftLog.Admin.Models;
using RaftLog.Admin.Status;
using RaftLog.Server.AdminApi.Sampling;

namespace RaftLog.Server.AdminApi.FanOut;

/// <summary>
/// A broker's response to a <see cref="BrokerReportRequest"/>. Parts that were not requested are null.
/// </summary>
internal sealed record BrokerReport(
    int Broker,
    BrokerStatusReport? Vitals = null,
    IReadOnlyList<ReplicaStats>? Replicas = null,
    PartialGroupPage? Groups = null,
    Page<ClusterEvent>? Events = null,
    BrokerObservation? Watch = null,
    LeadershipReport? Leadership = null,
    IReadOnlyList<string>? RestartBlockers = null
);

/// <summary>A broker's self-reported status.</summary>
/// <param name="Version">The release version.</param>
/// <param name="Traffic">The traffic counters.</param>
/// <param name="Disk">The disk usage.</param>
/// <param name="Elections">The election counters.</param>
/// <param name="Checks">The health check results.</param>
/// <param name="Followers">The lag of this broker's followers.</param>
/// <param name="UnderMinInSync">
/// A description of the partitions that the broker leads and whose ISR is below <c>min.insync.replicas</c>, or null if
/// there are none.
/// </param>
/// <param name="MetadataTerm">The broker's term in the metadata group.</param>
/// <param name="MetadataLastIndex">The last index of the broker's metadata log.</param>
/// <param name="Balancer">The state of the balancer; null except on the controller.</param>
/// <param name="HasJustStarted">True if the broker is not stable yet.</param>
/// <param name="TopicDefaults">The effective defaults, by topic config.</param>
internal sealed record BrokerStatusReport(
    string Version,
    Traffic Traffic,
    DiskUse Disk,
    ElectionCounts Elections,
    IReadOnlyList<BrokerCheck> Checks,
    IReadOnlyList<FollowerLag> Followers,
    string? UnderMinInSync,
    int MetadataTerm,
    long MetadataLastIndex,
    BalancerStatus? Balancer = null,
    bool HasJustStarted = false,
    IReadOnlyDictionary<string, string>? TopicDefaults = null
);

/// <summary>One broker's contribution to a page of consumer groups.</summary>
/// <param name="Items">The candidate groups for the page.</param>
/// <param name="Total">The number of this broker's groups that match the filters.</param>
/// <param name="Coordinated">
/// The number of <c>__consumer_offsets</c> partitions for which this broker is the active coordinator.
/// </param>
internal sealed record PartialGroupPage(IReadOnlyList<GroupSummary> Items, int Total, int Coordinated);
