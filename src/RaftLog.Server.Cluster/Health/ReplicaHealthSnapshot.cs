using System.Globalization;
using RaftLog.Admin;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Replicas;
using RaftLog.Server.Cluster.Node;
using RaftLog.Storage.Disks;

namespace RaftLog.Server.Cluster.Health;

/// <summary>
/// A snapshot of the health of this broker's partitions. Health checks, metrics and the restart check all use it, so
/// they cannot disagree.
/// </summary>
internal sealed class ReplicaHealthSnapshot(BrokerNode node, ClusterMember member)
{
    private const int NamesMax = 5;

    private readonly MetadataImage _image = member.Metadata.Image;
    private readonly Leadership _leadership = new(member.Metadata, node.Partitions);

    private enum ReplicaProblem
    {
        Corrupt,
        Failed,
        CorruptRecords,
        Refilling,
        OutOfFiles,
        Leaderless,
        UnderMinInSync,
    }

    /// <summary>
    /// The problems of all local replicas. They are collected in one pass and then reused, because most of the cost is
    /// CPU cache misses when visiting quiesced partitions.
    /// </summary>
    private List<(TopicPartition Name, ReplicaProblem Trouble)> Problems => field ??= FindProblems();

    /// <summary>
    /// Returns the leader known to the local replica. If that replica has failed, falls back to the last reported
    /// leader, unless that is this broker or a fenced broker. A leader without a reachable majority does not count.
    /// </summary>
    internal NodeId LeaderOf(Partition partition, in PartitionStatus status) =>
        status.Health >= ReplicaHealth.Failed ? ReportedLeaderOf(partition.Id)
        : status.IsLeader && !_leadership.HasLiveQuorum(_image, partition) ? NodeId.None
        : status.Leader;

    /// <summary>Returns the last reported leader, unless that is this broker or a fenced broker.</summary>
    internal NodeId ReportedLeaderOf(RaftGroupId group)
    {
        if (!_image.TryGetPartition(group, out var partition) || partition.Leader == member.Metadata.SelfId)
            return NodeId.None;
        return
            _image.TryGetBroker(partition.Leader, out var broker)
            && !broker.IsFenced
            && !_leadership.IsDownUnfenced(broker.Id)
            ? partition.Leader
            : NodeId.None;
    }

    /// <summary>
    /// True if the replica may have lost records. A replica that a reassignment returns to this broker is suspect too,
    /// but has lost nothing.
    /// </summary>
    internal bool IsRecovering(Partition partition) =>
        partition.IsRefilling
        && !(_image.TryGetPartition(partition.Id, out var known) && known.Adding.Contains(member.Metadata.SelfId));

    /// <summary>
    /// Describes replicas that are out of service or may lack records, with one entry per kind of problem. Empty if all
    /// are healthy.
    /// </summary>
    internal IReadOnlyList<string> StorageProblems() =>
        [
            .. Clause("corrupt", Names(ReplicaProblem.Corrupt)),
            .. Clause("online with corrupt records", Names(ReplicaProblem.CorruptRecords)),
            .. Clause("stopped by a failure", Names(ReplicaProblem.Failed)),
            .. Clause("stalled by too many open files (EMFILE) or a lack of kernel memory", OutOfFiles()),
            .. Clause(
                "cannot be opened",
                [
                    .. member
                        .Unopened.UserTopicsFirst(static each => each.Name)
                        .Select(static each => $"{each.Name} ({each.Reason})"),
                ]
            ),
            .. Clause("recovering, may lack records until resynchronized by a leader", Names(ReplicaProblem.Refilling)),
        ];

    /// <summary>Partitions that are offline because they have no leader.</summary>
    internal IReadOnlyList<string> Leaderless() =>
        [
            .. Names(ReplicaProblem.Leaderless),
            .. member.Unopened.Where(each => ReportedLeaderOf(each.Group).IsNone).Select(static each => $"{each.Name}"),
        ];

    /// <summary>Partitions led by this broker that reject acks=all because they are under min ISR.</summary>
    internal IReadOnlyList<string> UnderMinInSync() => Names(ReplicaProblem.UnderMinInSync);

    /// <summary>Partitions whose writes wait for a file descriptor or for kernel memory.</summary>
    internal List<string> OutOfFiles() => Names(ReplicaProblem.OutOfFiles);

    /// <summary>Formats the first few names and a count of the rest.</summary>
    internal static string FormatNames(IReadOnlyCollection<string> names) =>
        names.Count <= NamesMax
            ? string.Join(", ", names)
            : string.Create(
                CultureInfo.InvariantCulture,
                $"{string.Join(", ", names.Take(NamesMax))} and {names.Count - NamesMax} more"
            );

    private static IEnumerable<string> Clause(string what, List<string> names)
    {
        if (names.Count > 0)
            yield return $"{what}: {FormatNames(names)}";
    }

    private List<string> Names(ReplicaProblem problem) =>
        [
            .. Problems
                .Where(each => each.Trouble == problem)
                .UserTopicsFirst(static each => each.Name)
                .Select(static each => $"{each.Name}"),
        ];

    private List<(TopicPartition Name, ReplicaProblem Trouble)> FindProblems()
    {
        List<(TopicPartition, ReplicaProblem)> found = [];
        foreach (var partition in node.Host.Partitions)
        {
            var status = partition.Status;
            var isInUse = status.Health is ReplicaHealth.Healthy or ReplicaHealth.DiskFull;
            if (status.Health == ReplicaHealth.Damaged)
                found.Add((partition.Name, ReplicaProblem.Corrupt));
            if (status.Health == ReplicaHealth.Failed)
                found.Add((partition.Name, ReplicaProblem.Failed));
            if (status.Health == ReplicaHealth.DiskFull && partition.StorageShortage == DiskFailure.Resources)
                found.Add((partition.Name, ReplicaProblem.OutOfFiles));
            if (isInUse && partition.Corruption is not null)
                found.Add((partition.Name, ReplicaProblem.CorruptRecords));
            if (isInUse && IsRecovering(partition))
                found.Add((partition.Name, ReplicaProblem.Refilling));
            if (LeaderOf(partition, status).IsNone)
                found.Add((partition.Name, ReplicaProblem.Leaderless));
            else if (partition.LacksInSyncReplicas)
                found.Add((partition.Name, ReplicaProblem.UnderMinInSync));
        }

        return found;
    }
}
