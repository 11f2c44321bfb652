using RaftLog.Coordination.Metadata;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Replicas;
using RaftLog.Server.Cluster;

namespace RaftLog.Server.AdminApi.FanOut;

/// <summary>
/// The partitions that a broker leads right now, read from its replicas. While the metadata is current, the report
/// holds only the differences from the metadata, so it is empty in a healthy cluster.
/// </summary>
/// <param name="Reachable">The brokers whose heartbeats arrive at the reporting broker.</param>
/// <param name="IsComplete">True if <paramref name="Led"/> lists all led partitions, not only the differences.</param>
/// <param name="Led">The partitions that the broker leads with a reachable majority.</param>
/// <param name="NotLed">The partitions that the broker leads according to its metadata, but not in fact.</param>
internal sealed record LeadershipReport(
    IReadOnlyList<int> Reachable,
    bool IsComplete,
    IReadOnlyList<ReportedLeadership> Led,
    IReadOnlyList<PartitionId> NotLed
)
{
    internal static LeadershipReport Of(IClusterMetadata cluster, IPartitionLookup partitions, bool isComplete)
    {
        var (image, leadership) = (cluster.Image, new Leadership(cluster, partitions));
        isComplete |= cluster.Controller.IsNone;
        List<ReportedLeadership> led = [];
        List<PartitionId> notLed = [];
        foreach (var topic in image.TopicsById.Values)
        {
            foreach (var partition in topic.Partitions)
            {
                var id = new PartitionId(topic.Id, partition.Index);
                if (
                    partitions.TryGet(id.Group, out var replica)
                    && replica.Status is { IsLeader: true, Health: < ReplicaHealth.Failed } status
                    && leadership.HasLiveQuorum(image, replica)
                )
                {
                    // A new leader knows the ISR only after its first commit.
                    var report = replica.Report;
                    if (isComplete || !IsRecorded(report, partition))
                        led.Add(
                            new(
                                id,
                                status.LeaderEpoch.Value,
                                [.. (report?.InSync ?? partition.State.InSync).Select(static node => node.Value)]
                            )
                        );
                }
                else if (partition.Leader == cluster.SelfId)
                {
                    notLed.Add(id);
                }
            }
        }

        return new([.. image.Brokers.Keys.Where(id => cluster.IsReachable(new(id)))], isComplete, led, notLed);
    }

    private static bool IsRecorded(PartitionReport? report, PartitionImage partition) =>
        report?.Term == partition.LeaderEpoch && report.InSync.SequenceEqual(partition.State.InSync);
}

/// <summary>A partition's term and ISR, according to its leader.</summary>
internal sealed record ReportedLeadership(PartitionId Id, int Term, IReadOnlyList<int> InSync);

/// <summary>A request for a <see cref="LeadershipReport"/>.</summary>
/// <param name="IsComplete">True if the requester's metadata is stale, so that differences would be ambiguous.</param>
internal sealed record LeadershipQuery(bool IsComplete);
