using System.Globalization;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Replication.Partitions;
using RaftLog.Storage.Disks;

namespace RaftLog.Server.Hosting;

/// <summary>
/// How each partition of this broker does, taken at one moment. Health checks, metrics and the question whether a broker may be restarted all ask
/// here, so that they cannot contradict each other.
/// </summary>
internal sealed class ReplicaCensus(BrokerNode node, ClusterMember member)
{
    private const int NamesMax = 5;

    private readonly MetadataImage _image = member.Metadata.Image;

    private enum Trouble
    {
        Damaged,
        Failed,
        Decayed,
        Refilling,
        DiskFull,
        OutOfFiles,
        Leaderless,
        UnderMinInSync,
    }

    /// <summary>One walk answers every question: partitions that sleep are in no cache of the processor, so reaching them is most of the work.</summary>
    private List<(TopicPartition Name, Trouble Trouble)> Troubled => field ??= FindTroubled();

    /// <summary>
    /// Who leads the partition as far as this broker knows. Its own replica knows best while it works; for one that does not, the leader's last report counts,
    /// unless that leader is this broker or is fenced.
    /// </summary>
    internal NodeId LeaderOf(Partition partition, in PartitionStatus status) =>
        status.Health < PartitionHealth.Failed ? status.Leader : ReportedLeaderOf(partition.Id);

    /// <summary>The same for a partition that is not open here.</summary>
    internal NodeId ReportedLeaderOf(RaftGroupId group)
    {
        if (!_image.TryGetPartition(group, out var partition) || partition.Leader == member.Metadata.SelfId) return NodeId.None;
        return _image.TryGetBroker(partition.Leader, out var broker) && !broker.IsFenced ? partition.Leader : NodeId.None;
    }

    /// <summary>Replicas that serve nothing, or may lack records; empty when all are sound. One clause for each kind of trouble.</summary>
    internal IReadOnlyList<string> Unsound() =>
    [
        .. Clause("damaged", Names(Trouble.Damaged)),
        .. Clause("in use, though some records cannot be read", Names(Trouble.Decayed)),
        .. Clause("stopped by a failure", Names(Trouble.Failed)),
        .. Clause("stalled by too many open files (EMFILE) or a lack of kernel memory", OutOfFiles()),
        .. Clause("cannot be opened", [.. member.Unopened.Select(static each => $"{each.Name} ({each.Reason})")]),
        .. Clause("may lack records until a leader has filled them again", Names(Trouble.Refilling)),
    ];

    /// <summary>Partitions that clients cannot use, because nobody leads them.</summary>
    internal IReadOnlyList<string> Leaderless() =>
        [.. Names(Trouble.Leaderless), .. member.Unopened.Where(each => ReportedLeaderOf(each.Group).IsNone).Select(static each => $"{each.Name}")];

    /// <summary>Partitions that this broker leads, and that refuse acks=all because too few replicas are in sync.</summary>
    internal IReadOnlyList<string> UnderMinInSync() => Names(Trouble.UnderMinInSync);

    /// <summary>True when produces are refused, to this broker or to one of its partitions, because the disk is full.</summary>
    internal bool IsDiskFull() => !node.Host.AcceptsProduces || Troubled.Exists(static each => each.Trouble == Trouble.DiskFull);

    /// <summary>Partitions whose writes wait for a file descriptor or for kernel memory.</summary>
    internal List<string> OutOfFiles() => Names(Trouble.OutOfFiles);

    /// <summary>Some names, and how many more there are.</summary>
    internal static string Some(IReadOnlyCollection<string> names) => names.Count <= NamesMax
        ? string.Join(", ", names.Order(StringComparer.Ordinal))
        : string.Create(CultureInfo.InvariantCulture, $"{string.Join(", ", names.Order(StringComparer.Ordinal).Take(NamesMax))} and {names.Count - NamesMax} more");

    private static IEnumerable<string> Clause(string what, List<string> names)
    {
        if (names.Count > 0) yield return $"{what}: {Some(names)}";
    }

    private List<string> Names(Trouble trouble) => [.. Troubled.Where(each => each.Trouble == trouble).Select(static each => $"{each.Name}")];

    private List<(TopicPartition Name, Trouble Trouble)> FindTroubled()
    {
        List<(TopicPartition, Trouble)> found = [];
        foreach (var partition in node.Host.Partitions)
        {
            var status = partition.Status;
            var isInUse = status.Health is PartitionHealth.Healthy or PartitionHealth.DiskFull;
            if (status.Health == PartitionHealth.Damaged) found.Add((partition.Name, Trouble.Damaged));
            if (status.Health == PartitionHealth.Failed) found.Add((partition.Name, Trouble.Failed));
            if (status.Health == PartitionHealth.DiskFull) found.Add((partition.Name, partition.StorageShortage == DiskFailure.Resources ? Trouble.OutOfFiles : Trouble.DiskFull));
            if (isInUse && partition.Damage is not null) found.Add((partition.Name, Trouble.Decayed));
            if (isInUse && partition.IsRefilling) found.Add((partition.Name, Trouble.Refilling));
            if (LeaderOf(partition, status).IsNone) found.Add((partition.Name, Trouble.Leaderless));
            if (partition.LacksInSyncReplicas) found.Add((partition.Name, Trouble.UnderMinInSync));
        }

        return found;
    }
}
