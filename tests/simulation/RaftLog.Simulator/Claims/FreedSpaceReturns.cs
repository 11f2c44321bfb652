using RaftLog.Replication.Partitions;
using RaftLog.Simulator.FullDisks;

namespace RaftLog.Simulator.Claims;

/// <summary>
/// Whichever disks are full, a trim, a shorter retention or a deletion of group 0 frees space on every replica within
/// seconds. Writes then resume without a restart.
/// </summary>
internal sealed class FreedSpaceReturns(
    World world,
    Swarm swarm,
    List<Node> machines,
    Clients clients,
    CommittedPrefixesAgree history
)
{
    private const int FreeingMaxMs = 10_000;
    private const int ResumingMaxMs = 10_000;

    private readonly DiskSwarm _disks = swarm.Disks!;

    /// <param name="runUntil">Runs until a condition holds or a timeout in ms expires; false on timeout.</param>
    internal void Check(Func<int, Func<bool>, bool> runUntil)
    {
        if (!runUntil(ResumingMaxMs, () => clients.Leader(0)?.Partitions[0].Status.CanServe == true))
            throw Violation("no leader serves the topic");

        // If no disk has filled up, a shorter retention waits for the ordinary check, as in Kafka.
        var isUrgent =
            _disks.Remedy != Remedy.ShortenRetention || machines.Exists(static node => !node.Host!.AcceptsProduces);
        var waitMs = isUrgent ? 0 : (int)machines[0].Host!.RetentionInterval.TotalMilliseconds;
        var start = ApplyRemedy(clients.Leader(0)!.Partitions[0]);
        if (!runUntil(waitMs + FreeingMaxMs, () => machines.TrueForAll(node => HasFreed(node, start))))
            throw Violation($"node {machines.Find(node => !HasFreed(node, start))!.Id} keeps segments below {start}");

        var acknowledged = Enumerable.Range(0, swarm.Groups).Select(clients.AcknowledgementsOf).ToArray();
        if (_disks.Remedy == Remedy.DeleteTopic)
            acknowledged[0] = -1;
        if (!runUntil(ResumingMaxMs, HaveWritesResumed))
            throw Violation("writes do not resume");

        bool HaveWritesResumed()
        {
            clients.ProduceUntilAcknowledged(acknowledged);
            return Enumerable
                .Range(0, swarm.Groups)
                .All(group => clients.AcknowledgementsOf(group) > acknowledged[group]);
        }
    }

    /// <summary>Returns the offset below which no replica may keep a whole segment.</summary>
    private Offset ApplyRemedy(Partition leader)
    {
        var end = leader.Status.HighWatermark;

        // The remaining records must fit on the small disks, of which another writer may have taken half.
        var fitting = DiskSwarm.SmallDiskBytes * (_disks.HasOtherWriter ? 1 : 3) / 4 / BulkProducer.BatchBytes;
        var keepsSome = _disks.Remedy is Remedy.TrimPart or Remedy.ShortenRetention;
        var target = new Offset(end.Value - (keepsSome ? Math.Min(end.Value / 2, fitting) : 0));
        world.Note(_disks.Remedy.ToString(), target.Value, 0, 0, 0);
        if (_disks.Remedy == Remedy.DeleteTopic)
        {
            machines.ForEach(static node => node.DeleteGroup(0));
        }
        else if (_disks.Remedy == Remedy.ShortenRetention)
        {
            history.TrimAskedFor(new Offset(long.MaxValue));
            foreach (var partition in machines.SelectMany(static node => node.Partitions.Take(1)))
                partition.Configure(partition.Settings with { RetentionBytes = 2 * DiskSwarm.SegmentBytes });
        }
        else
        {
            history.TrimAskedFor(target);
            leader.TrimAsync(target);
        }

        return target;
    }

    private bool HasFreed(Node node, Offset start)
    {
        if (_disks.Remedy == Remedy.DeleteTopic)
            return node.Disk.UsedBytes - node.OtherWriterBytes < node.Reserve.TargetBytes + (2 << 20);
        if (node.IsWitness || !node.HasDirectory(0))
            return true;
        var segments = node.Replicas[0].Store.SegmentBoundaries;
        var files = node
            .Disk.ListFiles(node.DirectoryOf(0))
            .Count(static name => name.EndsWith(".log", StringComparison.Ordinal));
        return (segments.Length == 1 || segments[1].BaseOffset > start) && files <= segments.Length;
    }

    private ViolationException Violation(string what) =>
        new(nameof(FreedSpaceReturns), $"{what}: {string.Join("; ", machines.Select(Describe))}");

    private static string Describe(Node node) =>
        node.IsUp && node.Replicas[0] is var replica
            ? $"node {node.Id} {replica.Node.Role} {replica.Log.Health}, {node.Disk.GetSpace().Free >> 10} KiB free, "
                + $"offsets {replica.Store.FirstOffset} to {replica.Store.EndOffset}, committed {replica.Log.HighWatermark}"
            : $"node {node.Id} is down";
}
